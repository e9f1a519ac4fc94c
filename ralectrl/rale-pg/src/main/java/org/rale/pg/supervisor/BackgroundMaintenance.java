package org.rale.pg.supervisor;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.client.tls.TlsFiles;
import org.rale.pg.archive.UnarchivedWal;
import org.rale.pg.host.ApplyDelay;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rejoin.RepeatedReplay;
import org.rale.pg.rejoin.StrayFiles;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.configuration.SiteHbaLine;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.fencing.HookResults;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.pg.server.poolers.PgBouncers;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.slots.SlotSettings;
import org.rale.settings.FileStamp;

/** The routine work that may be slow, and so runs in the background. The poll thread starts it. */
final class BackgroundMaintenance {
  private static final String REHEARSAL = "rehearse a failover";
  private static final String REPLAY_CHECK = "check the recovery from a crash";

  private final Host host;
  private final LogKeeper log;
  private final Replacement replacement;
  private final ConfigurationKeeper configuration;
  private final ReadinessCheck rehearsal;
  private final KeptData keptData;
  private final SourceProbe sourceProbe;
  private final Executor background;
  private final Set<String> running = ConcurrentHashMap.newKeySet();
  private final Interval filesInterval = new Interval(10_000);
  private final Interval logInterval = new Interval(500);

  /** After a rotation, PostgreSQL admits a former member until the next look. */
  private final Interval certificateInterval = new Interval(200);

  private final Interval reviewInterval = new Interval(5000);
  private final Interval startFilesInterval = new Interval(10_000);
  private final Interval rehearsalInterval = new Interval(5000);
  private final Interval examinationInterval = new Interval(2000);

  /** The run of the server in which the databases were last examined ahead of a rehearsal. */
  private @Nullable Postmaster examinedEarly;

  private boolean wasBarred;
  private final Interval poolersInterval = new Interval(15_000);
  private final Interval savedWalInterval = new Interval(10_000);
  private final Interval slotInterval = new Interval(3000);
  private final Interval siteRuleInterval = new Interval(5000);
  private boolean hasSiteRule;
  private final Interval managersInterval = new Interval(60_000);
  private volatile List<Problem> managerWarnings = List.of();
  private volatile List<Problem> debianWarnings = List.of();
  private volatile List<Problem> poolerWarnings = List.of();
  private final Interval hookInterval = new Interval(2000);
  private Optional<Problem> hookWarning = Optional.empty();
  private List<Address> testedPoolers = List.of();
  private List<FileStamp> certificates = List.of();
  private String knownDatabases = "";
  private boolean confirmed;

  /** Whether the OID counter has passed the files of the last crash; null if there was none. */
  private @Nullable AtomicBoolean skipped;

  private final Interval skipInterval = new Interval(5000);

  /** As in {@link Server.Vitals}; negative before the first poll. */
  private int crashes = -1;

  /** The crashes of the present run whose recovery has been or is being checked. */
  private int checkedCrashes;

  private volatile boolean reloadWanted;

  private interface Task {
    void run() throws IOException;
  }

  BackgroundMaintenance(
      Host host,
      ServerLog log,
      Replacement replacement,
      ConfigurationKeeper configuration,
      Executor background) {
    this.host = host;
    this.log = new LogKeeper(host, log);
    this.replacement = replacement;
    this.configuration = configuration;
    this.rehearsal = new ReadinessCheck(host);
    this.keptData = new KeptData(host);
    this.sourceProbe = new SourceProbe(host);
    this.background = background;
  }

  List<Problem> warnings() {
    List<Problem> all = new ArrayList<>(rehearsal.findings());
    all.addAll(configuration.warnings());
    hookWarning.ifPresent(all::add);
    all.addAll(managerWarnings);
    all.addAll(debianWarnings);
    all.addAll(poolerWarnings);
    all.addAll(keptData.warnings());
    sourceProbe.warning().ifPresent(all::add);
    ApplyDelay.warning(host).ifPresent(all::add);
    return all;
  }

  /**
   * Sets whether the data directory is known to work, so that the one it replaced may be removed.
   */
  void setConfirmed(boolean good) {
    confirmed = good;
    filesInterval.reset();
  }

  /**
   * Starts what is due.
   *
   * @param complete see {@link SqlMaintenance#hasAllTablespaces}
   */
  void run(Server server, @Nullable Monitor monitor, boolean complete) {
    if (hookInterval.due()) {
      boolean primary =
          switch (server) {
            case Server.Primary _ -> true;
            case Server.Unavailable busy -> busy.writable();
            case Server.Standby _,
                Server.Stopped _,
                Server.Empty _,
                Server.Foreign _,
                Server.Undecided _ ->
                false;
          };
      hookWarning = new HookResults(host).warning(primary);
    }
    if (managersInterval.due()) {
      start(
          "look for other managers",
          () -> managerWarnings = new OtherStarters(host).managerWarnings());
    }
    if (logInterval.due()) {
      start("rotate PostgreSQL's log", log::run);
    }
    if (filesInterval.due()) {
      start(
          "check Debian's clusters",
          () -> debianWarnings = new OtherStarters(host).withdrawFromDebian());
      start("unlock postgresql.auto.conf", host.data().autoConf()::removeStaleLock);
      if (confirmed && complete && replacement.isRemovable()) {
        start("remove the replaced data", replacement::removeReplaced);
      }
      keptData.look();
    }
    if (monitor == null || !(server instanceof Server.Running state)) {
      checkedCrashes = 0;
      return;
    }
    checkReplay(state.vitals().crashes());
    if (!(server instanceof Server.Unavailable) && certificateInterval.due()) {
      watchCertificates();
    }
    keepSiteRule();
    keepDelay(server);
    if (reloadWanted) {
      reloadWanted = false;
      monitor.postmaster().reload();
    }
    Address source = state.vitals().source();
    boolean waiting =
        switch (state) {
          case Server.Standby standby -> !standby.streaming();
          case Server.Unavailable unavailable -> !unavailable.writable();
          case Server.Primary _ -> false;
        };
    if (source != null
        && waiting
        && slotInterval.due()
        && !host.data().autoConf().isManaged(SlotSettings.SLOT_NAME)) {
      start("check primary_slot_name", () -> checkSlotName(source));
    }
  }

  /** After the crash of a single process, the postmaster recovers without a {@link Starter}. */
  private void checkReplay(int seen) {
    if (seen > checkedCrashes) {
      if (running.contains(REPLAY_CHECK)) {
        return;
      }
      try {
        // The next restartpoint hides where that recovery began.
        ControlFile control = host.data().control();
        start(REPLAY_CHECK, () -> RepeatedReplay.requestClone(host, control));
      } catch (IOException | OperationException e) {
        // The read may have been torn. The next poll tries again.
        return;
      }
    }
    checkedCrashes = seen;
  }

  /**
   * Tests the configuration and the server, unless a restart or a change of the primary may be
   * under way.
   *
   * @param databases see {@link SharedCatalogs#databases}
   */
  void rehearse(Server server, Postmaster postmaster, ClusterState cluster, String databases) {
    boolean answers = server.answers();
    if (answers && configuration.serverAnswered()) {
      reviewInterval.reset();
    }
    if (answers && reviewInterval.due()) {
      start("review the configuration", this::review);
    }
    rehearsePause(server, cluster);
    boolean databasesChanged =
        !knownDatabases.isEmpty() && !databases.isEmpty() && !databases.equals(knownDatabases);
    knownDatabases = databases;
    if (!answers
        || (server instanceof Server.Standby standby && !standby.streaming())
        || !(cluster.hasPrimary() || cluster.site().state().follows())
        || cluster.request() != null
        || cluster.has(Key.SUSPECT)
        || cluster.has(Key.SWITCHOVER)) {
      rehearsalInterval.postpone();
    } else if (rehearsalInterval.due() || databasesChanged) {
      start(REHEARSAL, () -> rehearsal.runIfDue(cluster, databases, postmaster));
    }
    if (answers && server instanceof Server.Standby) {
      examineEarly(postmaster, cluster);
    }
  }

  /** A standby's promotion depends on its collations, so these can't wait for a rehearsal. */
  private void examineEarly(Postmaster postmaster, ClusterState cluster) {
    if (running.contains(REHEARSAL)) {
      return;
    }
    AgentReport self = cluster.member(host.settings().node());
    boolean barred = self != null && self.barred();
    // A finding may be out of date, because the primary may just have rebuilt the indexes.
    boolean changed = !postmaster.equals(examinedEarly) || (barred && !wasBarred);
    boolean inDoubt = !rehearsal.hasExamined(postmaster) || (barred && !cluster.has(Key.PRIMARY));
    examinedEarly = postmaster;
    wasBarred = barred;
    if (changed || (inDoubt && examinationInterval.due())) {
      start(REHEARSAL, () -> rehearsal.examineAll(postmaster));
    }
  }

  /** See {@link org.rale.pg.rules.model.Report#examined}. */
  boolean hasExamined(Postmaster postmaster) {
    return rehearsal.hasExamined(postmaster);
  }

  /** ALTER SYSTEM RESET removes the delay, and it must return before the reload that may follow. */
  private void keepDelay(Server server) {
    try {
      if (server.answers() && ApplyDelay.keep(host, server instanceof Server.Standby)) {
        reloadWanted = true;
      }
    } catch (IOException e) {
      // The probe of the disk reports that, and the next poll tries again.
    }
  }

  /** See {@link SourceProbe}. */
  void probeSource(Server server, ClusterState cluster) {
    sourceProbe
        .due(server, cluster)
        .ifPresent(primary -> start("test the way to the primary", () -> sourceProbe.run(primary)));
  }

  private void keepSiteRule() {
    SiteMark mark = host.remote().mark();
    boolean paired = mark.site().isPaired();
    if (!mark.equals(SiteMark.NONE) && (siteRuleInterval.due() || paired != hasSiteRule)) {
      hasSiteRule = paired;
      start(
          "update the rule for the other site in pg_hba.conf",
          () -> {
            if (SiteHbaLine.keep(configuration, paired)) {
              reloadWanted = true;
            }
          });
    }
  }

  private void review() throws IOException {
    if (startFilesInterval.due()) {
      configuration.watchFiles();
    }
    configuration.review();
  }

  /** Only the primary's agent pauses the poolers. */
  private void rehearsePause(Server server, ClusterState cluster) {
    List<Address> poolers = host.settings().pgbouncers();
    if (!poolers.equals(testedPoolers)) {
      testedPoolers = poolers;
      poolersInterval.reset();
    }
    if (poolers.isEmpty()
        || !(server instanceof Server.Primary)
        || cluster.site().hasNoLeader()
        || cluster.site().state().isDrill()) {
      poolerWarnings = List.of();
    } else if (cluster.request() == null
        && !cluster.has(Key.SWITCHOVER)
        && !cluster.has(Key.POOLERS)
        && poolersInterval.due()) {
      PgBouncers pgbouncers = new PgBouncers(host, background, () -> cluster);
      start("test the poolers", () -> poolerWarnings = pgbouncers.rehearse().stream().toList());
    }
  }

  /**
   * Does {@link StrayFiles#skipNumbers} once a crashed primary is a primary again. The mark of the
   * crash stays until then, for the next agent.
   */
  void passStrayFiles(Server server, Data data) {
    // The postmaster recovers from the crash of a backend by itself.
    int seen = server instanceof Server.Running run ? run.vitals().crashes() : 0;
    if (data.role() == Data.Role.STANDBY && !data.equals(Data.NONE)) {
      skipped = null;
    } else if (data.crashed()
        || seen > Math.max(0, crashes)
        || (crashes < 0 && host.data().hasCrashMark())) {
      skipped = new AtomicBoolean();
      skipInterval.reset();
    }
    crashes = seen;
    AtomicBoolean done = skipped;
    if (done == null || !(server instanceof Server.Primary)) {
      return;
    }
    if (done.get()) {
      skipped = null;
      try {
        host.data().forgetCrash();
      } catch (IOException e) {
        // The mark has lapsed with its timeline, and only makes the next agent look again.
      }
    } else if (skipInterval.due()) {
      start(
          "skip the numbers of files that a crash has left",
          () -> {
            new StrayFiles(host).skipNumbers();
            done.set(true);
          });
    }
  }

  /** Removes the WAL that was saved for the archive, once that has it. */
  void removeArchived(Data data, ClusterState cluster) {
    if (savedWalInterval.due()
        && ArchiveBacklog.of(cluster) != null
        && host.data().file(UnarchivedWal.DIRECTORY).toFile().exists()) {
      start("remove archived WAL", new UnarchivedWal(host, data, cluster)::removeArchived);
    }
  }

  void repeatRehearsal() {
    reviewInterval.reset();
    poolersInterval.reset();
    rehearsal.repeat();
  }

  /** The first poll reloads too, since a renewal may have happened while no agent ran. */
  private void watchCertificates() {
    TlsFiles tls = host.settings().serverTls();
    List<FileStamp> now = tls == null ? List.of() : FileStamp.of(tls.paths());
    if (!now.equals(certificates)) {
      if (!certificates.isEmpty()) {
        host.log().info("the TLS files have changed: reloaded PostgreSQL's configuration");
      }
      certificates = now;
      reloadWanted = true;
    }
  }

  /** A standby gets no WAL if the primary lacks its slot, or another standby uses it. */
  private void checkSlotName(Address source) throws IOException {
    try {
      // The keeper's reading can still have a name that the agent has removed since.
      String slot = ServerConfiguration.ofData(host.data().path()).value(SlotSettings.SLOT_NAME);
      if (!slot.matches("[a-z0-9_]+") || host.data().autoConf().isManaged(SlotSettings.SLOT_NAME)) {
        return;
      }
      String usable =
          """
          (select count(*) from pg_replication_slots s
            where slot_name = '%s' and slot_type = 'physical' and not exists (
              select from pg_stat_replication r
                where r.pid = s.active_pid and application_name <> '%s'))
          """
              .formatted(slot, host.receiverName(source));
      if (new Source(host, new Runner(host), source).value(usable).equals("0")) {
        host.log()
            .warn("clearing primary_slot_name: %s has no free slot %s".formatted(source, slot));
        host.data().autoConf().set("primary_slot_name", "");
        reloadWanted = true;
      }
    } catch (OperationException e) {
      // The primary is unreachable, which is reported elsewhere.
    }
  }

  private void start(String purpose, Task task) {
    if (running.add(purpose)) {
      background.execute(() -> {
        try {
          task.run();
        } catch (IOException e) {
          host.log().warn("could not " + purpose + ": " + OperationException.of(e).text());
        }
        running.remove(purpose);
      });
    }
  }
}
