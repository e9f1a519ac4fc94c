package org.rale.process.load;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;

/** jetcd, as most Java programs use it, and etcdctl. */
public final class JetcdDriver implements Driver {
  /** How many leases the client of a large installation keeps alive. */
  private static final int LEASES = 1_000;

  private static final int LEASE_SECONDS = 600;
  private static final GetOption SERIALIZABLE = GetOption.builder().withSerializable(true).build();

  private final List<String> etcdctl = new ArrayList<>(List.of("etcdctl"));
  private final List<Long> leases = new ArrayList<>();
  private final AtomicInteger nextLease = new AtomicInteger();
  private final Listener listener;
  private final Client client;
  private final KV keys;
  private final Lease lease;

  /** Replaces jetcd's thread pool, and never starts a thread. */
  private static final class CallerRuns extends ScheduledThreadPoolExecutor {
    CallerRuns() {
      super(0);
    }

    @Override
    public void execute(Runnable task) {
      task.run();
    }
  }

  /** Makes gRPC call back on the thread that reads the socket. */
  private static final class Direct implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return next.newCall(method, options.withExecutor(Runnable::run));
    }
  }

  /**
   * @param authority the file with the CA certificate; empty without TLS
   * @param direct whether callbacks bypass jetcd's thread pools
   * @param operation the operation to prepare leases or a watch for
   */
  public JetcdDriver(
      String address, String authority, boolean direct, Operation operation, Listener listener)
      throws IOException, ExecutionException, InterruptedException {
    this.listener = listener;
    String url = (authority.isEmpty() ? "http://" : "https://") + address;
    ClientBuilder builder = builder(url, direct);
    etcdctl.add("--endpoints=" + url);
    if (!authority.isEmpty()) {
      builder.sslContext(tls -> tls.trustManager(new File(authority)));
      etcdctl.add("--cacert=" + authority);
    }
    client = builder.build();
    keys = client.getKVClient();
    lease = client.getLeaseClient();
    if (operation == Operation.KEEPALIVE) {
      for (int index = 0; index < LEASES; index++) {
        leases.add(lease.grant(LEASE_SECONDS).get().getID());
      }
    } else if (operation == Operation.WATCH) {
      watch();
    }
  }

  /**
   * @param direct whether callbacks bypass jetcd's thread pools
   */
  public static ClientBuilder builder(String url, boolean direct) {
    ClientBuilder builder = Client.builder().endpoints(url);
    return direct ? builder.executorService(new CallerRuns()).interceptor(new Direct()) : builder;
  }

  @Override
  public void close() {
    // Otherwise they would expire during a later case.

    CompletableFuture.allOf(leases.stream().map(lease::revoke).toArray(CompletableFuture[]::new))
        .join();
    client.close();
  }

  private void watch() throws ExecutionException, InterruptedException {
    CompletableFuture<Void> created = new CompletableFuture<>();
    WatchOption all = WatchOption.builder().isPrefix(true).withCreateNotify(true).build();
    client
        .getWatchClient()
        .watch(
            ByteSequence.from("bench/", StandardCharsets.US_ASCII),
            all,
            answer -> {
              created.complete(null);
              changed(answer);
            },
            created::completeExceptionally);
    created.get();
  }

  /** The number in the key is the slot. */
  private void changed(WatchResponse answer) {
    for (WatchEvent event : answer.getEvents()) {
      String key = event.getKeyValue().getKey().toString(StandardCharsets.US_ASCII);
      listener.succeeded(Integer.parseInt(key.substring(key.indexOf('/') + 1)), 0);
    }
  }

  @Override
  public void start(int slot, Operation operation, byte[] key, byte[] value) throws IOException {
    ByteSequence name = ByteSequence.from(key);
    switch (operation) {
      case PUT -> end(slot, keys.put(name, ByteSequence.from(value)).thenApply(done -> 0));
      case GET -> end(slot, read(name, GetOption.DEFAULT));
      case LOCAL -> end(slot, read(name, SERIALIZABLE));
      case WATCH -> keys.put(name, ByteSequence.from(value)).exceptionally(e -> failed(slot, e));
      case KEEPALIVE -> {
        long next = leases.get(Math.floorMod(nextLease.getAndIncrement(), LEASES));
        end(slot, lease.keepAliveOnce(next).thenApply(done -> 0));
      }
      case ETCDCTL_PUT -> end(slot, run("put", text(key), text(value)).thenApply(output -> 0));
      case ETCDCTL_GET ->
          end(slot, run("get", "--print-value-only", text(key)).thenApply(String::length));
      default -> throw new UnsupportedOperationException(operation.name());
    }
  }

  private CompletableFuture<Integer> read(ByteSequence key, GetOption option) {
    return keys.get(key, option)
        .thenApply(answer -> answer.getCount() == 0 ? 0 : answer.getKvs().get(0).getValue().size());
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.US_ASCII);
  }

  /** Runs etcdctl, and returns the line that it prints. */
  private CompletableFuture<String> run(String... words) throws IOException {
    List<String> command = new ArrayList<>(etcdctl);
    command.addAll(List.of(words));
    ProcessBuilder builder = new ProcessBuilder(command).redirectError(Redirect.INHERIT);
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD"));
    builder.environment().put("ETCDCTL_API", "3");
    return builder.start().onExit().thenApply(JetcdDriver::output);
  }

  private static String output(Process process) {
    if (process.exitValue() != 0) {
      throw new IllegalStateException("etcdctl: exit code " + process.exitValue());
    }
    try {
      return text(process.getInputStream().readAllBytes()).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void end(int slot, CompletableFuture<Integer> valueBytes) {
    valueBytes.whenComplete((bytes, error) -> {
      if (error == null) {
        listener.succeeded(slot, bytes);
      } else {
        failed(slot, error);
      }
    });
  }

  private <T> T failed(int slot, Throwable error) {
    listener.failed(slot, error.toString());
    return null;
  }
}
