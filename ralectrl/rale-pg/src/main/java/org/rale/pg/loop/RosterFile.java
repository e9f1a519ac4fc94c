package org.rale.pg.loop;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.rale.agentkeys.Roster;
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
  private final BlockingQueue<Roster> unwritten = new LinkedBlockingQueue<>();

  RosterFile(Path dataDirectory, Logger log) {
    this.file = Sibling.SERVERS.of(dataDirectory);
    this.log = log;
    StoreThreads.repeat("roster", () -> writeUntilDone(unwritten.take()));
  }

  Roster read() {
    return Roster.parse(Disk.read(file));
  }

  /** Returns at once. */
  void write(Roster roster) {
    unwritten.clear();
    unwritten.add(roster);
  }

  private void writeUntilDone(Roster first) throws InterruptedException {
    Roster roster = first;
    for (boolean logged = false; ; logged = true) {
      try {
        Disk.replace(file, roster.encode());
        return;
      } catch (IOException e) {
        if (!logged) {
          log.warn(
              "could not record the cluster's servers yet: " + OperationException.of(e).text());
        }
      }
      Roster newer = unwritten.poll(RETRY_MS, TimeUnit.MILLISECONDS);
      roster = newer == null ? roster : newer;
    }
  }
}
