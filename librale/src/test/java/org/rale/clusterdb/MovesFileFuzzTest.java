package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.wire.Identity;

/**
 * The file of completed moves, without its checksum, which no fuzzer would guess. It is either
 * refused by name or survives a round trip.
 */
final class MovesFileFuzzTest {
  private static final Identity OWNER = new Identity(0xc1, 1, 8);
  private static final String HEADER = "01 00000000000000c1 0000000000000008 000000000000000c";

  static Stream<byte[]> seeds() {
    return Stream.of(
            "00000000", "00000001 00000002 0000000000000009 0000000000000005 00000001 62 0001 0002")
        .map(moves -> HexFormat.of().parseHex((HEADER + moves).replace(" ", "")));
  }

  @MethodSource("seeds")
  @FuzzTest
  void file(byte[] input) throws Exception {
    CRC32C crc = new CRC32C();
    crc.update(input);
    ByteBuffer bytes = ByteBuffer.allocate(input.length + Integer.BYTES);
    VirtualStorage storage = new VirtualStorage(new SplittableRandom(1));
    try (Storage.StorageFile file = storage.open(MovesFile.NAME, true)) {
      file.write(0, bytes.put(input).putInt((int) crc.getValue()).flip());
    }
    MovesFile moves;
    try {
      moves = MovesFile.read(storage, OWNER);
    } catch (ClusterDbException e) {
      assertThat(e).hasMessageContaining(MovesFile.NAME);
      return;
    }
    moves.write(storage, OWNER);
    assertThat(MovesFile.read(storage, OWNER)).isEqualTo(moves);
  }
}
