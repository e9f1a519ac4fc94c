package org.rale.ralectrl.setup;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.request.Secret;
import org.rale.settings.AtomicFile;

/**
 * The file beside the configuration that records the progress of an unfinished INIT or JOIN. Its
 * lock keeps a second one from running at the same time.
 */
public final class SetupProgress implements Closeable {
  /** The last step that was begun. The file holds its name, and a line with {@link #machine}. */
  public enum Step {
    NONE,
    /** INIT is founding a cluster. */
    FOUND,
    /** JOIN may have claimed a token. */
    CLAIM,
    /** JOIN has written all files, and the node has yet to be added. */
    ENTER
  }

  private static final int MAX_BYTES = 128;

  private final Path file;
  private final FileChannel channel;
  private Step step = Step.NONE;
  private Secret machine = random();

  private SetupProgress(Path file, FileChannel channel) throws IOException {
    this.file = file;
    this.channel = channel;
    // Closing a second descriptor of the file would release the lock.
    ByteBuffer bytes = ByteBuffer.allocate(MAX_BYTES);
    channel.read(bytes);
    List<String> lines = StandardCharsets.US_ASCII.decode(bytes.flip()).toString().lines().toList();
    for (Step each : Step.values()) {
      if (lines.size() == 2 && lines.get(0).equals(each.name())) {
        step = each;
        machine = new Secret(lines.get(1));
      }
    }
  }

  public static SetupProgress lock(Path config) throws Failure, IOException {
    Path file = config.resolveSibling(config.getFileName() + ".pending");
    AtomicFile.createDirectories(file.resolveSibling(""));
    FileChannel channel =
        FileChannel.open(
            file,
            Set.of(
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                LinkOption.NOFOLLOW_LINKS),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    if (channel.tryLock() == null) {
      channel.close();
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.BAD_REQUEST,
          "another INIT or JOIN is setting up " + config,
          List.of(),
          "Wait until it has ended.");
    }
    return new SetupProgress(file, channel);
  }

  /** Returns 256 random bits, in hex. */
  private static Secret random() {
    byte[] bytes = new byte[32];
    new SecureRandom().nextBytes(bytes);
    return new Secret(HexFormat.of().formatHex(bytes));
  }

  public Step step() {
    return step;
  }

  /** The random text by which the cluster recognizes this machine when it repeats a JOIN. */
  public Secret machine() {
    return machine;
  }

  /** Records the step durably. */
  public void begin(Step next) throws IOException {
    ByteBuffer bytes = StandardCharsets.US_ASCII.encode(next + "\n" + machine.text() + "\n");
    channel.write(bytes, 0);
    channel.truncate(bytes.limit());
    channel.force(true);
    AtomicFile.syncDirectory(file.resolveSibling(""));
    step = next;
  }

  /** Notes that nothing is left to continue. */
  public void end() {
    step = Step.NONE;
  }

  @Override
  public void close() throws IOException {
    try (channel) {
      if (step == Step.NONE) {
        Files.deleteIfExists(file);
        AtomicFile.syncDirectory(file.resolveSibling(""));
      }
    }
  }
}
