package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SharedNamesTest {
  @Test
  void version1RoundTripsAndNewerVersionIsIgnored() {
    SharedNames names = new SharedNames(List.of("db.example.org", "10.0.0.100", "fd00::100"));
    String stored = "version=1 names=db.example.org,10.0.0.100,fd00::100";
    assertThat(names.encode()).isEqualTo(stored);
    assertThat(SharedNames.parse(stored)).isEqualTo(names);
    assertThat(SharedNames.parse("version=1 names=")).isEqualTo(new SharedNames(List.of()));
    assertThat(SharedNames.parse("version=2 names=db")).isNull();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "*.example.org",
        "db:5432",
        "a..b",
        "-a",
        "$ENV::HOME",
        "a\nb",
        "a,",
        "10.0.0",
        "10.0.0.256",
        "1:2:3",
        "1::2::3",
        "localhost",
        "0::1"
      })
  void namesInvalidForCertificatesAreRejected(String name) {
    assertThat(SharedNames.parse("version=1 names=db," + name)).isNull();
  }
}
