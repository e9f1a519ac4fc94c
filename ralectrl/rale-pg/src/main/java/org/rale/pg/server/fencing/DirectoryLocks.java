package org.rale.pg.server.fencing;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Text;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.rules.model.Action;

/** Keeps other agents away from the data directory and the state directory. */
public final class DirectoryLocks {
  public static final long SELF = ProcessHandle.current().pid();

  private static final long WAIT_MS = 5000;
  private static final String SYNC_OBEYED = "sync-obeyed";

  private final Host host;

  /** Closing any other descriptor of these files in this process would release the locks. */
  private final List<FileChannel> held = new ArrayList<>();

  private long predecessor;

  public DirectoryLocks(Host host) {
    this.host = host;
  }

  /** Takes both locks, and returns the instance: see {@link AgentReport#instance}. */
  public String acquire() throws IOException, OperationException {
    sign(lock(host.data().beside(Sibling.LOCK), "data_directory"), SELF);
    predecessor = owner(lock(host.state("lock"), "state_directory"));
    return instance();
  }

  /**
   * Tells the guard which process looks after it from now on: this agent, or its caretaker.
   *
   * @param syncObeyed the last {@link Action.RememberSync}
   */
  public void appoint(long pid, boolean syncObeyed) {
    writeSyncNote(pid, syncObeyed);
    sign(held.getLast(), pid);
  }

  /**
   * Returns the previous agent's last {@link Action.RememberSync}. The note names its author,
   * because an earlier release may have run since and emptied the setting.
   */
  public boolean wasSyncObeyed() {
    return predecessor > 0 && Disk.readNumber(host.state(SYNC_OBEYED)) == predecessor;
  }

  /** See {@link Action.RememberSync}. */
  public void rememberSync(boolean obeyed) {
    writeSyncNote(SELF, obeyed);
  }

  private void writeSyncNote(long author, boolean obeyed) {
    try {
      Disk.overwrite(host.state(SYNC_OBEYED), (obeyed ? author : 0) + "\n");
    } catch (IOException e) {
      // A missing note costs the next agent two checkpoints, but a wrong one could lose commits.
      if (!obeyed
          && !host.state(SYNC_OBEYED).toFile().delete()
          && Disk.exists(host.state(SYNC_OBEYED))) {
        throw new UncheckedIOException(e);
      }
    }
  }

  public void release() {
    for (FileChannel channel : held) {
      try {
        channel.close();
      } catch (IOException e) {
        // The lock ends with the process.
      }
    }
  }

  private FileChannel lock(Path file, String setting) throws IOException, OperationException {
    FileChannel channel =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            LinkOption.NOFOLLOW_LINKS);
    held.add(channel);
    try {
      // The previous agent may be about to end, or be waiting for its caretaker.
      long waitMs =
          CaretakerProcess.find(host.settings()) == 0 ? WAIT_MS : CaretakerProcess.LIMIT_MS;
      if (!Processes.await(waitMs, 50, () -> tryLock(channel))) {
        long owner = owner(channel);
        throw new OperationException(
            "another rale-pg, %s, runs with this %s"
                .formatted(owner > 0 ? "process " + owner : "on another machine", setting),
            "stop it, or give this one a %s of its own in %s"
                .formatted(setting, host.settings().file()));
      }
    } catch (UncheckedIOException e) {
      throw new IOException("could not lock " + file + ": " + e.getMessage(), e);
    }
    return channel;
  }

  private static void sign(FileChannel channel, long pid) {
    try {
      Disk.overwrite(channel, pid + "\n");
    } catch (IOException e) {
      // The disk may be full. The lock holds without the ID, which only serves a message.
    }
  }

  private static boolean tryLock(FileChannel channel) {
    try {
      return channel.tryLock() != null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long owner(FileChannel channel) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(32);
    channel.read(bytes, 0);
    return Text.number(StandardCharsets.US_ASCII.decode(bytes.flip()).toString().strip());
  }

  /**
   * The name stays the same for this lock file during this boot, because the lock proves that its
   * earlier users are dead. A copy of the directory gets another name.
   */
  private String instance() throws IOException {
    Path lock = host.state("lock");
    String identity =
        Disk.read(Path.of("/proc/sys/kernel/random/boot_id")).strip()
            + (" " + Files.getAttribute(lock, "unix:dev"))
            + (":" + Files.getAttribute(lock, "unix:ino"));
    String[] known = Disk.read(host.state("instance")).strip().split(" ", 2);
    if (known.length == 2 && known[1].equals(identity) && known[0].matches("[0-9a-f]+")) {
      return known[0];
    }
    try (InputStream random = Files.newInputStream(Path.of("/dev/urandom"))) {
      String instance = HexFormat.of().formatHex(random.readNBytes(8));
      Disk.overwrite(host.state("instance"), instance + " " + identity + "\n");
      return instance;
    }
  }
}
