package org.rale;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.rale.clusterdb.InterceptedStorage;
import org.rale.clusterdb.Storage;

/** A disk that can be made to hang in its next sync, of a file or of the directory. */
final class HangingStorage extends InterceptedStorage {
  final AtomicBoolean hangs = new AtomicBoolean();

  /** Opens when a thread hangs. */
  final CountDownLatch hanging = new CountDownLatch(1);

  final CountDownLatch goOn = new CountDownLatch(1);

  HangingStorage(Storage files) {
    super(files);
  }

  @Override
  protected void beforeSync() {
    if (hangs.get()) {
      hanging.countDown();
      try {
        goOn.await();
      } catch (InterruptedException e) {
        throw new AssertionError("the disk thread was interrupted (S-18)", e);
      }
    }
  }
}
