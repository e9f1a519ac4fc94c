package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What an adoption does to links and permissions. */
class DatabaseAdoptionTest implements SetupListener {
  private static final List<String> FILES =
      List.of("postgresql.conf", "pg_hba.conf", "pg_ident.conf");

  /** Answers "postgres -C NAME -D DIRECTORY". Without pg_ctl, the server counts as stopped. */
  private static final String POSTGRES =
      """
      #!/bin/sh
      case $2 in *_file) echo "$4/pg_${2%_file}.conf" ;; data_directory) echo "$4" ;; *) echo 10 ;; esac
      """;

  private final List<String> warnings = new ArrayList<>();
  @TempDir Path home;
  private Path data;
  private Path etc;

  @BeforeEach
  void createDatabase() throws IOException {
    home = home.toRealPath();
    data = Files.createDirectory(home.resolve("data"));
    etc = Files.createDirectory(home.resolve("etc"));
    chmod(Files.writeString(home.resolve("postgres"), POSTGRES), "rwx------");
    chmod(Files.writeString(home.resolve("pg_controldata"), "#!/bin/sh\n"), "rwx------");
    for (String file : FILES) {
      chmod(Files.writeString(etc.resolve(file), "# mine\n"), "rw-r-----");
    }
  }

  private DatabaseAdoption adoption(Path configuration) {
    return new DatabaseAdoption(
        new Database(Account.SELF, new Installation(home, 15), data, configuration, null));
  }

  private void link() throws IOException {
    for (String file : FILES) {
      Files.createSymbolicLink(data.resolve(file), etc.resolve(file));
    }
  }

  @Test
  void linksBecomeFilesAndTheirTargetsStayAsTheyAre() throws Exception {
    link();
    Files.writeString(
        data.resolve("postgresql.auto.conf"), "hba_file = '%s/pg_hba.conf'".formatted(data));

    adoption(data).check(false);
    adoption(data).carryOut("standbys\n", "replicator", this);

    for (String file : FILES) {
      assertThat(Files.isSymbolicLink(data.resolve(file))).as(file).isFalse();
      assertThat(data.resolve(file)).content().endsWith("# mine\n");
      assertThat(etc.resolve(file)).hasContent("# mine\n");
      assertThat(warnings).anyMatch(each -> each.endsWith("no longer reads " + etc.resolve(file)));
    }
  }

  @Test
  void placeThatWouldStayOutsideIsRefusedBeforeAnythingIsWritten() throws Exception {
    link();
    String setting = "hba_file = '%s/pg_hba.conf'\n".formatted(etc);
    Files.writeString(etc.resolve("postgresql.conf"), setting + "include 'more.conf'\n");
    adoption(data).check(false);

    Files.writeString(data.resolve("more.conf"), setting);

    assertThatThrownBy(() -> adoption(data).check(false))
        .hasMessageContaining("hba_file is " + etc);
  }

  @ParameterizedTest
  @CsvSource({"rwxr-x---, rw-r-----", "rwx------, rw-------"})
  void groupKeepsItsAccessButGainsNone(String directory, String files) throws Exception {
    chmod(data, directory);
    Files.createDirectory(etc.resolve("conf.d"));
    chmod(Files.writeString(etc.resolve("secret.conf"), ""), "rw-------");
    chmod(Files.writeString(etc.resolve("server.key"), "-----BEGIN PRIVATE KEY"), "rw-r-----");

    adoption(etc).carryOut("standbys\n", "replicator", this);

    assertThat(FILES).allSatisfy(file -> assertThat(mode(file)).isEqualTo(files));
    assertThat(mode("conf.d")).isEqualTo(directory);
    assertThat(List.of(mode("secret.conf"), mode("server.key"))).containsOnly("rw-------");
  }

  private String mode(String file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(data.resolve(file)));
  }

  private static void chmod(Path path, String mode) throws IOException {
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
  }

  @Override
  public void changed(String what) {}

  @Override
  public void warn(String warning) {
    warnings.add(warning);
  }

  @Override
  public void waiting(String text) {}

  @Override
  public void confirm(String question) {
    throw new AssertionError(question);
  }
}
