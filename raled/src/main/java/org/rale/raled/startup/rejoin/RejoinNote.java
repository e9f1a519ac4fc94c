package org.rale.raled.startup.rejoin;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.rale.clusterdb.Storage;
import org.rale.raled.io.Hint;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;

/**
 * Remembers the node's cluster and the addresses of its members while the node has no usable {@code
 * cluster.db}.
 *
 * <p>The file is in the data directory from before the old {@code cluster.db} is deleted until the
 * cluster has added the node again. So after a crash in between, the same command can continue.
 */
record RejoinNote(long clusterId, List<MemberAddress> servers) {
  static final String FILE = "cluster.rejoin";
  private static final String NEW_FILE = "cluster.rejoin.new";
  private static final int MAX_BYTES = 64 << 10;

  RejoinNote {
    servers = List.copyOf(servers);
  }

  static Optional<RejoinNote> read(Storage storage) throws IOException, StartException {
    if (!storage.exists(FILE)) {
      return Optional.empty();
    }
    try (Storage.StorageFile file = storage.open(FILE, false)) {
      ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.size(), MAX_BYTES));
      file.read(0, bytes);
      return Optional.of(parse(new String(bytes.array(), 0, bytes.position(), UTF_8)));
    } catch (IllegalArgumentException _) {
      throw new StartException(
          ExitCode.USAGE,
          "file \"%s\" is damaged.".formatted(storage.describe(FILE)),
          Hint.sentence("Delete it, and name the members with --server"));
    }
  }

  private static RejoinNote parse(String text) {
    String[] lines = text.split("\n");
    if (lines.length < 2) {
      throw new IllegalArgumentException("too short");
    }
    List<MemberAddress> servers = new ArrayList<>();
    for (int i = 1; i < lines.length; i++) {
      servers.addAll(MemberAddress.parse(lines[i]));
    }
    return new RejoinNote(HexFormat.fromHexDigitsToLong(lines[0]), servers);
  }

  void write(Storage storage) throws IOException {
    StringBuilder text = new StringBuilder(HexFormat.of().toHexDigits(clusterId)).append('\n');
    servers.forEach(server -> text.append(server).append('\n'));
    if (storage.exists(NEW_FILE)) {
      storage.delete(NEW_FILE);
    }
    try (Storage.StorageFile file = storage.open(NEW_FILE, true)) {
      file.write(0, ByteBuffer.wrap(text.toString().getBytes(UTF_8)));
      file.sync();
    }
    storage.rename(NEW_FILE, FILE);
    storage.syncDirectory();
  }
}
