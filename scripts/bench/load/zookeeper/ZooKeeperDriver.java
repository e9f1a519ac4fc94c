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

/** ZooKeeper's own client, and a session with the leader. */
final class ZooKeeperDriver implements Driver {
  private static final int SESSION_MS = 30_000;

  private Ended ended;
  private ZooKeeper session;

  private final StatCallback written = (code, path, slot, stat) -> end(code, (int) slot, 0);
  private final DataCallback read =
      (code, path, slot, value, stat) -> end(code, (int) slot, value == null ? 0 : value.length);

  @Override
  public void open(String address, String authority, Operation operation, Ended ended)
      throws Exception {
    this.ended = ended;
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
      // By the run that filled the keys.
    }
  }

  @Override
  public void close() throws Exception {
    session.close();
  }

  @Override
  public void fill(int slot, byte[] key, byte[] value) {
    session.create(
        path(key),
        value,
        Ids.OPEN_ACL_UNSAFE,
        CreateMode.PERSISTENT,
        // It exists if an attempt was made that seemed to fail.
        (code, path, context, name) ->
            end(code == Code.NODEEXISTS.intValue() ? Code.OK.intValue() : code, slot, 0),
        null);
  }

  @Override
  public void start(int slot, Operation operation, byte[] key, byte[] value) {
    switch (operation) {
      case PUT -> session.setData(path(key), value, -1, written, slot);
      case GET -> {
        // A read alone is answered from what the node knows. It waits for the sync before it.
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
      ended.ended(slot, valueBytes);
    } else {
      ended.failed(slot, Code.get(code).toString());
    }
  }
}
