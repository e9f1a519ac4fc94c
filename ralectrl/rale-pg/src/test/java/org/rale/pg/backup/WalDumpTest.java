package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lines of pg_waldump. {@link RestoreJobIT} runs the program itself. */
final class WalDumpTest {
  static final String HEADER =
      "rmgr: Transaction len (rec/tot):     34/    34, tx:        731, lsn: 1/0300A2B8,"
          + " prev 1/0300A278, desc: ";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "COMMIT 2026-03-01 14:30:00.123456 UTC; inval msgs: catcache 51",
        "COMMIT_PREPARED 730: 2026-03-01 14:30:00.123456 UTC",
        "ABORT 2026-03-01 14:30:00.123456 UTC",
        "END_OF_RECOVERY tli 2; prev tli 1; time 2026-03-01 14:30:00.123456 UTC"
      })
  void anEventHasThePositionAndTimeOfItsRecord(String description) {
    assertThat(WalDump.parse(HEADER + description))
        .contains(
            new WalEvents.Event(0x1_0300_A2B8L, Instant.parse("2026-03-01T14:30:00.123456Z")));
  }

  @Test
  void theNameOfAPreparedTransactionIsNoCommit() {
    String name = HEADER + "COMMIT 2999-01-01 00:00:00.000000";
    assertThat(WalDump.parse(HEADER + "PREPARE gid " + name + ": 2026-03-01 14:30:00.123456 UTC"))
        .isEmpty();
  }

  @Test
  void aLineWithAnImpossibleTimeIsIgnored() {
    assertThat(WalDump.parse(HEADER + "COMMIT 2026-13-45 14:30:00.123456 UTC")).isEmpty();
  }
}
