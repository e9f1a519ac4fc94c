package org.rale.pg.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.pg.backup.WalEvents.Found;
import org.rale.pg.host.Runner;

/** The input is read as the output of pg_waldump on an archived segment. */
final class WalDumpFuzzTest {
  private static final long FROM = 0x1_0300_0000L;
  private static final long TO = 0x1_0400_0000L;
  private static final String HEADER = WalDumpTest.HEADER;
  private static final String TIME = "2026-03-01 14:30:00.123456 UTC";
  private static final String COMMIT = HEADER + "COMMIT " + TIME;

  static Stream<byte[]> seeds() {
    return Stream.of(
            COMMIT + "; subxacts: 732\n" + HEADER + "ABORT 2026-03-01 14:29:59.000000 UTC",
            COMMIT.replace("1/0300A2B8", "1/04000028"),
            HEADER
                + "PREPARE gid a\nCOMMIT: "
                + TIME
                + "\n"
                + HEADER
                + "COMMIT_PREPARED 7: "
                + TIME,
            HEADER + "END_OF_RECOVERY tli 2; prev tli 1; time " + TIME,
            "first record is after 1/3000000, at 1/3000060, skipping over 96 bytes\n" + COMMIT,
            COMMIT + "\npg_waldump: error: error in WAL record at 1/300A2B8: invalid record length")
        .map(text -> text.getBytes(UTF_8));
  }

  @MethodSource("seeds")
  @FuzzTest
  void output(byte[] input) {
    String text = new String(input, UTF_8);
    Found found = read(text, 0);
    assertThat(found.first().isPresent()).isEqualTo(found.last().isPresent());
    for (WalEvents.Event event :
        Stream.of(found.first(), found.last()).flatMap(Optional::stream).toList()) {
      assertThat(event.lsn()).isBetween(FROM, TO - 1);
      assertThat(event.time()).isBeforeOrEqualTo(found.time());
    }
    assertThat(read(text, 1).fault()).isNotEmpty();
    assertThat(read(text + "\n" + COMMIT, 0))
        .as("nothing hides a commit")
        .isNotEqualTo(Found.NOTHING);

    String line = text.lines().findFirst().orElse("");
    assertThat(read(HEADER + "COMMIT " + line, 0))
        .as("a commit in any format")
        .isNotEqualTo(Found.NOTHING);
    for (String record : List.of("PREPARE gid ", "RESTORE_POINT ")) {
      assertThat(read(HEADER + record + line, 0)).as("a name is no event").isEqualTo(Found.NOTHING);
      assertThat(read(HEADER + record + text, 0).fault()).as("a name is no fault").isEmpty();
    }
  }

  private static Found read(String text, int code) {
    WalDump.Listing listing = new WalDump.Listing(FROM, TO);
    return listing.result(new Runner.Output(code, text.lines().takeWhile(listing::add).toList()));
  }
}
