package org.rale.pg.server.reload;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ServerRequest;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Uptime;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.server.configuration.Configuration;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.session.Logins;
import org.rale.pg.server.session.SqlSession;

/**
 * Reloads PostgreSQL's configuration and rale-pg.conf, and reports success only if the server has
 * loaded its files, would start with them, and the agent's logins still work.
 */
public final class Reload {
  /** How long the postmaster may take to load its files and to admit a session. */
  private static final long CONFIRMATION_MS = 10_000;

  private static final long RETRY_MS = 200;

  /** A load that is dated in the future is from before the clock was set back. */
  private static final String LOADED_SINCE =
      "select pg_conf_load_time() <= clock_timestamp() and "
          + Configuration.LOADED_AT
          + " * 1000 >= ";

  private static final ReloadOutcome STOPPED =
      new ReloadOutcome(
          List.of(), List.of("PostgreSQL is stopped, and reads its files at its start"));

  private final Host host;
  private final ConfigurationKeeper configuration;
  private final Executor background;
  private final Consumer<AgentInput> inputs;

  public Reload(
      Host host,
      ConfigurationKeeper configuration,
      Executor background,
      Consumer<AgentInput> inputs) {
    this.host = host;
    this.configuration = configuration;
    this.background = background;
    this.inputs = inputs;
  }

  /**
   * Signals PostgreSQL. The rest may take seconds, so it runs in the background, and ends with
   * {@link AgentInput.Reloaded}.
   *
   * @param postmaster null if the server is stopped
   */
  public void begin(
      SettingsReload.Reader reader, @Nullable Postmaster postmaster, ClusterState cluster) {
    long signalledAt = System.currentTimeMillis();
    if (postmaster != null) {
      postmaster.reload();
    }
    configuration.forgetVerdict();
    background.execute(() -> finish(reader, postmaster, signalledAt, cluster));
  }

  private synchronized void finish(
      SettingsReload.Reader reader,
      @Nullable Postmaster postmaster,
      long signalledAt,
      ClusterState cluster) {
    SettingsReload agent = reader.read(new SettingsReview(host, cluster)::objection);
    Answer answer =
        postmaster == null
            ? STOPPED.answer(agent)
            : verify(agent, postmaster, signalledAt, cluster);
    inputs.accept(new AgentInput.Reloaded(agent.settings().policy(), answer));
  }

  private Answer verify(
      SettingsReload agent, Postmaster postmaster, long signalledAt, ClusterState cluster) {
    ReloadOutcome outcome;
    try (SqlSession session = sessionAfterReload(postmaster, signalledAt)) {
      session.setTimeout((int) CONFIRMATION_MS);
      outcome = ReloadOutcome.read(host, session);
    } catch (SQLException e) {
      return Logins.isRejection(e)
          ? failure(agent, Answer.Outcome.INVALID_CONFIGURATION, Logins.localFailure(host, e))
          : failure(
              agent,
              Answer.Outcome.FAILED,
              "PostgreSQL has not confirmed the reload (%s): see rale-pg list, and try again"
                  .formatted(SqlSession.describe(e)));
    }
    List<Problem> problems = new ArrayList<>();
    try {
      // A reload accepts much that would prevent the next start.
      if (isCommand(cluster)) {
        configuration.testAgain().ifPresent(problems::add);
      } else if (outcome.errors().isEmpty()) {
        configuration.test().ifPresent(problems::add);
      }
    } catch (IOException | OperationException e) {
      // The periodic review reports why no trial can be made.
      outcome = outcome.with("warning: a start with these files could not be tested");
    }
    if (!outcome.errors().isEmpty()) {
      return outcome.answer(agent);
    }
    problems.addAll(Logins.toPeers(host, cluster).values());
    return problems.isEmpty()
        ? outcome.answer(agent)
        : failure(agent, Answer.Outcome.INVALID_CONFIGURATION, problems.getFirst());
  }

  /** Returns whether {@code rale-pg reload} has asked for it, rather than a signal. */
  private boolean isCommand(ClusterState cluster) {
    ServerRequest request = cluster.request();
    return request != null
        && request.verb() == ServerRequest.Verb.RELOAD
        && request.node().equals(host.settings().node());
  }

  /** Unlike the agent's persistent session, a new one is subject to the new access rules. */
  private SqlSession sessionAfterReload(Postmaster postmaster, long signalledAt)
      throws SQLException {
    long deadline = Uptime.now() + CONFIRMATION_MS;
    for (int rejections = 0; ; ) {
      if (postmaster.hasLockedLogin(SqlSession.DATABASE)) {
        throw new SQLException("a system catalog is locked", SqlSession.LOCK_NOT_AVAILABLE);
      }
      SqlSession session = null;
      try {
        session = SqlSession.open(host, SqlSession.DATABASE);
        if (session.row(LOADED_SINCE + signalledAt).isTrue()) {
          return session;
        }
        throw new SQLException("it has not read its files again");
      } catch (SQLException e) {
        if (session != null) {
          session.close();
        }
        // The first rejection may still be due to the earlier rules.
        if (Uptime.now() >= deadline || (Logins.isRejection(e) && ++rejections > 2)) {
          throw e;
        }
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MS));
    }
  }

  private static Answer failure(SettingsReload agent, Answer.Outcome outcome, Problem problem) {
    return failure(agent, outcome, problem.text());
  }

  private static Answer failure(SettingsReload agent, Answer.Outcome outcome, String reason) {
    return new Answer(outcome, reason + (agent.accepted() ? "" : "; " + agent.message()));
  }
}
