package org.rale.pg.backup;

import java.io.IOException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;

/**
 * Lets the agent's threads change the backups one after the other. pgBackRest would refuse the
 * second, and check advises a backup just while the agent makes up for one. A thread that holds it
 * may acquire it again.
 */
final class BackupLock {
  private static final ReentrantLock LOCK = new ReentrantLock();

  private BackupLock() {}

  /**
   * @throws OperationException if the work is cancelled while it waits
   */
  static void acquire(Repository repository, Consumer<String> progress)
      throws IOException, OperationException {
    if (!LOCK.tryLock()) {
      progress.accept("waiting for the agent's own backup");
      while (!Processes.await(1000, 200, LOCK::tryLock)) {
        repository.requireNotCancelled();
      }
    }
  }

  static void release() {
    LOCK.unlock();
  }
}
