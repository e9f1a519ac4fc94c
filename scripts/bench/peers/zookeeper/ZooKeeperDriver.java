import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.AsyncCallback.DataCallback;
import org.apache.zookeeper.AsyncCallback.StatCallback;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.rale.process.load.Driver;
import org.rale.process.load.Operation;

/** ZooKeeper's own client, and a session with the leader. */
public final class ZooKeeperDriver implements Driver {
  private static final int SESSION_MS = 30_000;

  private final Listener listener;
  private final ZooKeeper session;

  private final StatCallback written = (code, path, slot, stat) -> end(code, (int) slot, 0);
  private final DataCallback read =
      (code, path, slot, value, stat) -> end(code, (int) slot, value == null ? 0 : value.length);

  public ZooKeeperDriver(String address, Listener listener) throws Exception {
    this.listener = listener;
    CountDownLatch connected = new CountDownLatch(1);
    session =
        new ZooKeeper(
            address,
            SESSION_MS,
            event -> {
              if (event.getState() == KeeperState.SyncConnected) {
                connected.countDown();
              }
            });
    connected.await();
    try {
      session.create("/bench", new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    } catch (KeeperException.NodeExistsException e) {
      // An earlier connection has created it.
    }
  }

  @Override
  public void close() throws IOException {
    try {
      session.close();
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  @Override
  public void create(int slot, byte[] key, byte[] value) {
    session.create(
        path(key),
        value,
        Ids.OPEN_ACL_UNSAFE,
        CreateMode.PERSISTENT,
        // An attempt that seemed to fail may have created it.
        (code, path, context, name) ->
            end(code == Code.NODEEXISTS.intValue() ? Code.OK.intValue() : code, slot, 0),
        null);
  }

  @Override
  public void start(int slot, Operation operation, byte[] key, byte[] value) {
    switch (operation) {
      case PUT -> session.setData(path(key), value, -1, written, slot);
      case GET -> {
        // A read is linearizable only after a sync.
        session.sync(path(key), null, null);
        session.getData(path(key), false, read, slot);
      }
      case LOCAL -> session.getData(path(key), false, read, slot);
      default -> throw new IllegalArgumentException("ZooKeeper has no " + operation);
    }
  }

  private static String path(byte[] key) {
    return "/" + new String(key, StandardCharsets.US_ASCII);
  }

  private void end(int code, int slot, int valueBytes) {
    if (code == Code.OK.intValue()) {
      listener.succeeded(slot, valueBytes);
    } else {
      listener.failed(slot, Code.get(code).toString());
    }
  }
}
