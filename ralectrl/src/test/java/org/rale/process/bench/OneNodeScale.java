package org.rale.process.bench;

import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.process.Client;
import org.rale.process.Daemon;

/** Measures one node: its starts, file and memory. */
final class OneNodeScale {
  private static final int PROBE_MS = 5;
  private static final int LONG_RUN = 5;
  private static final int CHUNK = 50_000;

  /** The space that cluster.db and its replacement may take beyond twice the live data. */
  private static final long DISK_CONSTANT = 384L << 20;

  private final Scale scale;

  OneNodeScale(Scale scale) {
    this.scale = scale;
  }

  void run() throws Exception {
    withHttpPort();
    try (Daemon node = new Daemon(scale.home.resolve("one"), 1).asShipped()) {
      node.start();
      node.ask("ADD " + node.words(), Scale.TIMEOUT);
      Scale.say("one node, empty: resident memory", "%d MB", node.residentMb());
      scale.fill("one node: filled in", node);
      Scale.say("one node, filled: resident memory", "%d MB", node.residentMb());
      file(node);
      for (int round = 1; round <= 2; round++) {
        restart(node);
        if (round == 1) {
          // The second start finds a file with a snapshot and a log behind it.
          overwrite(node);
          file(node);
        }
      }
      for (int seconds = 30; seconds <= 90; seconds += 30) {
        Thread.sleep(30_000);
        Scale.say(
            "one node, " + seconds + " s after its start", "%d MB resident", node.residentMb());
        scale.goal("MB resident " + seconds + " s after a start", (double) node.residentMb(), 700);
      }
      longRun(node);
      damaged(node);
    }
  }

  /** The memory that {@code http_port} costs, before and after the first scrape. */
  private void withHttpPort() throws IOException {
    try (Daemon node = new Daemon(scale.home.resolve("http"), 1).http().asShipped()) {
      node.start();
      node.ask("ADD " + node.words(), Scale.TIMEOUT);
      Scale.say("one node, empty, with http_port: resident memory", "%d MB", node.residentMb());
      URI metrics = URI.create("http://" + node.httpAddress() + "/metrics");
      try (InputStream text = metrics.toURL().openStream()) {
        text.readAllBytes();
      }
      Scale.say("one node, empty, after a scrape: resident memory", "%d MB", node.residentMb());
      scale.goal("MB resident of an empty node with http_port", (double) node.residentMb(), 100);
    }
  }

  private void overwrite(Daemon node) throws IOException {
    long start = System.nanoTime();
    try (Client client = node.connect(Scale.TIMEOUT)) {
      new BulkWriter(scale.valueBytes).put(client, 0, scale.keys);
      new BulkWriter(scale.valueBytes).put(client, 0, scale.keys / 2);
    }
    Scale.say("one node: half as many again written over in", "%.1f s", Scale.since(start));
    Scale.say("one node, written over: resident memory", "%d MB", node.residentMb());
  }

  /** How large the file gets while the whole table is written over again and again. */
  private void longRun(Daemon node) throws IOException {
    long largest = 0;
    long largestOfBoth = 0;
    try (Client client = node.connect(Scale.TIMEOUT)) {
      for (int written = 0; written < LONG_RUN * scale.keys; written += CHUNK) {
        int from = written % scale.keys;
        new BulkWriter(scale.valueBytes).put(client, from, Math.min(from + CHUNK, scale.keys));
        long file = Files.size(node.clusterDb());
        Path next = node.clusterDb().resolveSibling("cluster.db.new");
        largest = Math.max(largest, file);
        largestOfBoth = Math.max(largestOfBoth, file + (Files.exists(next) ? size(next) : 0));
      }
    }
    long live = Long.parseLong(node.status(Scale.TIMEOUT).get("live_bytes"));
    scale.goal("bytes of cluster.db and .new", (double) largestOfBoth, 2.0 * live + DISK_CONSTANT);
    Scale.say(
        "written over " + LONG_RUN + " times: largest cluster.db, with .new",
        "%.2f, %.2f of the live data",
        (double) largest / live,
        (double) largestOfBoth / live);
  }

  /** The file may be renamed between the two calls. */
  private static long size(Path file) {
    try {
      return Files.size(file);
    } catch (IOException e) {
      return 0;
    }
  }

  /** Flips a bit in the middle of the file. The node must refuse the file and name the position. */
  private void damaged(Daemon node) throws Exception {
    node.kill9();
    long place;
    try (RandomAccessFile file = new RandomAccessFile(node.clusterDb().toFile(), "rw")) {
      place = file.length() / 2;
      file.seek(place);
      int before = file.read();
      file.seek(place);
      file.write(before ^ 1);
    }
    long start = System.nanoTime();
    node.launch();
    int code = node.exitCode();
    if (code == 0 || !node.log().contains("at byte ")) {
      throw new AssertionError("exit code " + code + " with a flipped bit\n" + node.log());
    }
    Scale.say(
        "a bit flipped at byte " + place + ": refused after",
        "%.2f s, exit code %d",
        Scale.since(start),
        code);
  }

  private void file(Daemon node) throws IOException {
    long live = Long.parseLong(node.status(Scale.TIMEOUT).get("live_bytes"));
    long file = Files.size(node.clusterDb());
    Scale.say(
        "cluster.db, and its ratio to the live data",
        "%d MB, %.2f of %d MB",
        file / 1_000_000,
        (double) file / live,
        live / 1_000_000);
  }

  /** Times the parts of a start in this process: reading alone, and all steps before the table. */
  private static void parts(Daemon node) throws IOException, ClusterDbException {
    long start = System.nanoTime();
    try (FileChannel file = FileChannel.open(node.clusterDb())) {
      ByteBuffer scratch = ByteBuffer.allocateDirect(1 << 20);
      while (file.read(scratch.clear()) >= 0) {
        // Only the time to read the file matters.
      }
    }
    double reading = Scale.since(start);
    start = System.nanoTime();
    try (ClusterDbFile file = ClusterDbFile.open(node.clusterDb())) {
      file.records(record -> {});
    }
    Scale.say(
        "its file read; with checksums, entries decoded",
        "%.2f s, %.2f s",
        reading,
        Scale.since(start));
  }

  private void restart(Daemon node) throws Exception {
    node.kill9();
    parts(node);
    long start = System.nanoTime();
    node.launch();
    serves(node, start);
    double seconds = Scale.since(start);
    Scale.say(
        "one node: serves after kill -9 and start after",
        "%.2f s, %d MB resident",
        seconds,
        node.residentMb());
    scale.goal("seconds until one node serves", seconds, 3);
    node.awaitReady();
  }

  /** Until a linearizable read of the last key is answered. */
  private void serves(Daemon node, long start) throws Exception {
    while (Scale.since(start) < Scale.TIMEOUT.toSeconds()) {
      try {
        if (node.ask("GET " + BulkWriter.key(scale.keys - 1), Scale.TIMEOUT).startsWith("OK: ")) {
          return;
        }
      } catch (IOException e) {
        // The node does not listen yet.
      }
      Thread.sleep(PROBE_MS);
    }
    throw new AssertionError("not ready in " + Scale.TIMEOUT + "\n" + node.log());
  }
}
