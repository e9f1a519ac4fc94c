package org.rale.pg.loop;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.ConfigurationReport.Result;
import org.rale.agentkeys.DiscardRequest;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.Update;
import org.rale.bytes.Bytes;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.config.StoreSettings;
import org.rale.pg.host.RemoteSite;
import org.rale.pg.server.configuration.RulesUpdate.Consent;
import org.rale.pg.server.configuration.SharedFiles;
import org.rale.pg.site.SiteSharing;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;
import org.rale.pg.store.StoreChannel;
import org.rale.pg.store.StoreWatch;
import org.slf4j.Logger;

/**
 * The agent's thread for {@code rale-pg config}: it tests proposals, applies the current version,
 * and reports both. No decision of the agent waits for it.
 */
final class ConfigurationWatcher {
  /** How often the files are compared with the current version. */
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /** Most failures pass, and are no warning until they repeat. */
  private static final int TOLERATED_FAILURES = 2;

  /**
   * A version that has failed often is tried only every so many rounds, since a trial is costly.
   */
  private static final int ROUNDS_PER_RETRY = 6;

  private static final Duration ORDER_INTERVAL = Duration.ofMillis(250);

  private final SharedFiles files;
  private final OrderWatcher orders;
  private final SiteSharing sites;
  private final Logger log;
  private final Semaphore reconfigured = new Semaphore(0);
  private volatile Settings settings;
  private volatile long lease;
  private volatile List<Problem> warnings = List.of();

  /** Whether the store may have a report of this server. */
  private volatile boolean reported;

  private @Nullable Connection connection;
  private Result current = Result.NONE;
  private Result proposal = Result.NONE;
  private int failures;
  private long reportedOn;

  /** The revision of the last request to discard edits that was dealt with. */
  private long discarded;

  private record Connection(StoreSettings settings, StoreChannel channel, StoreWatch watch) {}

  ConfigurationWatcher(
      Settings settings, SharedFiles files, OrderWatcher orders, SiteSharing sites, Logger log) {
    this.sites = sites;
    this.orders = orders;
    this.settings = settings;
    this.files = files;
    this.log = log;
  }

  /**
   * Takes the agent's lease. The thread starts with the first, when the store is known to answer.
   */
  void useLease(long next) {
    boolean first = lease == 0;
    lease = next;
    if (first) {
      StoreThreads.repeat("shared-configuration", this::round);
    }
  }

  /** A restored store may have a report that this server has since withdrawn. */
  void observe(ClusterState cluster) {
    if (cluster.has(Key.RESTORED)) {
      reported = true;
    }
  }

  void configure(Settings reloaded) {
    settings = reloaded;
    reconfigured.release();
  }

  List<Problem> warnings() {
    return Stream.of(warnings, orders.warnings(), sites.warnings()).flatMap(List::stream).toList();
  }

  private void round() throws InterruptedException {
    Settings now = settings;
    if (!now.sharedConfiguration() && !reported) {
      warnings = List.of();
      orders.stop();
      if (sites.isDue()) {
        compareSites(now);
      }
      var _ = reconfigured.tryAcquire(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      return;
    }
    Connection open = connect(now);
    ClusterStore cluster = new ClusterStore(open.channel(), now.cluster());
    String path = ConfigurationReport.path(now.node());
    try {
      long held = lease;
      String report =
          now.sharedConfiguration()
              ? follow(cluster, new ConfigurationStore(open.channel(), now.cluster())).encode()
              : "";
      if (held != reportedOn || !cluster.has(path, report)) {
        reported = true;
        cluster.write(
            report.isEmpty() ? Update.NONE.delete(path) : Update.NONE.put(path, report, held));
        reportedOn = held;
      }
      reported = !report.isEmpty();
      Deadline nextRound = Deadline.in(INTERVAL);
      while (now.sharedConfiguration()
          && orders.step(new ConfigurationStore(open.channel(), now.cluster()), cluster, lease)) {
        if (open.watch().await(ORDER_INTERVAL) || nextRound.isOver()) {
          return;
        }
      }
    } catch (Failure e) {
      // The agent reports an unreachable store by itself.
    }
    open.watch().await(INTERVAL);
  }

  /** A server that obeys no shared configuration could take over too. */
  private void compareSites(Settings now) throws InterruptedException {
    try {
      ClusterStore cluster = new ClusterStore(connect(now).channel(), now.cluster());
      sites.observe(cluster);
      var _ = sites.fetch();
      sites.publish(cluster, SiteSharing.Progress.NONE, null);
    } catch (Failure e) {
      // The agent reports an unreachable store by itself.
    }
  }

  private Connection connect(Settings now) {
    StoreSettings wanted = now.storeWithMembers();
    if (connection != null && !connection.settings().equals(wanted)) {
      connection.watch().close();
      connection.channel().close();
      connection = null;
    }
    if (connection == null) {
      StoreChannel channel = new StoreChannel(wanted, warning -> {});
      connection =
          new Connection(
              wanted,
              channel,
              new StoreWatch(() -> channel, Bytes.utf8(ConfigurationStore.prefix(now.cluster()))));
    }
    return connection;
  }

  private ConfigurationReport follow(ClusterStore cluster, ConfigurationStore store)
      throws InterruptedException {
    SharedConfiguration version = SharedConfiguration.NONE;
    // Between retries, the last failure stands.
    boolean failed = true;
    try {
      sites.observe(cluster);
      ConfigurationStore.Stored stored = sites.receive(cluster, store);
      version = stored.version();
      DiscardRequest request = store.discardRequest();
      Consent consent = consentIn(request);
      if (stored.revision() != current.revision() || consent != Consent.NONE) {
        failures = 0;
      }
      if (stored.revision() == 0) {
        // The block of a new clone is about to be replaced.
        if (!sites.receives()) {
          files.disown();
        }
        current = Result.NONE;
        failed = false;
      } else if (failures <= TOLERATED_FAILURES || failures % ROUNDS_PER_RETRY == 0) {
        SharedFiles.Outcome outcome =
            files.apply(new RemoteSite.Shared(version, stored.seal()), consent);
        current = new Result(stored.revision(), outcome.reason());
        failed = outcome instanceof SharedFiles.Outcome.Failed;
      }
      discarded = request.revision();
      if (sites.isDue()) {
        String lasting = failed && failures >= TOLERATED_FAILURES ? current.error() : "";
        sites.publish(
            cluster,
            new SiteSharing.Progress(version, current.error().isEmpty(), lasting),
            store.instructions().policy());
      }
      ConfigurationStore.Stored proposed = store.proposal();
      if (proposed.revision() != 0 && proposed.revision() != proposal.revision()) {
        proposal = new Result(proposed.revision(), files.test(proposed.version()));
      }
    } catch (Failure e) {
      current = new Result(0, e.sentence());
      failed = true;
    }
    failures = failed ? failures + 1 : 0;
    ConfigurationReport report = files.report(version, current, proposal, discarded);
    warn(report.storeBehind());
    return report;
  }

  /** A request counts once, so that it spares an edit that is made while its lease runs out. */
  private Consent consentIn(DiscardRequest request) {
    if (request.revision() == discarded || !request.servers().contains(settings.node())) {
      return Consent.NONE;
    }
    return request.onlyEquivalent() ? Consent.DISCARD_EQUIVALENT : Consent.DISCARD;
  }

  private void warn(boolean storeBehind) {
    List<Problem> found = List.of();
    if (failures > TOLERATED_FAILURES) {
      found =
          List.of(
              Problem.of(
                  ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED,
                  "the shared configuration is not applied here (" + current.error() + ")",
                  remedy(storeBehind)));
    } else if (files.hasEditedRules()) {
      found =
          List.of(
              Problem.of(
                  ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED,
                  SharedFiles.EDITED_RULES + ", so the agent leaves that file alone",
                  remedyForEdit()));
    }
    if (warnings.isEmpty()) {
      found.forEach(problem -> log.warn(problem.text()));
    }
    warnings = found;
  }

  private String remedyForEdit() {
    String discard = "to discard the edit, run rale-pg config discard-edits " + settings.node();
    return sites.receives()
        ? discard
            + "; to keep a rule, add it with rale-pg config add-rule --this-site afterwards; to"
            + " stop sharing, run rale-pg config unshare-rules at the writing site"
        : "to import its rules for all servers, run rale-pg config import-rules on %s; %s; to stop sharing rules, run rale-pg config unshare-rules"
            .formatted(settings.node(), discard);
  }

  private String remedy(boolean storeBehind) {
    if (current.revision() == 0) {
      return "if raled refuses the agent, let its role read "
          + ConfigurationStore.prefix(settings.cluster());
    } else if (storeBehind && !sites.receives()) {
      // A rollback would undo a change from before the store's backup.
      return "run the import on a server whose files are right, with --force if the servers differ"
          + " on purpose";
    }
    return sites.receives()
        ? "correct the cause, override the setting with rale-pg config set --this-site, or undo the"
            + " change at the writing site"
        : "correct the cause, or run rale-pg config rollback";
  }
}
