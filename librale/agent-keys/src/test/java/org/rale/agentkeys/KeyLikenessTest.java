package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** FrozenServersTest judges the keys of every release. */
final class KeyLikenessTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          conninfo       | version=1 host=db1               | NONE
          node/pg1/host  | id=1 conn=a:1 state=primary      | NONE
          primary        | db1                              | NAME
          primary        | version=1 host=db1               | NAME
          primary        | pg1 085f98c370720c99 3           | CERTAIN
          sync           | on                               | NAME
          sync           | pg1 pg2                          | PLAUSIBLE
          sync           | pg1 any1(pg2,pg3) term=7         | CERTAIN
          system         | linux                            | NAME
          system         | 7728554955324095161              | CERTAIN
          timeline       | 3                                | PLAUSIBLE
          position       | 0/3000148                        | NAME
          node/db1       | host=db1 port=5432               | NAME
          node/db1       | id=1 conn=a:1 state=primary tl=1 | CERTAIN
          site           | east                             | NAME
          agent-settings | version=1 synchronous_mode=7:on  | CERTAIN
          """)
  void nameAndValueDecide(String path, String value, KeyLikeness expected) {
    assertThat(KeyLikeness.of(path, value)).isEqualTo(expected);
  }

  @Test
  void configurationNeedsItsNameAndAVersion() {
    assertThat(KeyLikeness.ofConfiguration("backup", "daily")).isEqualTo(KeyLikeness.NAME);
    assertThat(KeyLikeness.ofConfiguration("own", "version=1 a=b")).isEqualTo(KeyLikeness.NONE);
  }

  @Test
  void stateIsCertainWithOneCertainKey() {
    assertThat(isCertain("last", "db1")).isFalse();
    assertThat(isCertain("node/db1", "up")).isFalse();
    assertThat(isCertain("position", "3 50364280")).isTrue();
    assertThat(isCertain("node/pg1", "id=1 conn=a:1 state=primary")).isTrue();
    assertThat(isCertain("server/pg1", "conn=a:1 tl=2 acknowledged=3")).isTrue();
  }

  private static boolean isCertain(String path, String value) {
    return KeyLikeness.isCertain(new ClusterState(Map.of(path, new StoredValue(1, value)), null));
  }
}
