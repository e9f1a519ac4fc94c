package org.rale.dstore;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.bytes.ByteReader;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

/**
 * A command of the log, around the limits of each format. No fuzzer would write a megabyte, so the
 * input is: u16 position, 3 bytes length, and a command into which that many zeros are inserted.
 * What is taken has one encoding, can be applied, and leaves a table that can be loaded.
 */
final class StoreCommandFuzzTest {
  private static final Bytes KEY = Bytes.utf8("k");
  private static final int PREFIX_BYTES = 5;

  static Stream<byte[]> seeds() {
    return Stream.of(0, 1 << 20, (1 << 20) + 1, StoreLimits.MAX_VALUE_BYTES)
        .flatMap(length -> commands(length).map(command -> seed(command, length)));
  }

  private static Stream<StoreCommand> commands(int length) {
    Bytes value = Bytes.wrap(new byte[length]);
    return Stream.of(
        new StoreCommand.Put(Origin.NONE, KEY, value),
        new StoreCommand.CompareAndSet(Origin.NONE, KEY, 0, value, 1),
        new StoreCommand.Txn(
            Origin.NONE, List.of(), List.of(new TxnOp.Put(KEY, value, 1)), List.of()),
        new StoreCommand.NestedTxn(
            Origin.NONE, new Step.Branch(List.of(new Step.Put(KEY, 1, value, true)))),
        new StoreCommand.LeaseGrant(Origin.NONE, 1_000 + 100L * length));
  }

  private static byte[] seed(StoreCommand command, int valueLength) {
    byte[] encoded = StoreCodec.encode(command).toByteArray();
    // The value ends within the last three bytes.
    int zeros = encoded.length > valueLength ? Math.max(0, valueLength - 3) : 0;
    int at = encoded.length - zeros - 3;
    ByteWriter out = new ByteWriter().u16(at).u8(zeros >> 16).u16(zeros);
    return out.raw(encoded, 0, at).raw(encoded, at + zeros, 3).toBytes().toByteArray();
  }

  private static Bytes expanded(byte[] input) throws MalformedException {
    ByteReader in = new ByteReader(input);
    int at = Math.min(in.u16(), input.length - PREFIX_BYTES);
    int zeros = (in.u8() << 16 | in.u16()) % (2 << 20);
    byte[] command = Arrays.copyOfRange(input, PREFIX_BYTES, input.length + zeros);
    System.arraycopy(command, at, command, at + zeros, command.length - at - zeros);
    Arrays.fill(command, at, at + zeros, (byte) 0);
    return Bytes.wrap(command);
  }

  @MethodSource("seeds")
  @FuzzTest
  void command(byte[] input) throws Exception {
    Bytes encoded;
    StoreCommand command;
    try {
      encoded = expanded(input);
      command = StoreCodec.decode(encoded);
    } catch (MalformedException e) {
      assertThat(e.getMessage()).isNotEmpty();
      return;
    }
    assertThat(StoreCodec.encode(command).equals(encoded)).isTrue();
    int formerMaximum = StoreLimits.MAX_KEY_BYTES + (1 << 20) + 1024;
    assertThat(encoded.length())
        .isLessThanOrEqualTo(
            encoded.at(0) < StoreCodec.FORMAT_5 ? formerMaximum : StoreLimits.MAX_COMMAND_BYTES);
    DStore store = new DStore();
    store.apply(1, StoreCodec.encode(new StoreCommand.LeaseGrant(Origin.NONE, 1_000)));
    store.apply(2, encoded);
    assertThat(Images.load(Images.pieces(store.freeze(), 100), SessionBounds.DEFAULT).stateHash())
        .isEqualTo(store.stateHash());
  }
}
