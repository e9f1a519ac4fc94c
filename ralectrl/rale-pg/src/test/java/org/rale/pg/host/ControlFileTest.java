package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.junit.jupiter.api.Test;

class ControlFileTest {
  private static final String OUTPUT =
      """
      Database system identifier:           7456121212121212121
      Database cluster state:               shut down in recovery
      pg_control last modified:             Sat Dec 26 11:00:00 2026
      Latest checkpoint location:           1/3000148
      Latest checkpoint's TimeLineID:       2
      Latest checkpoint's NextOID:          4294967000
      Latest checkpoint's REDO location:    1/3000028
      Latest checkpoint's NextXID:          3:4294967001
      Latest checkpoint's NextMultiXactId:  77
      Database block size:                  16384
      Minimum recovery ending location:     1/4000000
      Min recovery ending loc's timeline:   4
      wal_level setting:                    replica
      max_connections setting:              200
      max_worker_processes setting:         8
      max_wal_senders setting:              10
      max_prepared_xacts setting:           5
      max_locks_per_xact setting:           64
      WAL block size:                       8192
      Bytes per WAL segment:                1048576
      """;

  @Test
  void parsesTheOutputOfPgControldata() {
    ControlFile control = ControlFile.parse(OUTPUT.lines().toList());

    assertThat(control.system()).isEqualTo("7456121212121212121");
    assertThat(control.state()).isEqualTo(ControlFile.State.SHUT_DOWN_IN_RECOVERY);
    assertThat(control.checkpoint()).isEqualTo(0x1_0300_0148L);
    assertThat(control.minRecoveryPoint()).isEqualTo(0x1_0400_0000L);
    assertThat(control.timeline()).isEqualTo(4);
    assertThat(control.counters())
        .isEqualTo(new ControlFile.Counters(0x1_0300_0028L, 4_294_967_000L, 4_294_967_001L, 77));
    assertThat(control.blockSize()).isEqualTo(16_384);
    assertThat(control.segmentSize()).isEqualTo(1 << 20);
    assertThat(control.required())
        .containsEntry("max_connections", 200L)
        .containsEntry("max_prepared_transactions", 5L);
  }

  @Test
  void rejectsPgControldataOutputWithChecksumWarningOrMissingFields() {
    String warned = "WARNING: Calculated CRC checksum does not match value stored in file.\n";

    assertThat(ControlFile.parse((warned + OUTPUT).lines().toList())).isNull();
    assertThat(ControlFile.parse(OUTPUT.lines().limit(5).toList())).isNull();
  }

  @Test
  void parsesBinaryPgControlHeaderAndRejectsAnAllZeroOne() {
    ByteBuffer bytes = ByteBuffer.allocate(ControlFile.SIZE).order(ByteOrder.nativeOrder());
    assertThat(ControlFile.parseHeader(bytes.array())).isNull();

    bytes.putLong(0, -2).putInt(16, 1).putLong(32, 0x5000028).putInt(48, 7);
    ControlFile control = ControlFile.parseHeader(bytes.array());

    assertThat(control.system()).isEqualTo("18446744073709551614");
    assertThat(control.state()).isEqualTo(ControlFile.State.SHUT_DOWN);
    assertThat(control.checkpoint()).isEqualTo(0x5000028);
    assertThat(control.timeline()).isEqualTo(7);
  }
}
