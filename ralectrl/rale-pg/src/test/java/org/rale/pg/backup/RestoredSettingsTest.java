package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.host.PlainFiles.write;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.RulesRecord;
import org.rale.pg.server.data.Staging;

final class RestoredSettingsTest {
  @ParameterizedTest
  @CsvSource({"true, on, push", "false, off, ''"})
  void onlyTheClustersOwnDatabaseKeepsItsArchivingAndItsRecordOfRules(
      boolean ownDatabase, String mode, String command, @TempDir Path home) throws Exception {
    Host host = PlainFiles.host(home);
    Path restored = new Staging(host).database();
    write(restored.resolve("postgresql.conf"), "archive_mode = on\n");
    write(restored.resolve("postgresql.auto.conf"), "archive_command = 'push'\n");
    Path record = write(RulesRecord.path(write(restored.resolve("pg_hba.conf"), "")), "");

    ServerConfiguration files =
        ServerConfiguration.ofData(
            RestoredSettings.configure(host, /* ownSettings= */ false, ownDatabase));

    assertThat(files.value("archive_mode")).isEqualTo(mode);
    assertThat(files.value("archive_command")).isEqualTo(command);
    assertThat(Files.exists(record)).as("the record of its rules stays").isEqualTo(ownDatabase);
  }
}
