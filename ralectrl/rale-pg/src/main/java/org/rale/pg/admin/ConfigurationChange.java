package org.rale.pg.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.DiscardRequest;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteUnion;
import org.rale.agentkeys.Text;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.server.configuration.Secrets;
import org.rale.pg.store.ConfigurationStore;

/** Has all running servers test a new version of the shared configuration, and then apply it. */
public final class ConfigurationChange {
  /** Longer than the two starts of a trial can take. */
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  /** An agent that has just started or reloaded needs a moment for its first report. */
  private static final Duration FIRST_REPORT = Duration.ofSeconds(3);

  /** An agent repeats a failed step after 5 s, as when PostgreSQL was starting. */
  private static final Duration SECOND_ATTEMPT = Duration.ofSeconds(8);

  private static final Set<AgentReport.State> WITHOUT_FILES =
      EnumSet.of(
          AgentReport.State.EMPTY,
          AgentReport.State.FOREIGN,
          AgentReport.State.INITDB,
          AgentReport.State.CLONE,
          AgentReport.State.REWIND);

  private final ClusterAdmin admin;
  private final ConfigurationStore store;
  private final boolean force;
  private final @Nullable SecretCipher cipher;
  private final Set<String> servers = new TreeSet<>();

  /**
   * @param force whether to leave out the servers that don't obey the shared configuration
   * @param cipher null unless this machine has the database
   * @throws Failure if there is such a server, or no server that could test a change
   */
  public ConfigurationChange(ClusterAdmin admin, boolean force, @Nullable SecretCipher cipher)
      throws Failure, InterruptedException {
    this.admin = admin;
    this.store = admin.configuration();
    this.force = force;
    this.cipher = cipher;
    findServers();
  }

  private void findServers() throws Failure, InterruptedException {
    servers.clear();
    Deadline deadline = Deadline.in(FIRST_REPORT);
    ClusterState state = admin.state();
    Set<String> others;
    while (true) {
      others = new TreeSet<>(state.members().stream().map(AgentReport::name).toList());
      others.removeAll(admin.configurationReports(state).keySet());
      if (others.isEmpty() || deadline.isOver()) {
        break;
      }
      state = admin.next();
    }
    for (AgentReport member : state.members()) {
      if (!others.contains(member.name()) && !WITHOUT_FILES.contains(member.state())) {
        servers.add(member.name());
      }
    }
    if (!others.isEmpty() && (!force || servers.isEmpty())) {
      throw Failure.failed(
          "the shared configuration is not enabled on " + String.join(", ", others),
          "Set shared_configuration = on in rale-pg.conf there, and run rale-pg reload --all. To"
              + " leave those servers out, use --force.");
    } else if (servers.isEmpty()) {
      throw Failure.failed("no server is running that could test the change", "See rale-pg list.");
    }
  }

  /** Returns the running servers that take part. */
  public List<String> servers() {
    return List.copyOf(servers);
  }

  /**
   * Has servers put the shared rules back into an edited pg_hba.conf, and returns their reports.
   *
   * @param onlyEquivalent whether to spare a file that has other rules than the shared ones
   */
  public Map<String, ConfigurationReport> discardEdits(List<String> names, boolean onlyEquivalent)
      throws Failure, InterruptedException {
    try (RequestLease lease = new RequestLease(admin)) {
      if (!store.request(new DiscardRequest(0, names, onlyEquivalent), lease.id())) {
        throw Failure.failed("another command is discarding edits", "Try again in half a minute.");
      }
      long revision = store.discardRequest().revision();
      Map<String, ConfigurationReport> reports =
          await(
              "apply",
              // BESIDE-0.9: its agents overwrite an edit unasked, and confirm nothing.
              report -> report.discarded() == revision || report.discarded() == Text.UNKNOWN,
              lease::keepAlive);
      reports.keySet().retainAll(names);
      List<String> errors = errors(reports, ConfigurationReport::current);
      if (!errors.isEmpty()) {
        throw Failure.failed("not every server has applied the shared rules", "See rale-pg check.")
            .with(errors);
      }
      return reports;
    }
  }

  /** Returns whether a server's files have a later version than the store. */
  public boolean isStoreBehind() throws Failure {
    return isStoreBehind(admin.configurationReports(admin.state()));
  }

  private static boolean isStoreBehind(Map<String, ConfigurationReport> reports) {
    return reports.values().stream().anyMatch(ConfigurationReport::storeBehind);
  }

  /**
   * Fails if a change would build on rules that the store has only because it was restored. The
   * servers could not tell it from a wish to have a removed rule back.
   */
  public void requireCurrentRules() throws Failure {
    if (isStoreBehind()) {
      throw Failure.failed(
          "the rules were not changed, because the store has lost a later version",
          "Run rale-pg config import on a server whose files are right, and try again.");
    }
  }

  /**
   * Has the servers test the version, and makes it the current one unless this is a dry run.
   *
   * @param imported whether the version was taken from a server's files
   */
  public void submit(
      ConfigurationStore.Stored base, SharedConfiguration wanted, boolean imported, boolean dryRun)
      throws Failure, InterruptedException {
    // The user may have spent a long time in the editor.
    findServers();
    SharedConfiguration next = protect(base.version(), wanted);
    try (RequestLease lease = new RequestLease(admin)) {
      if (!store.propose(base, next, lease.id())) {
        throw Failure.failed(
            "another change of the configuration is under way, or was made meanwhile",
            "See rale-pg config show, and try again.");
      }
      ConfigurationStore.Stored proposal = store.proposal();
      Map<String, ConfigurationReport> reports =
          await(
              "test",
              report -> report.proposal().revision() == proposal.revision(),
              lease::keepAlive);
      ClusterState state = admin.state();
      // These servers would keep the lost lines as their own, but the other site takes a version
      // as complete.
      if (!imported
          && isStoreBehind(reports)
          && SiteUnion.exists(state)
          && state.site().state().writes()) {
        throw Failure.failed(
            "the change was not made, because the store has lost a later version, whose settings"
                + " and rules the other site would lose too",
            "Run rale-pg config import on a server whose files are right, and try again.");
      }
      List<String> errors = errors(reports, ConfigurationReport::proposal);
      if (!errors.isEmpty() || reports.isEmpty()) {
        throw Failure.failed(
                "the change was not made, because it has not passed the test",
                "Correct it, and try again.")
            .with(errors);
      } else if (!dryRun && !(proposal.version().equals(next) && store.commit(base, proposal))) {
        throw Failure.failed(
            "the change was not made, because its proposal has expired", "Try again.");
      }
    }
  }

  /**
   * Returns the version for the store. Secrets that are readable there already prevent no change.
   */
  private SharedConfiguration protect(SharedConfiguration base, SharedConfiguration wanted)
      throws Failure {
    boolean addsSecrets = !Secrets.in(base).containsAll(Secrets.in(wanted));
    if (addsSecrets && cipher == null) {
      throw Failure.failed(
          "the change contains a command, a connection string, a password or a key, which only a"
              + " database server can encrypt",
          "Run this on a database server, as root.");
    }
    SharedConfiguration next = cipher != null ? cipher.encrypt(wanted) : wanted;
    Optional<String> fault = next.fault();
    if (fault.isPresent()) {
      throw Failure.usage(fault.get(), "Encrypted values take twice the room, so shorten those.");
    }
    return next;
  }

  /**
   * Encrypts what an older release has stored readably, if it can, and returns whether there was
   * any.
   */
  public boolean encryptStored() throws Failure {
    return cipher != null && store.rewrite(cipher::encrypt);
  }

  /**
   * Waits until the servers have applied the current version, and returns their reports.
   *
   * @param settings if a server overrides one of these, its next report is awaited, because the
   *     cause may just have been removed
   */
  public Map<String, ConfigurationReport> awaitApplied(Set<String> settings)
      throws Failure, InterruptedException {
    long revision = store.current().revision();
    Deadline retries = Deadline.in(SECOND_ATTEMPT);
    Map<String, ConfigurationReport> reports =
        await(
            "apply",
            report ->
                report.current().revision() >= revision
                    && (retries.isOver()
                        || (report.current().error().isEmpty()
                            && (force || Collections.disjoint(report.overrides(), settings)))),
            () -> {});
    List<String> errors = errors(reports, ConfigurationReport::current);
    if (!errors.isEmpty()) {
      throw Failure.failed(
              "the change is stored, but not every server has applied it",
              "The agents keep trying; see rale-pg list.")
          .with(errors);
    }
    return reports;
  }

  /** A server that goes away meanwhile is left out. It gets the version when it returns. */
  private Map<String, ConfigurationReport> await(
      String verb, Predicate<ConfigurationReport> done, Runnable meanwhile)
      throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(PATIENCE);
    Deadline quiet = Deadline.in(FIRST_REPORT);
    for (ClusterState state = admin.state(); ; state = admin.next()) {
      Map<String, ConfigurationReport> reports = admin.configurationReports(state);
      reports.keySet().retainAll(servers);
      List<String> late = new ArrayList<>();
      reports.forEach((server, report) -> {
        if (!done.test(report)) {
          late.add(
              server
                  + (report.current().error().isEmpty()
                      ? ""
                      : " (" + report.current().error() + ")"));
        }
      });
      String waiting = "waiting for %s to %s the change".formatted(String.join(", ", late), verb);
      if (late.isEmpty()) {
        return reports;
      } else if (deadline.isOver()) {
        throw Failure.failed("gave up " + waiting, "See rale-pg config show, and the agent's log.");
      } else if (quiet.isOver()) {
        admin.progress(waiting);
      }
      meanwhile.run();
    }
  }

  private static List<String> errors(
      Map<String, ConfigurationReport> reports,
      Function<ConfigurationReport, ConfigurationReport.Result> result) {
    return reports.entrySet().stream()
        .filter(each -> !result.apply(each.getValue()).error().isEmpty())
        .map(each -> each.getKey() + ": " + result.apply(each.getValue()).error())
        .toList();
  }
}
