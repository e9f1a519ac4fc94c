package org.rale.pg.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.host.PlainFiles.write;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Runner;
import org.rale.pg.server.configuration.RulesRecord;

final class CopiedSiteSettingsTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void copyKeepsTheOtherSitesRulesButNotTheirRecord(boolean united, @TempDir Path home)
      throws Exception {
    Host host = PlainFiles.host(home);
    Path copy = PlainFiles.database(home.resolve("copy"));
    write(copy.resolve("postgresql.conf"), "");
    Path rules = write(copy.resolve("pg_hba.conf"), "local app app peer\n");
    Path copied = write(RulesRecord.path(rules), "");
    Path own = write(RulesRecord.path(host.data().file("pg_hba.conf")), "");

    CopiedSiteSettings.adapt(host, new Runner(host), copy, united);

    assertThat(rules).content().contains("local app app peer\n");
    assertThat(copied).doesNotExist();
    assertThat(own).exists();
  }
}
