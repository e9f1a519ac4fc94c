package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OidRangeTest {
  @ParameterizedTest
  @CsvSource({
    "4294966999, false",
    "4294967000, true",
    "4294967295, true",
    "1259, false",
    "16384, true",
    "19703, true",
    "19704, false"
  })
  void p16RangeWrapsAroundAndOmitsTheCatalogs(long oid, boolean contained) {
    assertThat(new OidRange(4_294_967_000L, 20_000).contains(oid)).isEqualTo(contained);
  }
}
