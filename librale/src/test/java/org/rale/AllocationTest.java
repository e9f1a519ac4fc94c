package org.rale;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.DStore;
import org.rale.dstore.Item;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.protocol.CommandParser;
import org.rale.protocol.ParsedLine;
import org.rale.protocol.ReplyRenderer;
import org.rale.raft.Entry;
import org.rale.raft.Payload;
import org.rale.request.Response;
import org.rale.wire.EntryCodec;

/**
 * Measures how much one operation allocates in each layer. Unlike time, allocation is the same on
 * every machine, and it is the first thing that a careless change increases. The limits are 10 %
 * above the measured values; a change that needs more must say why.
 */
final class AllocationTest {
  private static final int ROUNDS = 5;
  private static final int OPERATIONS = 20_000;

  /** Enough to fill the history, so that it stops growing. */
  private static final int CHANGES = 100_000;

  private static final int KEYS = 1_000;
  private static final String VALUE = "v".repeat(256);

  private final CommandParser parser = new CommandParser(1 << 20);

  /** One of a numbered series of operations. */
  private interface Operation {
    void run(int number) throws MalformedException;
  }

  /**
   * Bytes per operation: the minimum of several rounds, since the first ones include JVM warm-up.
   */
  private static long bytesEach(Operation operation) throws MalformedException {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long thread = Thread.currentThread().threadId();
    long least = Long.MAX_VALUE;
    for (int round = 0; round < ROUNDS; round++) {
      long before = threads.getThreadAllocatedBytes(thread);
      for (int i = 0; i < OPERATIONS; i++) {
        operation.run(i);
      }
      least = Math.min(least, threads.getThreadAllocatedBytes(thread) - before);
    }
    return least / OPERATIONS;
  }

  private static byte[] line(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static Bytes put(int key) {
    Bytes name = Bytes.utf8("key" + key % KEYS);
    return StoreCodec.encode(new StoreCommand.Put(Origin.NONE, name, Bytes.utf8(VALUE)));
  }

  @Test
  void parsingPutOf256BytesAllocatesUnder500Bytes() throws Exception {
    byte[] line = line("PUT key123456 " + VALUE);
    assertThat(bytesEach(i -> parser.parse(line, 0, line.length)))
        .as("448 were measured")
        .isBetween(256L, 495L);
  }

  @Test
  void parsingGetAllocatesAtMost170Bytes() throws Exception {
    byte[] line = line("GET key123456");
    assertThat(bytesEach(i -> parser.parse(line, 0, line.length)))
        .as("152 were measured")
        .isBetween(16L, 170L);
  }

  @Test
  void encodingPutOf256BytesAllocatesAtMost820Bytes() throws Exception {
    Bytes key = Bytes.utf8("key123456");
    Bytes value = Bytes.utf8(VALUE);
    StoreCommand put = new StoreCommand.Put(new Origin(1, 2, 3, 2, false, 0), key, value);
    assertThat(bytesEach(i -> StoreCodec.encode(put)))
        .as("744 were measured")
        .isBetween(256L, 820L);
  }

  @Test
  void encodingAnEntryIntoABufferAllocatesNothing() throws Exception {
    Entry entry = new Entry(7, 1, new Payload.Command(put(1)));
    ByteWriter out = new ByteWriter(1024);
    Operation write =
        i -> {
          out.clear();
          EntryCodec.writeEntry(out, entry);
        };
    assertThat(bytesEach(write)).isZero();
  }

  @Test
  void overwritingKeyWith256BytesAllocatesAtMost580Bytes() throws Exception {
    DStore store = new DStore();
    for (int i = 0; i < CHANGES; i++) {
      store.apply(i + 1, put(i % KEYS));
    }
    Bytes[] commands = new Bytes[KEYS];
    for (int i = 0; i < KEYS; i++) {
      commands[i] = put(i);
    }
    assertThat(bytesEach(i -> store.apply(store.appliedIndex() + 1, commands[i % KEYS])))
        .as("472 were measured; 56 more where the compiler does not take the digest's hash apart")
        .isBetween(256L, 580L);
  }

  @Test
  void renderingGetReplyOf256BytesAllocatesAtMost335Bytes() throws Exception {
    DStore store = new DStore();
    store.apply(1, put(5));
    Item item = store.get(Bytes.utf8("key5"));
    assertThat(item).isNotNull();
    byte[] line = line("GET key5");
    var parsed = (ParsedLine.Parsed) parser.parse(line, 0, line.length);
    Response value =
        new Response.Value(item.value(), item.revision(), item.createdRevision(), item.version());
    assertThat(bytesEach(i -> ReplyRenderer.render(parsed.form(), value)))
        .as("304 were measured")
        .isBetween(256L, 335L);
  }
}
