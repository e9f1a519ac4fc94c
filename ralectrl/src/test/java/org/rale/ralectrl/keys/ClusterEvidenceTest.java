package org.rale.ralectrl.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.bytes.Bytes.utf8;

import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClusterEvidenceTest {
  @ParameterizedTest
  @CsvSource({
    "a/sync pg1 -, true, true",
    "a/notes mine;a/sync pg1 -;a/zone east, true, true",
    "a/timeline 3, true, false",
    "a/timeline 3;b/notes mine, true, false",
    "0/notes mine;a/timeline 3, true, false",
    "a/notes mine;a/timeline 3, false, false",
    "a/timeline 3;a/zone east, false, false",
    "a/primary db1;a/timeline 3, false, false",
    "b/sync pg1 -;c/timeline 3, false, false"
  })
  void oneCertainKeyProvesAClusterAndOnlyPlausibleOnesShowIt(
      String items, boolean shows, boolean proves) {
    ClusterEvidence evidence = new ClusterEvidence();
    for (String item : items.split(";")) {
      String[] parts = item.split(" ", 2);
      evidence.add(Objects.requireNonNull(ClusterKey.of(utf8("pg/" + parts[0]))), utf8(parts[1]));
    }
    assertThat(evidence.shows(utf8("a"))).isEqualTo(shows);
    assertThat(evidence.proves(utf8("a"))).isEqualTo(proves);
  }
}
