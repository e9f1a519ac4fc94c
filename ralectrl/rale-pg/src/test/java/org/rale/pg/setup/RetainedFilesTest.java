package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.host.Disk;
import org.rale.pg.managers.ServerConfiguration;

class RetainedFilesTest implements SetupListener {
  @TempDir Path home;
  private final List<String> warnings = new ArrayList<>();

  private void write(String name, String text) throws IOException {
    Files.createDirectories(home.resolve(name).getParent());
    Files.writeString(home.resolve(name), text.replace("~", home.toString()));
  }

  private RetainedFiles files() throws Exception {
    write(
        "etc/rale-pg.conf",
        "node = a\ndata_directory = ~/data\nstate_directory = ~/rale\npassfile = ~/etc/pgpass\n");
    return new RetainedFiles(
        Settings.of(SettingsFile.read(home.resolve("etc/rale-pg.conf"))), this);
  }

  @Test
  void referencedFilesAreCopiedSoThatConfigurationSurvivesDeletingRaleDirectories()
      throws Exception {
    write(
        "data/postgresql.conf", "include_dir '~/rale/conf.d/'\r\nssl_cert_file = '~/own/a.crt'\n");
    write("data/postgresql.auto.conf", "primary_conninfo = 'passfile=~/etc/pgpass'\n");
    write("rale/conf.d/a.conf", "include '../more'\n");
    write("rale/more", "restore_command = '~/rale/fetch'\n");
    write("rale/fetch", "#!/bin/sh\ncat ~/rale/names\n");
    write("data/pg_hosts.conf", "* ~/own/a.crt ~/rale/names\n");
    write("rale/rules", "local all @~/rale/names peer\n");
    for (String name : List.of("rale/names", "etc/pgpass", "own/a.crt")) {
      write(name, name);
    }
    Path data = home.resolve("data");
    Files.createSymbolicLink(data.resolve("pg_hba.conf"), home.resolve("rale/rules"));

    files().copy();
    files().copy();
    Disk.delete(home.resolve("rale"));
    Disk.delete(home.resolve("etc"));

    ServerConfiguration after = ServerConfiguration.ofData(data);
    Path names = Path.of(data + "/retained" + home + "/rale/names");
    assertThat(names).hasContent("rale/names");
    assertThat(after.path("restore_command", data, "")).content().contains("cat " + names);
    assertThat(data.resolve("pg_hba.conf")).content().contains("@" + names);
    assertThat(data.resolve("pg_hosts.conf")).content().contains(" " + names);
    assertThat(Path.of(after.value("primary_conninfo").split("=")[1])).hasContent("etc/pgpass");
    assertThat(after.value("ssl_cert_file")).isEqualTo(home + "/own/a.crt");
    assertThat(warnings).isEmpty();
  }

  @Test
  void poolerGetsCopiesOfOnlyTheServersCredentials() throws Exception {
    write("data/postgresql.conf", "");
    write("etc/pgpass", "secret");
    write("pgbouncer.ini", "; ~/etc/pgpass\na = ~/etc/pgpass\nb = ~/etc/pgpass.own\n");

    files().adaptPooler(home.resolve("pgbouncer.ini"));
    files().adaptPooler(home.resolve("pgbouncer.ini"));
    files().adaptPooler(home.resolve("absent.ini"));

    assertThat(home.resolve("pgbouncer.ini"))
        .hasContent(
            "; ~/etc/pgpass\na = ~/data/retained~/etc/pgpass\nb = ~/etc/pgpass.own\n"
                .replace("~", home.toString()));
    assertThat(home.resolve("data/retained" + home + "/etc/pgpass")).hasContent("secret");
  }

  @Test
  void archiveCommandPathInARaleDirectoryThatCannotBeCopiedGivesAWarning() throws Exception {
    write("data/postgresql.conf", "# ~/rale/old\narchive_command = 'cp %p ~/rale/wal/%f'\n");
    files().copy();
    assertThat(warnings).singleElement().asString().contains("rale/wal");
  }

  @Test
  void everyDirectoryThatAPackagePurgeDeletesIsRecognizedAsBelongingToRale() throws Exception {
    RetainedFiles files = files();
    assertThat(
            Files.readAllLines(Path.of("../../conf/package/deb/postrm")).stream()
                .filter(line -> line.contains("rm -rf"))
                .flatMap(line -> Stream.of(line.split("[\\s\"]+")))
                .filter(word -> word.startsWith("/"))
                .map(Path::of))
        .isNotEmpty()
        .allMatch(files::belongsToRale);
    assertThat(files.belongsToRale(Path.of("/var/lib/postgresql/rale/archive"))).isFalse();
  }

  @Override
  public void warn(String warning) {
    warnings.add(warning);
  }

  @Override
  public void changed(String what) {}

  @Override
  public void waiting(String text) {}

  @Override
  public void confirm(String question) {
    throw new AssertionError(question);
  }
}
