package org.rale.pg.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.host.PlainFiles.database;
import static org.rale.pg.host.PlainFiles.write;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.CrashingDisk;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.DiskImage;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.data.Staging;

/** What the steps of a cutover keep and refuse, on a database that is prepared for a restore. */
final class CutoverFilesTest {
  private static final String ID = "7f";

  @TempDir Path home;
  private Host host;
  private DataDirectory data;
  private Staging staging;

  @BeforeEach
  void createDatabase() throws Exception {
    home = home.toRealPath();
    host = PlainFiles.host(home);
    data = host.data();
    write(data.file("base/table"), "old");
    staging = new Staging(host);
    staging.begin(15);
    write(database(staging.database()).resolve("base/table"), "new");
    staging.complete(
        new Staging.Plan(
            ID,
            Cutover.Kind.RESTORE,
            host.programs(),
            3,
            /* ownSettings= */ false,
            /* inPlace= */ false));
  }

  @Test
  void p14InstallationThatHasBegunIsCompletedEvenIfTheStoreForgetsIt() throws Exception {
    staging.beginConversion(ID);
    DiskImage.Store images = new DiskImage.Store();
    Set<String> outcomes = new TreeSet<>();
    for (DiskImage crash :
        new CrashingDisk(home, images).record(() -> run(new Job.Install())).crashes().keySet()) {
      images.load(crash);
      run(new Job.Revert());
      staging.discard();
      outcomes.add(
          Disk.read(data.file("base/table"))
              + ", kept "
              + data.kept().stream().map(kept -> Disk.read(kept.resolve("base/table"))).toList());
    }
    assertThat(outcomes).containsExactly("new, kept [old]", "old, kept []");
  }

  @Test
  void installedDatabaseInheritsNoMarkThatWouldHaveItCloned() throws Exception {
    data.markPrimary();
    data.markIncomplete();
    Disk.mark(data.beside(Sibling.REINIT));
    write(data.file("notes"), "mine");
    staging.beginConversion(ID);
    run(new Job.Install());
    assertThat(data.role(/* written= */ false)).isEqualTo(Data.Role.STANDBY);
    assertThat(new ReinitRequest(host.settings()).isPending()).isFalse();
    assertThat(data.kept().get(0).resolve("notes")).hasContent("mine");
  }

  @Test
  void newDatabaseGetsTheLatestAlterationsButNotTheAgentsSettings() throws Exception {
    staging.complete(
        new Staging.Plan(
            ID,
            Cutover.Kind.RESTORE,
            host.programs(),
            3,
            /* ownSettings= */ true,
            /* inPlace= */ false));
    // The control file of another version is read without pg_controldata.
    write(staging.database().resolve("PG_VERSION"), "14");
    data.autoConf().set("synchronous_commit", "remote_apply");
    data.autoConf().set("primary_conninfo", "host=pg2");
    run(new Job.Convert(ID));
    run(new Job.Install());
    assertThat(data.autoConf().get("synchronous_commit")).isEqualTo("remote_apply");
    assertThat(data.autoConf().get("primary_conninfo")).isNull();
  }

  @Test
  void cancellationDoesNotReplaceTheControlFileByAnOldCopy() throws Exception {
    write(data.file("global/pg_control.old"), "stale");
    staging.beginConversion(ID);
    run(new Job.Revert());
    assertThat(DataDirectory.system(data.path())).isEqualTo(PlainFiles.SYSTEM);
  }

  @Test
  void planOfALaterReleaseLeavesTheServerUndecided() throws Exception {
    staging.beginConversion(ID);
    write(staging.file("plan"), "version=999 id=" + ID);
    assertThatThrownBy(() -> run(new Job.Install())).hasMessageContaining("could not read");
    assertThat(staging.undecided()).isEqualTo(ID);
  }

  @Test
  void standbyThatHasOnlyAPlanDoesNotConvert() throws Exception {
    Disk.delete(staging.database());
    assertThatThrownBy(() -> run(new Job.Convert(ID))).hasMessageContaining("has not prepared");
    assertThat(staging.undecided()).isEmpty();
  }

  @Test
  void dataDirectoryThatHasBecomeALinkIsNotConverted() throws Exception {
    Files.createSymbolicLink(data.path(), Files.move(data.path(), home.resolve("real")));
    assertThatThrownBy(() -> run(new Job.Convert(ID))).hasMessageContaining("is a link");
  }

  @Test
  void halfDiscardedDatabaseHasNoPlan() throws Exception {
    DiskImage.Store images = new DiskImage.Store();
    Set<DiskImage> crashes =
        new CrashingDisk(home, images).record(staging::discard).crashes().keySet();
    assertThat(crashes).hasSizeGreaterThan(2);
    for (DiskImage crash : crashes) {
      images.load(crash);
      assertThat(
              staging.plan() == null || new DataLayout(staging.database()).missingPart().isEmpty())
          .isTrue();
    }
  }

  @Test
  void administratorsDataStagingIsNeitherUsedNorDiscarded() throws Exception {
    staging.discard();
    Path file = write(staging.file("dump"), "mine");
    assertThatThrownBy(() -> staging.begin(15)).hasMessageContaining("is in the way");
    staging.discard();
    assertThat(file).hasContent("mine");
  }

  @Test
  void copyThatWouldFillTheDiskIsRefused() {
    assertThatThrownBy(() -> staging.requireRoomForCopy(1L << 62, Map.of()))
        .hasMessageContaining("disk space");
    assertThatThrownBy(() -> staging.requireRoomForCopy(1L << 62, Map.of()))
        .hasMessageContaining("disk space");
  }

  private void run(Job.OfCutover job) throws Exception {
    assertThat(
            new CutoverJob(host, new Runner(host), ClusterState.EMPTY, progress -> {})
                .run(job)
                .problem())
        .isEmpty();
  }
}
