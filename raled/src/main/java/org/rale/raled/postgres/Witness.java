package org.rale.raled.postgres;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.StoredValue;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.raft.Member;
import org.rale.raled.io.EventLoops;
import org.rale.raled.io.GuardedLoop;
import org.rale.raled.io.HostResolver;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.postgres.PortProbe.Result;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Serves {@link Request.Probe}. Clients write the keys that name the servers, so an address is
 * tried only if it is also that of another member or of the caller. All state belongs to the client
 * loop.
 *
 * <p>For each of the first 20 keys under {@code pg/NAME/server/}, the node makes up to eight
 * attempts within 0.3 s to connect to the server's port, and sends no data. It tries only the
 * addresses of other members and of the caller, and never its own machine; other servers are {@code
 * skipped}. A node serves 20 requests a second for a cluster, and 100 in all.
 */
public final class Witness implements AutoCloseable {
  static final int MAX_PER_CLUSTER = 20;
  private static final int MAX_PER_PERIOD = 100;
  private static final long PERIOD_NANOS = 1_000_000_000;

  /** Limits the servers of one request, and those that all requests are trying at a time. */
  private static final int MAX_SERVERS = 20;

  private static final int MAX_VALUE_BYTES = 1 << 10;
  private static final int LOOKUP_MS = 150;

  private final int nodeId;
  private final RequestHandler node;
  private final EventLoops loops;
  private final GuardedLoop loop;
  private final HostResolver resolver;
  private final LongSupplier nanoClock;

  /** The cluster of each request that was admitted in this period. */
  private final List<String> admitted = new ArrayList<>();

  private long periodBegan;
  private int probing;

  public Witness(int nodeId, RequestHandler node, EventLoops loops, LongSupplier nanoClock) {
    this.nodeId = nodeId;
    this.node = node;
    this.loops = loops;
    this.loop = new GuardedLoop(loops.clientLoop());
    this.resolver = new HostResolver(loop);
    this.nanoClock = nanoClock;
    this.periodBegan = nanoClock.getAsLong();
  }

  /**
   * Starts a request whose rights have been checked. Any thread may call this.
   *
   * @param timeoutMs for reading this node's keys; the rest takes less than half a second
   */
  public void submit(
      Request.Probe request, List<Member> members, int timeoutMs, Consumer<Response> reply) {
    loop.execute(() -> {
      if (admit(request.cluster())) {
        new Round(request, members, reply).read(timeoutMs);
      } else {
        reply.accept(
            Response.Failed.of(
                ErrorCode.OVERLOADED, "too many PROBE requests", "try again in a second"));
      }
    });
  }

  private boolean admit(String cluster) {
    long now = nanoClock.getAsLong();
    if (now - periodBegan >= PERIOD_NANOS) {
      periodBegan = now;
      admitted.clear();
    }
    return admitted.size() < MAX_PER_PERIOD
        && Collections.frequency(admitted, cluster) < MAX_PER_CLUSTER
        && admitted.add(cluster);
  }

  private static boolean mayBeLocal(InetAddress address) {
    try {
      return address.isAnyLocalAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException _) {
      return true;
    }
  }

  @Override
  public void close() {
    resolver.close();
  }

  /** One request: reads the keys, resolves the hosts, and tries the ports. */
  private final class Round {
    private final Request.Probe request;
    private final List<Member> members;
    private final Consumer<Response> reply;
    private final Map<String, Address> servers = new HashMap<>();
    private final Map<String, List<InetAddress>> resolved = new HashMap<>();
    private final Map<String, Result> results = new TreeMap<>();
    private boolean connecting;

    Round(Request.Probe request, List<Member> members, Consumer<Response> reply) {
      this.request = request;
      this.members = members;
      this.reply = reply;
    }

    void read(int timeoutMs) {
      Bytes directory = Bytes.utf8(request.prefix() + ClusterState.SERVER);
      Step step = new Step.Read(KeyRange.startingWith(directory), MAX_SERVERS, 0);
      node.submit(
          new Request.Read(new Step.Branch(List.of(step)), /* local= */ true),
          timeoutMs,
          response -> {
            if (response instanceof Response.NestedTxn done) {
              loop.execute(() -> parse((StepResult.Found) done.result().results().getFirst()));
            } else {
              reply.accept(response);
            }
          });
    }

    private void parse(StepResult.Found keys) {
      Map<String, StoredValue> entries = new HashMap<>();
      for (StepResult.KeyItem each : keys.items()) {
        Bytes value = each.item().value();
        if (value.length() <= MAX_VALUE_BYTES) {
          String path = each.key().toText().substring(request.prefix().length());
          entries.put(path, StoredValue.read(path, each.item().revision(), value.toText()));
        }
      }
      for (KnownServer server : new ClusterState(entries, null).servers()) {
        if (server.address() != null) {
          servers.put(server.name(), server.address());
        }
      }
      if (servers.isEmpty()) {
        replyIfComplete();
      } else {
        resolve();
      }
    }

    private void resolve() {
      Set<String> hosts = new HashSet<>();
      members.forEach(member -> hosts.add(member.host()));
      servers.values().forEach(server -> hosts.add(server.host()));
      loop.schedule(this::connect, LOOKUP_MS);
      for (String host : hosts) {
        resolver.resolve(
            host,
            answer -> {
              resolved.put(
                  host,
                  switch (answer) {
                    case HostResolver.Answer.Found found -> found.addresses();
                    case HostResolver.Answer.Unknown _ -> List.of();
                  });
              if (resolved.size() == hosts.size()) {
                connect();
              }
            });
      }
    }

    private void connect() {
      if (!connecting) {
        connecting = true;
        Set<InetAddress> allowed = allowed();
        servers.forEach((name, server) -> probe(name, server, allowed));
      }
    }

    private Set<InetAddress> allowed() {
      Set<InetAddress> allowed = new HashSet<>();
      Set<InetAddress> own = new HashSet<>();
      for (Member member : members) {
        (member.id() == nodeId ? own : allowed).addAll(addresses(member.host()));
      }
      InetAddress caller = NetUtil.createInetAddressFromIpAddressString(request.caller());
      if (caller != null && !caller.isLoopbackAddress()) {
        allowed.add(caller);
      }
      allowed.removeAll(own);
      return allowed;
    }

    private List<InetAddress> addresses(String host) {
      return resolved.getOrDefault(host, List.of());
    }

    private void probe(String name, Address server, Set<InetAddress> allowed) {
      List<InetSocketAddress> targets = new ArrayList<>();
      for (InetAddress address : addresses(server.host())) {
        if (allowed.contains(address) && !mayBeLocal(address)) {
          targets.add(new InetSocketAddress(address, server.port()));
        }
      }
      probing++;
      if (targets.isEmpty() || probing > MAX_SERVERS) {
        probed(name, Result.SKIPPED);
      } else {
        new PortProbe(loops, targets, result -> probed(name, result)).attempt();
      }
    }

    private void probed(String name, Result result) {
      probing--;
      results.put(name, result);
      replyIfComplete();
    }

    private void replyIfComplete() {
      if (results.size() == servers.size()) {
        reply.accept(
            new Response.Probed(
                names(Result.REACHED), names(Result.UNREACHED), names(Result.SKIPPED)));
      }
    }

    private List<String> names(Result result) {
      return results.keySet().stream().filter(name -> results.get(name) == result).toList();
    }
  }
}
