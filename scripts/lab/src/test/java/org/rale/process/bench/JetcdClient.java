package org.rale.process.bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** etcd's API over gRPC. All instances for a store share one client of jetcd. */
record JetcdClient(Client client) implements StoreClient {
  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, US_ASCII);
  }

  @Override
  public void put(String key, String value) {
    client.getKVClient().put(bytes(key), bytes(value)).join();
  }

  @Override
  public int get(String key) {
    return client.getKVClient().get(bytes(key)).join().getKvs().get(0).getValue().size();
  }

  @Override
  public long range(String prefix, View view) {
    GetOption.Builder all = GetOption.builder().isPrefix(true);
    GetOption.Builder options =
        switch (view) {
          case VALUES -> all;
          case KEYS -> all.withKeysOnly(true);
          case COUNT -> all.withCountOnly(true);
          case FIRST -> all.withLimit(PAGE);
          case LAST -> all.withLimit(PAGE).withSortOrder(GetOption.SortOrder.DESCEND);
          case NEWEST ->
              all.withLimit(PAGE)
                  .withSortOrder(GetOption.SortOrder.DESCEND)
                  .withSortField(GetOption.SortTarget.MOD);
        };
    GetResponse reply = client.getKVClient().get(bytes(prefix), options.build()).join();
    return view == View.COUNT ? reply.getCount() : reply.getKvs().size();
  }

  @Override
  public long delete(String prefix) {
    DeleteOption all = DeleteOption.builder().isPrefix(true).build();
    return client.getKVClient().delete(bytes(prefix), all).join().getDeleted();
  }

  @Override
  public long transaction(Iterable<String> keys, String value, long lease) {
    PutOption option = PutOption.builder().withLeaseId(lease).build();
    List<Op> steps = new ArrayList<>();
    keys.forEach(key -> steps.add(Op.put(bytes(key), bytes(value), option)));
    return client
        .getKVClient()
        .txn()
        .If(new Cmp(bytes("absent"), Cmp.Op.EQUAL, CmpTarget.version(0)))
        .Then(steps.toArray(Op[]::new))
        .commit()
        .join()
        .getHeader()
        .getRevision();
  }

  @Override
  public long grant() {
    return client.getLeaseClient().grant(LEASE_SECONDS).join().getID();
  }

  @Override
  public void keepAlive(long lease) {
    client.getLeaseClient().keepAliveOnce(lease).join();
  }

  @Override
  public void revoke(long lease) {
    client.getLeaseClient().revoke(lease).join();
  }

  @Override
  public int leases() {
    throw new UnsupportedOperationException("jetcd can't list leases");
  }

  @Override
  public Watcher watch(String prefix, long revision) throws Exception {
    BlockingQueue<Object> messages = new LinkedBlockingQueue<>();
    WatchOption options =
        WatchOption.builder()
            .isPrefix(true)
            .withRevision(revision + 1)
            .withCreateNotify(true)
            .build();
    Watch.Watcher stream =
        client.getWatchClient().watch(bytes(prefix), options, messages::add, messages::add);
    Watcher watcher =
        new Watcher() {
          @Override
          public int next() throws Exception {
            Object message = messages.poll(1, TimeUnit.MINUTES);
            if (!(message instanceof WatchResponse response)) {
              throw new IOException("the watch has failed: " + message);
            }
            return response.getEvents().size();
          }

          @Override
          public void close() {
            stream.close();
          }
        };
    watcher.next();
    return watcher;
  }

  @Override
  public void compact(long revision) {
    client.getKVClient().compact(revision).join();
  }

  @Override
  public Release lock(String name, long lease) {
    ByteSequence key = client.getLockClient().lock(bytes(name), lease).join().getKey();
    return () -> client.getLockClient().unlock(key).join();
  }

  @Override
  public Release campaign(String name, long lease) {
    LeaderKey key =
        client.getElectionClient().campaign(bytes(name), lease, bytes("")).join().getLeader();
    return () -> client.getElectionClient().resign(key).join();
  }

  @Override
  public void close() {}
}
