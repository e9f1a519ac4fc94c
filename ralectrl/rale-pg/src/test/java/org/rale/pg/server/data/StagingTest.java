package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.host.PlainFiles.database;
import static org.rale.pg.host.PlainFiles.write;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

/** When a cutover may replace the data of the server "a", and when its own files may go. */
final class StagingTest {
  @TempDir Path home;
  private Host host;
  private Staging staging;

  @BeforeEach
  void begin() throws Exception {
    host = PlainFiles.host(home);
    staging = new Staging(host);
    staging.begin(15);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # kind  | in place | phase     | made by | primary | abandoned | system | cloned
          RESTORE | true     | committed | b       | b       | 3         | 42     | true
          RESTORE | false    | committed | b       | b       | 3         | 42     | false
          RESTORE | true     | committed | b       | c       | 3         | 42     | false
          RESTORE | true     | committed | a       | a       | 3         | 42     | false
          RESTORE | true     | committed | b       | b       | 4         | 42     | false
          UPGRADE | true     | committed | b       | b       | 0         | 7      | true
          UPGRADE | true     | committed | b       | b       | 0         | 42     | false
          UPGRADE | true     | canceled  | b       | b       | 0         | 7      | false
          """)
  void p15StandbyIsClonedOnlyForTheCutoverThatItHasPrepared(
      Cutover.Kind kind,
      boolean inPlace,
      String phase,
      String maker,
      String primary,
      String abandoned,
      String system,
      boolean cloned)
      throws Exception {
    prepare(kind, inPlace);
    ClusterState cluster =
        new ClusterState(
            Map.of(
                Key.CUTOVER.path(),
                    new StoredValue(
                        1,
                        "version=1 id=7f kind=%s phase=%s node=%s"
                            .formatted(kind.word(), phase, maker)),
                Key.LAST.path(), new StoredValue(1, primary),
                Key.ABANDONED.path(), new StoredValue(1, abandoned),
                Key.SYSTEM.path(), new StoredValue(1, system)),
            null);

    assertThat(staging.awaitingClone(cluster) != null).isEqualTo(cloned);
    staging.cloned(cluster);
    assertThat(staging.plan() == null).isEqualTo(cloned);
  }

  @Test
  void p14DatabaseIsConvertedOnlyForItsCutoverAndThenStaysUntilThatIsDecided() throws Exception {
    database(staging.database());
    prepare(Cutover.Kind.RESTORE, /* inPlace= */ false);
    assertThatThrownBy(() -> staging.beginConversion("80"))
        .hasMessageContaining("has not prepared");

    staging.beginConversion("7f");
    staging.discard();
    assertThat(staging.database()).isNotEmptyDirectory();
  }

  @Test
  void settingsThatACutoverHasTestedSurviveTheCloneOfAnotherSystem() throws Exception {
    write(host.data().file("postgresql.conf"), "local");
    prepare(Cutover.Kind.UPGRADE, /* inPlace= */ false);
    new ConfigurationFiles(host).save("7");
    assertThat(host.data().beside(Sibling.OWN).resolve("postgresql.conf")).hasContent("local");
  }

  private void prepare(Cutover.Kind kind, boolean inPlace) throws IOException {
    staging.complete(
        new Staging.Plan("7f", kind, host.programs(), 3, /* ownSettings= */ true, inPlace));
  }
}
