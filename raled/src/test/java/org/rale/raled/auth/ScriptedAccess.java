package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.rale.access.UsersKey;
import org.rale.bytes.Bytes;
import org.rale.dstore.StoreCommand;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.AccessRight;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** An {@link Access} that requires logins, over a table that has only the key of the users. */
final class ScriptedAccess implements AutoCloseable {
  static final int TIMEOUT_MS = 60_000;

  final Access access = new Access(this::submit, () -> this.applied, true, "USER ADD");

  /** The requests that the table has received. */
  final List<Request> requests = new CopyOnWriteArrayList<>();

  /** The replies to the next writes, which then change nothing. */
  final Queue<Failed> writeFailures = new ConcurrentLinkedQueue<>();

  /** The reply to every read. */
  volatile Response stored = Failed.keyNotFound(UsersKey.KEY);

  volatile long applied = 1;
  volatile int lastTimeoutMs;

  private void submit(Request request, int timeoutMs, Consumer<Response> reply) {
    requests.add(request);
    lastTimeoutMs = timeoutMs;
    reply.accept(
        request instanceof Request.Change change
            ? write((StoreCommand.CompareAndSet) change.command())
            : stored);
  }

  private Response write(StoreCommand.CompareAndSet set) {
    long revision = stored instanceof Response.Value value ? value.revision() : 0;
    if (!writeFailures.isEmpty()) {
      return writeFailures.remove();
    }
    if (set.expected() != revision) {
      return Failed.revisionMismatch(revision);
    }
    store(set.value());
    return new Response.Stored(applied, 1, 1);
  }

  /** Replaces the users' document, as another node would. */
  void store(Bytes document) {
    stored = new Response.Value(document, ++applied, 1, 1);
  }

  AccessResponse ask(Caller caller, AccessRequest request) {
    return ask(caller, new EmbeddedChannel(), request);
  }

  AccessResponse ask(Caller caller, Channel client, AccessRequest request) {
    return await(reply -> access.administer(caller, client, request, TIMEOUT_MS, reply));
  }

  /** Makes changes that must succeed. */
  void make(AccessRequest... changes) {
    for (AccessRequest change : changes) {
      assertThat(ask(Caller.OWNER, change)).isInstanceOf(AccessResponse.Done.class);
    }
  }

  /** Adds a user without a password, with a role of the same name. */
  Caller user(String name, AccessRight... rights) {
    make(new AccessRequest.AddRole(name), new AccessRequest.AddUser(name, null, name));
    for (AccessRight right : rights) {
      make(new AccessRequest.GrantRights(name, List.of(right)));
    }
    return Caller.User.ofCertificate(name);
  }

  /** Starts an operation, and returns what it passes to its callback. */
  static <R> R await(Consumer<Consumer<R>> operation) {
    CompletableFuture<R> reply = new CompletableFuture<>();
    operation.accept(reply::complete);
    return reply.orTimeout(10, TimeUnit.SECONDS).join();
  }

  @Override
  public void close() {
    access.close();
    access.hosts().cluster().close();
  }
}
