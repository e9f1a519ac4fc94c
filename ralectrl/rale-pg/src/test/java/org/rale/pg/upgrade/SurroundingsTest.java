package org.rale.pg.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.managers.ServerConfiguration;

final class SurroundingsTest {
  @ParameterizedTest
  @CsvSource({
    "on, archive_command, test ! -f /a/%f && cp %p /a/%f, true",
    "always, archive_command, wal-g wal-push %p, true",
    "on, archive_library, basic_archive, true",
    "on, archive_command, pgbackrest archive-push %p && cp %p /a, true",
    "on, archive_command, /usr/bin/pgbackrest --stanza=main archive-push %p, false",
    "on, archive_command, cp %p /a/$(cat PG_VERSION)/%f, false",
    "on, archive_command, /bin/true, false",
    "off, archive_command, cp %p /a/%f, false"
  })
  void archiverMixesVersionsUnlessItIsKnownNotTo(
      String mode, String name, String value, boolean mixes) {
    var files = new ServerConfiguration(Set.of(), Map.of("archive_mode", mode, name, value));

    assertThat(Surroundings.mixesVersions(files)).isEqualTo(mixes);
  }

  @ParameterizedTest
  @CsvSource({
    "/var/lib/postgresql/15/main, /var/lib/postgresql/15",
    "/srv/pg15-data, /srv/pg15-data",
    "/opt/postgresql-15.4/data, /opt/postgresql-15.4",
    "/srv/2015/150/data, ''"
  })
  void findsTheDirectoryThatIsNamedAfterTheVersion(Path data, String named) {
    assertThat(Surroundings.namedAfter(15, data).map(Path::toString).orElse("")).isEqualTo(named);
  }
}
