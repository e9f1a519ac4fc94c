package org.rale.pg.server.poolers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;

/** The input is read as what psql prints for PgBouncer's console. */
final class PoolerConsoleFuzzTest {
  private static final String ACCEPTED = "rale-pg-end false";

  static Stream<byte[]> seeds() {
    return Stream.of(
            "name\u001fhost\u001fpaused\napp\u001f10.0.0.1\u001f0\nshort\u001f\n" + ACCEPTED,
            "ERROR:  already suspended/paused\nrale-pg-end true\n" + ACCEPTED,
            "psql: error: connection refused")
        .map(text -> text.getBytes(UTF_8));
  }

  /** No output changes the reply to the next command, or is lost when that arrives. */
  @MethodSource("seeds")
  @FuzzTest
  void output(byte[] input) {
    String text = new String(input, UTF_8) + "\n" + ACCEPTED + "\n";
    List<PoolerConsole.Reply> replies = PoolerConsole.parse(text.lines().toList());
    String next = "name\u001fpaused\napp\u001f1\n" + ACCEPTED;
    List<PoolerConsole.Reply> all = PoolerConsole.parse((text + next).lines().toList());

    assertThat(all.subList(0, all.size() - 1)).isEqualTo(replies);
    assertThat(all)
        .endsWith(new PoolerConsole.Reply(true, List.of(Map.of("name", "app", "paused", "1")), ""));
  }
}
