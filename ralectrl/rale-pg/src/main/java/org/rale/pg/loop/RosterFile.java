package org.rale.pg.loop;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.rale.agentkeys.Roster;
import org.rale.pg.config.Sharing;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.slf4j.Logger;

/**
 * Keeps the {@link Roster} in {@code DATA.servers}, beside the data directory. A thread of its own
 * writes it, because the disk may hang.
 */
final class RosterFile {
  private static final long RETRY_MS = 2000;

  private final Path file;
  private final Logger log;
  private final BlockingQueue<String> unwritten = new LinkedBlockingQueue<>();
  private Roster roster = Roster.NONE;
  private String text = "";

  RosterFile(Path dataDirectory, Logger log) {
    this.file = Sibling.SERVERS.of(dataDirectory);
    this.log = log;
    StoreThreads.repeat("roster", () -> writeUntilDone(unwritten.take()));
  }

  Roster read() {
    text = Disk.read(file);
    roster = Roster.parse(text);
    return roster;
  }

  /** Returns at once. */
  void write(Roster next, Sharing sharing) {
    roster = next;
    rewrite(sharing);
  }

  /** Records which of the roster's shared settings are in force. It returns at once. */
  void rewrite(Sharing sharing) {
    String next = sharing.record(roster);
    if (!roster.system().isEmpty() && !next.equals(text)) {
      text = next;
      unwritten.clear();
      unwritten.add(next);
    }
  }

  private void writeUntilDone(String first) throws InterruptedException {
    String wanted = first;
    for (boolean logged = false; ; logged = true) {
      try {
        Disk.replace(file, wanted);
        return;
      } catch (IOException e) {
        if (!logged) {
          log.warn(
              "could not record the cluster's servers yet: " + OperationException.of(e).text());
        }
      }
      String newer = unwritten.poll(RETRY_MS, TimeUnit.MILLISECONDS);
      wanted = newer == null ? wanted : newer;
    }
  }
}
