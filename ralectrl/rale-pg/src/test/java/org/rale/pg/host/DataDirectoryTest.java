package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.host.PlainFiles.TABLE;
import static org.rale.pg.host.PlainFiles.write;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.pg.rules.model.Data;

/** The marks decide whether the data may have commits that no other server has. */
final class DataDirectoryTest {
  private DataDirectory data;

  @BeforeEach
  void createDatabase(@TempDir Path home) throws Exception {
    data = PlainFiles.host(home).data();
  }

  @Test
  void p07FormerPrimaryThatHasWrittenSinceItsLastStartIsUnmanaged() throws Exception {
    data.markPrimary();
    data.markStarting(shutDownAt(100));
    assertThat(data.file("standby.signal")).exists();
    assertThat(data.role(shutDownAt(100))).isEqualTo(Data.Role.PRIMARY);
    assertThat(data.role(shutDownAt(200))).isEqualTo(Data.Role.UNMANAGED);
    assertThat(data.role(/* written= */ false)).isEqualTo(Data.Role.UNMANAGED);
    data.markPrimary();
    assertThat(data.role(shutDownAt(300))).isEqualTo(Data.Role.PRIMARY);
  }

  @Test
  void p07SnapshotOfAPrimaryIsAStandbyOnlyUntilItWrites() throws Exception {
    // The control file of another version is read without pg_controldata.
    write(data.file("PG_VERSION"), "14");
    data.markPrimary();
    data.markCopied();
    assertThat(data.role(data.control())).isEqualTo(Data.Role.STANDBY);
    assertThat(data.role(shutDownAt(100))).isEqualTo(Data.Role.UNMANAGED);
  }

  @Test
  void markOfAPrimarySurvivesALossOfPower() throws Exception {
    DiskImage.Store images = new DiskImage.Store();
    CrashingDisk disk = new CrashingDisk(data.path().getParent(), images);
    for (long checkpoint : List.of(100, 200)) {
      images.load(disk.record(data::markPrimary).durable());
      assertThat(data.role(shutDownAt(checkpoint))).isEqualTo(Data.Role.PRIMARY);
      data.markStarting(shutDownAt(checkpoint));
    }
  }

  @Test
  void incompleteDataHaveNoOtherRole() throws Exception {
    assertThat(data.role(/* written= */ true)).isEqualTo(Data.Role.UNMANAGED);
    data.markIncomplete();
    assertThat(data.role(/* written= */ true)).isEqualTo(Data.Role.HALF_REWOUND);
  }

  @ParameterizedTest
  @ValueSource(strings = {"base/5/16400", "pg_tblspc/16384/" + TABLE})
  void unloggedTableIsFoundInAnyTablespace(String table) throws Exception {
    write(data.file(table), "rows");
    assertThat(data.hasUnloggedRelations()).isFalse();
    write(data.file(table + "_init"), "");
    assertThat(data.hasUnloggedRelations()).isTrue();
  }

  private static ControlFile shutDownAt(long checkpoint) {
    return new ControlFile(
        PlainFiles.SYSTEM,
        ControlFile.State.SHUT_DOWN,
        checkpoint,
        0,
        0,
        ControlFile.Counters.UNKNOWN,
        false,
        false,
        Map.of(),
        1 << 20,
        8192,
        8192);
  }
}
