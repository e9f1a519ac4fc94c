import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * SOFAJRaft is a library: this is the least that makes a store of it. A map that the log changes,
 * and reads by read index.
 *
 * <p>A request is bytes: one of the letters below, the key, and what is put. So is the answer: the
 * value. An answer that is text tells what went wrong.
 */
final class SofaJRaftNode extends StateMachineAdapter implements RpcProcessor<byte[]> {
  static final String GROUP = "bench";
  static final byte PUT = 'p';
  static final byte GET = 'g';
  static final byte LOCAL = 'l';

  private static final int KEY_BYTES = "bench/000000000".length();
  private static final byte[] NOTHING = new byte[0];

  private final Map<String, byte[]> table = new ConcurrentHashMap<>();
  private Node node;

  /**
   * @param args the directory, the node's own address, and those of all with commas
   */
  public static void main(String[] args) {
    SofaJRaftNode table = new SofaJRaftNode();
    NodeOptions options = new NodeOptions();
    options.setFsm(table);
    options.setInitialConf(JRaftUtils.getConfiguration(args[2]));
    options.setLogUri(Path.of(args[0], "entries").toString());
    options.setRaftMetaUri(Path.of(args[0], "meta").toString());
    PeerId self = JRaftUtils.getPeerId(args[1]);
    // The one that it would make itself listens on all addresses of the machine.
    RpcServer server =
        new BoltRpcServer(
            new com.alipay.remoting.rpc.RpcServer(self.getIp(), self.getPort(), true));
    RaftRpcServerFactory.addRaftRequestProcessors(server);
    server.registerProcessor(table);
    RaftGroupService service = new RaftGroupService(GROUP, self, options, server);
    table.node = service.start();
  }

  @Override
  public String interest() {
    return byte[].class.getName();
  }

  @Override
  public void handleRequest(RpcContext client, byte[] request) {
    switch (request[0]) {
      case PUT ->
          node.apply(new Task(ByteBuffer.wrap(request), status -> answer(client, status, NOTHING)));
      case GET ->
          node.readIndex(
              NOTHING,
              new ReadIndexClosure() {
                @Override
                public void run(Status status, long index, byte[] context) {
                  answer(client, status, read(request));
                }
              });
      case LOCAL -> answer(client, Status.OK(), read(request));
      default -> throw new IllegalArgumentException("no request begins with " + request[0]);
    }
  }

  private static void answer(RpcContext client, Status status, byte[] value) {
    client.sendResponse(status.isOk() ? value : status.toString());
  }

  private byte[] read(byte[] request) {
    return table.getOrDefault(key(request), NOTHING);
  }

  private static String key(byte[] request) {
    return new String(request, 1, KEY_BYTES, StandardCharsets.US_ASCII);
  }

  @Override
  public void onApply(Iterator changes) {
    for (; changes.hasNext(); changes.next()) {
      byte[] change = new byte[changes.getData().remaining()];
      changes.getData().get(change);
      byte[] value = new byte[change.length - 1 - KEY_BYTES];
      System.arraycopy(change, 1 + KEY_BYTES, value, 0, value.length);
      table.put(key(change), value);
      if (changes.done() != null) {
        changes.done().run(Status.OK());
      }
    }
  }
}
