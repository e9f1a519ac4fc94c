package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

@JobTests
final class ServerLogJobIT {
  @Test
  void logOfARunningServerIsCompressedAndGoesOn(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, "log_error_verbosity = terse");
    Path file = server.host().state("postgresql.log").toRealPath();
    String messages =
        "do $$begin for i in %d..%d loop raise log 'n=%% %%', i, repeat('x', 10000); end loop;"
            + " end$$";

    server.sql(messages.formatted(0, 1099));
    server.awaitBackground("the log is rotated", () -> Files.size(file) < 1 << 20);
    server.sql(messages.formatted(1100, 1109));

    assertThat(
            Pattern.compile("LOG:  n=(\\d+) x{10000}\n")
                .matcher(LogKeeperTest.everything(file))
                .results()
                .map(line -> Integer.valueOf(line.group(1))))
        .isEqualTo(IntStream.range(0, 1110).boxed().toList());
    assertThat(Files.readString(file)).doesNotContain("\0");
  }
}
