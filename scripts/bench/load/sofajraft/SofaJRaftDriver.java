import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.RouteTable;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.option.CliOptions;
import com.alipay.sofa.jraft.option.RpcOptions;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.impl.cli.CliClientServiceImpl;
import com.alipay.sofa.jraft.util.Endpoint;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The client that SOFAJRaft brings, with one connection to the leader. */
final class SofaJRaftDriver implements Driver {
  private static final int TIMEOUT_MS = 60_000;

  private final RpcClient client = RpcFactoryHelper.rpcFactory().createRpcClient();
  private final CliClientServiceImpl members = new CliClientServiceImpl();
  private final Executor search = Executors.newSingleThreadExecutor();
  private Ended ended;
  private volatile Endpoint leader;

  @Override
  public void open(String address, String authority, Operation operation, Ended ended)
      throws Exception {
    this.ended = ended;
    RouteTable.getInstance()
        .updateConfiguration(SofaJRaftNode.GROUP, JRaftUtils.getConfiguration(address));
    members.init(new CliOptions());
    client.init(new RpcOptions());
    leader = findLeader();
  }

  @Override
  public void close() throws Exception {
    client.shutdown();
    members.shutdown();
  }

  private Endpoint findLeader() throws Exception {
    RouteTable routes = RouteTable.getInstance();
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS);
    Status found = routes.refreshLeader(members, SofaJRaftNode.GROUP, TIMEOUT_MS);
    while (!found.isOk()) {
      if (System.nanoTime() > end) {
        throw new TimeoutException("SOFAJRaft has no leader: " + found);
      }
      Thread.sleep(100);
      found = routes.refreshLeader(members, SofaJRaftNode.GROUP, TIMEOUT_MS);
    }
    return routes.selectLeader(SofaJRaftNode.GROUP).getEndpoint();
  }

  @Override
  public void start(int slot, Operation operation, byte[] key, byte[] value) throws Exception {
    byte[] request =
        switch (operation) {
          case PUT ->
              ByteBuffer.allocate(1 + key.length + value.length)
                  .put(SofaJRaftNode.PUT)
                  .put(key)
                  .put(value)
                  .array();
          case GET -> read(SofaJRaftNode.GET, key);
          case LOCAL -> read(SofaJRaftNode.LOCAL, key);
          default -> throw new IllegalArgumentException("the store has no " + operation);
        };
    Endpoint asked = leader;
    client.invokeAsync(
        asked, request, (answer, error) -> end(slot, asked, answer, error), TIMEOUT_MS);
  }

  private static byte[] read(byte letter, byte[] key) {
    return ByteBuffer.allocate(1 + key.length).put(letter).put(key).array();
  }

  private void end(int slot, Endpoint asked, Object answer, Throwable error) {
    if (answer instanceof byte[] value) {
      ended.ended(slot, value.length);
    } else {
      search.execute(() -> failed(slot, asked, "" + (error == null ? answer : error)));
    }
  }

  /** Only the leader takes requests, and it may be another one by now. */
  private void failed(int slot, Endpoint asked, String why) {
    try {
      if (asked.equals(leader)) {
        leader = findLeader();
      }
      ended.failed(slot, why);
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
  }
}
