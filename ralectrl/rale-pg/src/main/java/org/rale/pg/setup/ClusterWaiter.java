package org.rale.pg.setup;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.postgresql.util.PasswordUtil;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.LostData;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.client.connection.Deadline;
import org.rale.client.os.Subprocess;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.server.session.BadPages;
import org.rale.pg.server.session.Passfile;
import org.rale.pg.store.ClusterStore;

/** The steps that wait for the cluster. Each gives up when nothing has progressed for a while. */
record ClusterWaiter(
    ClusterStore store,
    DraftSettings draft,
    Account postgres,
    Service service,
    SetupListener listener) {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** Longer than the default ttl, after which the keys of a dead agent are gone. */
  private static final Duration SHORT_PATIENCE = Duration.ofSeconds(30);

  private static final long POLL_MS = 200;

  /** Each attempt to log in leaves a line in the primary's log. */
  private static final long LOGIN_POLL_MS = 1000;

  /** Waits until the report of an earlier agent with this name is gone. */
  void forName() throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(SHORT_PATIENCE);
    for (AgentReport other;
        (other = store.read().member(draft.get("node"))) != null && !service.isRunning(); ) {
      String taken = "the name %s is in use at %s".formatted(other.name(), other.address());
      if (deadline.isOver()) {
        throw Failure.failed(taken, "Stop that server, or give this one another name with --node.");
      }
      listener.waiting(taken + ": waiting for that to expire");
      Thread.sleep(POLL_MS);
    }
  }

  /**
   * Waits until the primary admits the replication role, so that the first clone succeeds.
   *
   * @return the primary's major version
   */
  int forPrimary(Installation programs, Founder founder) throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(PATIENCE);
    Deadline refused = null;
    while (true) {
      ClusterState state = store.read();
      AgentReport leader = state.leader();
      Address address = leader == null ? null : leader.address();
      if (leader == null || address == null || leader.state() != AgentReport.State.PRIMARY) {
        if (deadline.isOver()) {
          throw noPrimary(state, founder);
        }
        refused = null;
        listener.waiting(
            state.has(Key.SYSTEM) || founder.revision() == 0
                ? "waiting for a primary"
                : "waiting for " + founder.node() + " to provide the database");
        Thread.sleep(POLL_MS);
        continue;
      }
      String login =
          "host=%s port=%d %s"
              .formatted(
                  address.host(),
                  address.port(),
                  draft.settings().replicationLogin("dbname=postgres"));
      Subprocess.Result answer = programs.psql(postgres, login, "show server_version_num");
      if (answer.succeeded()) {
        BadPages.parse(programs.psql(postgres, login, "select " + BadPages.EXPRESSION).out())
            .ifPresent(found -> listener.warn(found.beforeClone(leader.name())));
        return (int) (Text.number(answer.out().strip()) / 10_000);
      }
      // The role or its password may be a moment late, and the primary may just have failed.
      refused = refused == null ? Deadline.in(SHORT_PATIENCE) : refused;
      if (refused.isOver()) {
        throw Failure.failed(
            "%s can't log in to the primary, %s: %s"
                .formatted(draft.get("replication_user"), leader.name(), answer.error()),
            "Check the firewall and pg_hba.conf there, and the passfile if there is one. Then run"
                + " rale-pg setup again.");
      }
      listener.waiting("waiting for " + leader.name() + " to admit this server");
      Thread.sleep(LOGIN_POLL_MS);
    }
  }

  private Failure noPrimary(ClusterState state, Founder founder) {
    return state.has(Key.SYSTEM) || founder.revision() == 0
        ? Failure.failed(
            "there is no primary to clone",
            state.has(Key.SYSTEM)
                ? Phrases.sentence(LostData.hint(state, draft.get("node")))
                    + " Then run this again."
                : "See rale-pg list on a server that has the data, then run this again.")
        : Failure.failed(
            founder.node() + " has not provided the database",
            "Run rale-pg setup there again. If that machine is gone, run ralectrl DELETE %s, and then this command."
                .formatted(Founder.key(draft.get("cluster"))));
  }

  /** Waits until this server is the primary, or follows it. */
  ClusterState forService() throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(PATIENCE);
    Deadline failing = Deadline.in(SHORT_PATIENCE);
    long replayed = 0;
    while (true) {
      ClusterState state = store.read();
      AgentReport self = state.member(draft.get("node"));
      String doing = "the agent is starting";
      if (self == null) {
        service.requireAlive();
      } else if (self.state() == AgentReport.State.PRIMARY && state.holder().equals(self.name())) {
        return state;
      } else if (self.isHotStandby() && self.follows()) {
        return state.site().state().follows() ? state : forFailover(state);
      } else if (self.hasProblem(ProblemCode.SITE_DATABASE_REPLACED)) {
        throw Failure.failed(self.agent().problemText(), null);
      } else {
        doing = self.startFailure().map(Problem::text).orElse(activity(self));
        if (self.startFailure().isEmpty()) {
          failing = Deadline.in(SHORT_PATIENCE);
        } else if (failing.isOver() && self.state() == AgentReport.State.DEAD) {
          throw Failure.failed(doing, "When that is corrected, run rale-pg setup again.");
        }
        // A copy takes as long as the database is large, and the agent reports if it fails.
        boolean copying =
            self.state() == AgentReport.State.CLONE || self.state() == AgentReport.State.REWIND;
        if ((copying && self.agent().problemText().isEmpty())
            || awaitsTurn(self, state)
            || self.replayed() > replayed) {
          replayed = Math.max(replayed, self.replayed());
          deadline = Deadline.in(PATIENCE);
        }
      }
      if (deadline.isOver()) {
        throw Failure.failed(
            "this server is neither the primary nor streaming: " + doing, service.hint());
      }
      listener.waiting(doing);
      Thread.sleep(POLL_MS);
    }
  }

  /** The servers of a following site are cloned one at a time. */
  private static boolean awaitsTurn(AgentReport self, ClusterState state) {
    return state.site().state().follows()
        && state.members().stream()
            .anyMatch(other ->
                !other.equals(self)
                    && other.state() == AgentReport.State.CLONE
                    && other.agent().problemText().isEmpty());
  }

  private static String activity(AgentReport self) {
    if (!self.agent().problemText().isEmpty()) {
      return self.agent().problemText();
    }
    return switch (self.state()) {
      case EMPTY, UNKNOWN -> "the agent is starting";
      case INITDB -> "creating the database";
      case CLONE -> "cloning the primary";
      case REWIND -> "rewinding the database";
      case FOREIGN, DEAD, STARTING, HUNG, BUSY, REPLICA, PROMOTED, PRIMARY -> "starting PostgreSQL";
    };
  }

  /** The guarantee that the set-up announces begins when the standby is synchronous. */
  private ClusterState forFailover(ClusterState streaming) throws Failure, InterruptedException {
    Policy policy = draft.settings().in(streaming).policy();
    Deadline deadline = Deadline.in(SHORT_PATIENCE);
    ClusterState state = streaming;
    while (policy.fast()
        && policy.mayLead()
        && !state.holder().equals(policy.node())
        && !(state.quorum().contains(policy.node()) && state.term() != 0)) {
      if (deadline.isOver() || !state.members().stream().allMatch(AgentReport::fast)) {
        listener.warn("this standby is not yet ready for a fast failover: see rale-pg list");
        break;
      }
      Thread.sleep(POLL_MS);
      state = store.read();
    }
    return state;
  }

  /** On the primary, gives the replication role the passfile's password, unless it has one. */
  void forPassword(Installation programs) throws Failure, InterruptedException {
    Settings settings = draft.settings();
    String user = settings.replicationUser();
    String port = Integer.toString(settings.address().port());
    String password =
        Passfile.find(
            postgres.read(draft.path("passfile")),
            List.of(
                List.of(settings.address().host()),
                List.of(port),
                List.of("replication", "postgres"),
                List.of(user)));
    String local =
        "host=%s port=%s user=%s dbname=postgres passfile=%s"
            .formatted(
                settings.socketDirectory(), port, settings.superuser(), draft.get("passfile"));
    Deadline deadline = Deadline.in(SHORT_PATIENCE);
    String sql = "select rolpassword is null from pg_authid where rolname = '" + user + "'";
    Subprocess.Result lacksIt = programs.psql(postgres, local, sql);
    // The agent creates the role just after the promotion.
    while (lacksIt.out().isBlank()) {
      if (deadline.isOver()) {
        throw Failure.failed(
            "could not find the role " + user + ". " + lacksIt.error(), service.hint());
      }
      Thread.sleep(POLL_MS);
      lacksIt = programs.psql(postgres, local, sql);
    }
    if (!lacksIt.out().strip().equals("t")) {
      return;
    }
    if (password.isEmpty()) {
      throw Failure.failed(
          "%s has no password for %s on this server".formatted(draft.get("passfile"), user),
          "Add the line *:*:*:%s:PASSWORD, and run rale-pg setup again.".formatted(user));
    }
    // Only a verifier is sent, because PostgreSQL may log the statement.
    String verifier =
        PasswordUtil.encodeScramSha256(
            new String(password.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8)
                .toCharArray());
    Subprocess.Result result =
        programs.psql(postgres, local, "alter role \"%s\" password '%s'".formatted(user, verifier));
    if (!result.succeeded()) {
      throw Failure.failed(
          "could not set the password of " + user + ": " + result.error(), service.hint());
    }
    listener.changed("set the password of the role " + user);
  }
}
