package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Lock;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An ordinary etcd client for Java, over gRPC. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Order(1)
class JetcdIT {
  private static final int TTL_S = 6;
  private static final int LONG_TTL_S = 600;

  @TempDir Path home;

  private static <T> T get(CompletableFuture<T> answer) throws Exception {
    return answer.get(Until.PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }

  @Test
  @Tag("release")
  void jetcdListsMembersAndKeepsALeaseAliveAcrossALeaderCrash() throws Exception {
    try (Cluster cluster = Cluster.of(home)) {
      for (Daemon node : cluster.nodes) {
        node.http().shortTimeouts();
      }
      cluster.form();
      String[] urls =
          cluster.nodes.stream()
              .map(node -> "http://127.0.0.1:" + node.httpPort)
              .toArray(String[]::new);
      try (Client client = Client.builder().endpoints(urls).build()) {
        assertThat(get(client.getClusterClient().listMember()).getMembers()).hasSize(3);
        assertThat(get(client.getMaintenanceClient().statusMember(urls[0])).getLeader())
            .isEqualTo(cluster.leader().id);

        long lease = get(client.getLeaseClient().grant(TTL_S)).getID();
        Kept kept = new Kept();
        try (CloseableClient keeping = client.getLeaseClient().keepAlive(lease, kept)) {
          assertThat(keeping).isNotNull();
          Until.holds("it is kept alive", () -> kept.answers.get() > 1);
          cluster.leader().kill9();
          int before = kept.answers.get();
          Until.holds("it is kept alive again", () -> kept.answers.get() > before + TTL_S);
        }
        assertThat(kept.ended).isFalse();
        get(client.getLeaseClient().revoke(lease));
        assertThatThrownBy(() -> get(client.getLeaseClient().keepAliveOnce(lease)))
            .hasMessageContaining("etcdserver: requested lease not found");
      }
    }
  }

  @Test
  void keysTransactionsAWatchAndAKeyWithALeaseWorkAsInEtcd() throws Exception {
    try (Cluster cluster = oneNode();
        Client client = client(cluster.node(1))) {
      KV kv = client.getKVClient();
      BlockingQueue<String> seen = new LinkedBlockingQueue<>();
      WatchOption all = WatchOption.builder().isPrefix(true).withPrevKV(true).build();
      try (Watch.Watcher watcher =
          client.getWatchClient().watch(bytes("color/"), all, answer -> record(answer, seen))) {
        assertThat(watcher.isClosed()).isFalse();
        get(kv.put(bytes("color/sea"), bytes("blue")));
        // Writes from before the start of the watch need not be reported.
        Until.holds(
            "the watch has begun",
            () -> {
              get(kv.put(bytes("color/sky"), bytes("grey")));
              return !seen.isEmpty();
            });
        assertThat(value(kv, "color/sea")).isEqualTo("blue");

        Cmp isBlue = new Cmp(bytes("color/sea"), Cmp.Op.EQUAL, CmpTarget.value(bytes("blue")));
        Op green = Op.put(bytes("color/sea"), bytes("green"), PutOption.DEFAULT);
        assertThat(get(kv.txn().If(isBlue).Then(green).commit()).isSucceeded()).isTrue();
        assertThat(get(kv.txn().If(isBlue).Then(green).commit()).isSucceeded()).isFalse();
        assertThat(next(seen, "PUT color/sea")).isEqualTo("PUT color/sea green, was blue");

        long lease = get(client.getLeaseClient().grant(LONG_TTL_S)).getID();
        PutOption leased = PutOption.builder().withLeaseId(lease).build();
        get(kv.put(bytes("color/fire"), bytes("red"), leased));
        get(client.getLeaseClient().revoke(lease));
        assertThat(next(seen, "DELETE")).isEqualTo("DELETE color/fire , was red");
        assertThat(get(kv.get(bytes("color/fire"))).getKvs()).isEmpty();
      }
    }
  }

  @Test
  void S_28_watchFromBeforeARestoreEndsAsCompacted() throws Exception {
    String backup = home.resolve("backup").toString();
    try (Cluster cluster = oneNode()) {
      Daemon node = cluster.node(1);
      node.ask("PUT primary pg1");
      assertThat(Cli.to(node, "BACKUP", backup).exitCode()).isZero();
      long lost = Long.parseLong(node.ask("CAS lost 0 v").substring("OK: ".length()));
      node.kill9();
      node.launch("--restore", backup, "--replace").awaitReady();
      Until.holds("the restore", () -> node.ask("GET primary").equals("OK: pg1"));

      CompletableFuture<Throwable> end = new CompletableFuture<>();
      WatchOption resumed = WatchOption.builder().withRevision(lost + 1).build();
      try (Client client = client(node);
          Watch.Watcher watcher =
              client
                  .getWatchClient()
                  .watch(bytes("primary"), resumed, unused -> {}, end::complete)) {
        assertThat(watcher).isNotNull();
        assertThat(get(end)).isInstanceOf(CompactedException.class);
        assertThat(get(client.getKVClient().get(bytes("primary"))).getHeader().getRevision())
            .isGreaterThan(lost + 1_000_000);
      }
    }
  }

  @Test
  void lockAndElectionPassFromOneOwnerToTheNext() throws Exception {
    try (Cluster cluster = oneNode();
        Client client = client(cluster.node(1))) {
      long[] leases = new long[2];
      for (int each = 0; each < leases.length; each++) {
        leases[each] = get(client.getLeaseClient().grant(LONG_TTL_S)).getID();
      }
      Lock locks = client.getLockClient();
      ByteSequence held = get(locks.lock(bytes("job"), leases[0])).getKey();
      CompletableFuture<LockResponse> waiting = locks.lock(bytes("job"), leases[1]);
      awaitKeys(client, "job/", 2);
      assertThat(waiting).isNotDone();
      get(locks.unlock(held));
      get(locks.unlock(get(waiting).getKey()));

      Election election = client.getElectionClient();
      CampaignResponse first = get(election.campaign(bytes("boss"), leases[0], bytes("alice")));
      CompletableFuture<CampaignResponse> second =
          election.campaign(bytes("boss"), leases[1], bytes("bob"));
      awaitKeys(client, "boss/", 2);
      assertThat(second).isNotDone();
      assertThat(get(election.leader(bytes("boss"))).getKv().getValue()).hasToString("alice");
      get(election.resign(first.getLeader()));
      get(second);
      assertThat(get(election.leader(bytes("boss"))).getKv().getValue()).hasToString("bob");
    }
  }

  private Cluster oneNode() throws Exception {
    Cluster cluster = Cluster.of(home, List.of(Host.LOOPBACK));
    cluster.node(1).http();
    return cluster.form();
  }

  private static Client client(Daemon node) {
    return Client.builder().endpoints("http://" + node.httpAddress()).build();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  private static String value(KV kv, String key) throws Exception {
    return get(kv.get(bytes(key))).getKvs().get(0).getValue().toString();
  }

  /** Each contender for a lock or an election has a key. */
  private static void awaitKeys(Client client, String prefix, int count) {
    GetOption all = GetOption.builder().isPrefix(true).build();
    Until.holds(
        count + " keys under " + prefix,
        () -> get(client.getKVClient().get(bytes(prefix), all)).getCount() == count);
  }

  private static void record(WatchResponse answer, Queue<String> seen) {
    for (WatchEvent event : answer.getEvents()) {
      KeyValue row = event.getKeyValue();
      seen.add(
          event.getEventType()
              + " "
              + row.getKey()
              + " "
              + row.getValue()
              + ", was "
              + event.getPrevKV().getValue());
    }
  }

  /** Returns the next event with this prefix that changes an existing key. */
  private static String next(BlockingQueue<String> seen, String beginning) throws Exception {
    String event;
    do {
      event = seen.poll(Until.PATIENCE.toSeconds(), TimeUnit.SECONDS);
      assertThat(event).as("an event: " + beginning).isNotNull();
    } while (!event.startsWith(beginning) || event.endsWith(", was "));
    return event;
  }

  private static final class Kept implements StreamObserver<LeaseKeepAliveResponse> {
    final AtomicInteger answers = new AtomicInteger();
    final AtomicBoolean ended = new AtomicBoolean();

    @Override
    public void onNext(LeaseKeepAliveResponse answer) {
      answers.incrementAndGet();
    }

    @Override
    public void onError(Throwable error) {
      // There may be no leader for a while on a busy machine. The client tries again by itself.
    }

    @Override
    public void onCompleted() {
      ended.set(true);
    }
  }
}
