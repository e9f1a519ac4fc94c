package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.pg.host.OperationException;

final class CatalogTest {
  static final String INFO =
      """
      [{"repo":[{"key":1,"status":{"code":0,"message":"ok"}}],
      "db":[{"id":1,"system-id":777,"version":"17"}],
      "backup":[{"label":"20260301-143000F","type":"full","database":{"id":1},"error":false,
      "timestamp":{"start":1772375400,"stop":1772375460},"info":{"size":999},
      "archive":{"start":"000000010000000000000002"},"lsn":{"start":"0/2000028","stop":"0/2000100"},
      "annotation":{"rale-pg-purpose":"way-back"},"tablespace":[{"oid":5,"destination":"/t"}]}]}]
      """;

  /** Its upper half is the time of initdb, so the highest bit is set from 2038 on. */
  @Test
  void systemIdentifierIsUnsigned() throws Exception {
    String system = "9300000000000000000";

    assertThat(Catalog.parse(INFO.replace("777", system)).belongsTo(system)).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0/2000100     | 0/2000000
          0/2000100     | 0/102000100
          999           | -1
          1772375400    | 31556889864403199
          1772375460    | -5
          false         | "true"
          "tablespace": | "tablespace":{},"other":
          """)
  void impossibleValueIsRefused(String good, String bad) {
    assertThatThrownBy(() -> Catalog.parse(INFO.replace(good, bad)))
        .isInstanceOf(OperationException.class)
        .hasMessageStartingWith("could not understand pgbackrest info");
  }

  @Test
  void stanzaWithoutARepositoryIsRefused() {
    assertThatThrownBy(() -> Catalog.repositories("[{\"repo\":[]}]"))
        .hasMessageContaining("no repository");
  }
}
