package org.rale.pg.jobs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.TaskProgress;
import org.rale.pg.backup.InPlaceRestore;
import org.rale.pg.backup.OrderContext;
import org.rale.pg.backup.StanzaOwner;
import org.rale.pg.config.ProgramsFile;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.server.data.ConfigurationFiles;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.data.UnmanagedFiles;
import org.rale.pg.server.session.Tools;
import org.rale.pg.upgrade.PgUpgrade;

/** Carries out the jobs of a cutover, on the database that is prepared in {@link Staging}. */
final class CutoverJob {
  private final Host host;
  private final Tools tools;
  private final DataDirectory data;
  private final Staging staging;

  /** Once it exists there is no way back. It names the place of the former data. */
  private final Path installing;

  /** Holds the space that the last step needs, even if pg_upgrade has filled the disk. */
  private final Path ballast;

  private final OrderContext context;

  CutoverJob(Host host, Runner runner, ClusterState cluster, Consumer<TaskProgress> progress) {
    this.host = host;
    tools = new Tools(host, runner);
    context = new OrderContext(tools, cluster, progress);
    data = host.data();
    staging = new Staging(host);
    installing = staging.file("installing");
    ballast = staging.file("ballast");
  }

  Job.Result run(Job.OfCutover job) throws IOException, OperationException {
    return switch (job) {
      case Job.Convert(String id) -> convert(staging.beginConversion(id));
      case Job.Install _ -> endConversion(/* committed= */ true);
      case Job.Revert _ -> endConversion(/* committed= */ false);
    };
  }

  private Job.Result endConversion(boolean committed) throws IOException, OperationException {
    Staging.Plan plan = staging.plan();
    if (plan == null) {
      throw new OperationException("could not read " + staging.file("plan"), "check the disk");
    }
    Disk.deleteEntry(ballast);
    // A store that was restored may have forgotten the commit.
    if (committed || Files.exists(installing)) {
      install(plan);

    } else if (overwrites(plan) && data.isOverwritten()) {
      revertOverwriting(plan);
    } else {
      revert(plan);
    }
    staging.endConversion();
    return new Job.Result.Done();
  }

  private Job.Result convert(Staging.Plan plan) throws IOException, OperationException {
    staging.requireExchangeable();
    Disk.replace(ballast, new byte[1 << 20]);
    Optional<ControlFile> former = formerControl();
    if (overwrites(plan)) {
      // The key is in the control file, which is about to go.
      keepSecretsReadable(data);
      new InPlaceRestore(context).recover(plan.ownSettings());
    }
    return complete(plan, plan.formerTimeline(), former);
  }

  /** An upgrade overwrites only the standbys. */
  private static boolean overwrites(Staging.Plan plan) {
    return plan.inPlace() && plan.kind() == Cutover.Kind.RESTORE;
  }

  private void revertOverwriting(Staging.Plan plan) throws IOException, OperationException {
    if (new InPlaceRestore(context).recoverFormer()) {
      var _ = complete(plan, context.cluster().position().timeline(), Optional.empty());
      install(plan);
    } else {
      staging.discardDatabase();
    }
  }

  private Job.Result complete(Staging.Plan plan, long formerTimeline, Optional<ControlFile> former)
      throws IOException, OperationException {
    Tools after = tools.withPrograms(plan.programs());
    DataDirectory next = after.host().directory(staging.database());
    if (plan.ownSettings()) {
      ConfigurationFiles.copy(data.path(), next.path());
      staging.copyAlterations(next.path());
    }
    keepSecretsReadable(next);
    if (plan.kind() == Cutover.Kind.UPGRADE) {
      Disk.unmark(data.file("standby.signal"));
      data.removeLockFiles();
      long began = System.nanoTime();
      new PgUpgrade(tools, after).link(data.path(), next.path());
      host.log()
          .info(
              "pg_upgrade took " + Duration.ofNanos(System.nanoTime() - began).toMillis() + " ms");
      // The old server has released its memory, so this start can ask for all of it.
      Map<String, String> settings = ServerConfiguration.ofData(data.path()).settings();
      PrivateServer.tryStart(
          after,
          next.path(),
          data.path(),
          "shared_buffers=" + settings.getOrDefault("shared_buffers", "128MB"),
          "huge_pages=" + settings.getOrDefault("huge_pages", "try"));
    } else {
      Path history =
          next.file("pg_wal").resolve(TimelineHistory.fileName(next.control().timeline()));
      Disk.replace(
          history,
          Disk.read(history)
              + new TimelineHistory.Restore(
                      formerTimeline,
                      Instant.now(),
                      former.isEmpty() ? 0 : formerEnd(plan, former.get(), next.control()))
                  .comment()
              + TimelineHistory.clusterComment(Disk.read(staging.file(StanzaOwner.RESTORED_BY))));
    }
    ControlFile control = next.control();
    if (control.state() != ControlFile.State.SHUT_DOWN) {
      throw new OperationException("the new database was not shut down cleanly");
    }

    next.leaveStandbySignal();
    return new Job.Result.Converted(
        control.system(), new Position(control.timeline(), control.checkpoint()));
  }

  /** See {@link TimelineHistory.Restore#formerEnd}. */
  private static long formerEnd(Staging.Plan plan, ControlFile former, ControlFile restored) {
    return former.state() == ControlFile.State.SHUT_DOWN
            && former.system().equals(restored.system())
            && former.timeline() == plan.formerTimeline()
        ? former.checkpoint()
        : 0;
  }

  private Optional<ControlFile> formerControl() {
    try {
      return Optional.of(data.control());
    } catch (IOException | OperationException damaged) {
      return Optional.empty();
    }
  }

  private void keepSecretsReadable(DataDirectory next) throws IOException {
    try {
      Disk.replace(
          next.file(SecretCipher.KEPT_KEY), SecretCipher.read(host, tools.runner()).export());
    } catch (OperationException e) {
      // A damaged database has no key to pass on, and must still be replaced.
    }
  }

  private void revert(Staging.Plan plan) throws IOException {
    Processes.killPostgres(staging.database());
    data.leaveStandbySignal();
    Path disabled = data.file("global/pg_control.old");
    if (Files.exists(disabled) && !Files.exists(data.file("global/pg_control"))) {
      Disk.rename(disabled, data.file("global/pg_control"));
    }
    host.log().info("the " + plan.kind().word() + " is undone");
  }

  private void install(Staging.Plan plan) throws IOException, OperationException {
    boolean upgrade = plan.kind() == Cutover.Kind.UPGRADE;
    if (!Files.exists(installing)) {
      Disk.replace(
          installing,
          (upgrade || plan.inPlace()
                  ? staging.superseded()
                  : Sibling.KEPT.of(data.path(), Sibling.timestamp()))
              .toString());
    }
    if (upgrade) {
      adoptPrograms(host, plan.programs());
    }
    UnmanagedFiles unmanagedFiles = new UnmanagedFiles(data.path());
    if (Files.exists(staging.database())) {
      Path place = Path.of(Disk.read(installing));
      if (!Disk.list(data.path()).isEmpty()) {
        if (plan.ownSettings() || plan.inPlace()) {
          unmanagedFiles.setAside(0);
        }
        data.moveTo(place);
      }
      new DataLayout(place).makeLinksAbsolute();
      data.markStandby();
      data.markComplete();
      new ReinitRequest(host.settings()).complete();
      Disk.rename(staging.database(), data.path());
    }
    unmanagedFiles.putBack();
    new ConfigurationFiles(host).discard();
    host.log().info("the " + plan.kind().word() + " has replaced the data directory");
  }

  /** Makes the host use these programs, and later agents too once the data are of their version. */
  static void adoptPrograms(Host host, Path programs) throws IOException, OperationException {
    ProgramsFile file = new ProgramsFile(host.settings());
    Disk.replace(file.path(), file.with(host.version(), host.programs()));
    host.usePrograms(programs);
    Disk.replace(file.path(), file.with(host.version(), programs));
  }
}
