package org.rale.pg.backup;

import java.io.IOException;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;

/**
 * Lets the agent's threads change the backups one after the other. pgBackRest would refuse the
 * second, and check advises a backup just while the agent makes up for one. A thread that holds it
 * may acquire it again.
 */
final class BackupLock {
  private BackupLock() {}

  /**
   * @throws OperationException if the work is cancelled while it waits
   */
  static void acquire(Repository repository, Consumer<String> progress)
      throws IOException, OperationException {
    Lock lock = repository.host().backupLock();
    if (!lock.tryLock()) {
      progress.accept("waiting for the agent's own backup");
      while (!Processes.await(1000, 200, lock::tryLock)) {
        repository.requireNotCancelled();
      }
    }
  }

  static void release(Repository repository) {
    repository.host().backupLock().unlock();
  }
}
