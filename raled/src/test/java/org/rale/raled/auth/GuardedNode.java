package org.rale.raled.auth;

import io.netty.channel.Channel;
import io.netty.channel.DefaultEventLoop;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import java.io.IOException;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.rale.Rale;
import org.rale.protocol.CommandParser;
import org.rale.protocol.ParsedLine;
import org.rale.protocol.ReplyRenderer;
import org.rale.raled.LoneNode;
import org.rale.raled.session.ClientSession;
import org.rale.raled.session.SessionFactory;
import org.rale.raled.session.TestSessions;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response.Failed;

/** A cluster of one node, and its clients, which send lines of text. */
public final class GuardedNode implements AutoCloseable {
  private static final int PATIENCE_MS = 20_000;

  public final Access access;
  public final SessionFactory sessions;
  final Rale rale;
  private final DefaultEventLoop loop = new DefaultEventLoop();

  /** Whether changes of users and roles end with an unknown outcome. */
  volatile boolean losesOutcomes;

  /** While this is set, the node does not notice changes of users, as if it were cut off. */
  volatile boolean lags;

  private final CommandParser parser = new CommandParser(Limits.MAX_VALUE_BYTES);

  public GuardedNode(Path directory, boolean required) throws Exception {
    CompletableFuture<Rale> started = new CompletableFuture<>();
    access =
        new Access(
            (request, timeoutMs, reply) -> {
              if (losesOutcomes && request instanceof Request.Change) {
                reply.accept(Failed.of(ErrorCode.UNKNOWN_OUTCOME, "CAS may have happened"));
              } else {
                started.join().submit(request, timeoutMs, reply);
              }
            },
            () -> started.join().appliedIndex(),
            required,
            "USER ADD");
    rale = LoneNode.create(directory, this::turned);
    started.complete(rale);
    sessions =
        new SessionFactory(
            access, connection -> rale::submit, TestSessions.MEMORY_BYTES, System::nanoTime);
    LoneNode.start(rale);
  }

  private void turned() {
    if (!lags) {
      access.turned();
    }
  }

  /** A connection of a client. */
  public Client client(Caller caller) {
    return client(caller, Optional.empty());
  }

  /** A connection on which any proof of the secret shows the second caller. */
  public Client client(Caller caller, Optional<Caller> withSecret) {
    Channel channel =
        new LocalChannel() {
          @Override
          protected SocketAddress remoteAddress0() {
            return new LocalAddress("client");
          }
        };
    loop.register(channel).syncUninterruptibly();
    return new Client(sessions.open(channel, /* pipelined= */ false, caller, proof -> withSecret));
  }

  /** A connection that has logged in. */
  public Client client(String user, String password) throws Exception {
    Client client = client(Caller.NOBODY);
    String reply = client.ask("AUTH " + user + " " + password);
    if (!reply.startsWith("OK")) {
      throw new IllegalStateException(reply);
    }
    return client;
  }

  public final class Client {
    private final ClientSession session;

    private Client(ClientSession session) {
      this.session = session;
    }

    /** Sends a line and returns the reply. */
    public String ask(String line) throws Exception {
      ParsedLine parsed = parser.parse(line.getBytes(StandardCharsets.UTF_8));
      CompletableFuture<byte[]> reply = new CompletableFuture<>();
      if (parsed instanceof ParsedLine.Access request) {
        session.execute(() ->
            session.submit(
                session.authenticator().caller(),
                request.request(),
                PATIENCE_MS,
                rendered(parsed, reply, ReplyRenderer::render)));
      } else if (parsed instanceof ParsedLine.Parsed request) {
        session.execute(() ->
            session.submit(
                session.authenticator().caller(),
                request.request(),
                PATIENCE_MS,
                rendered(parsed, reply, ReplyRenderer::render)));
      } else {
        throw new IllegalArgumentException(line + " is no request: " + parsed);
      }
      return new String(reply.get(PATIENCE_MS, TimeUnit.MILLISECONDS), StandardCharsets.UTF_8);
    }
  }

  private interface Renderer<R> {
    byte[] render(org.rale.protocol.Form form, R response);
  }

  private static <R> Consumer<R> rendered(
      ParsedLine line, CompletableFuture<byte[]> reply, Renderer<R> renderer) {
    return response -> reply.complete(renderer.render(line.form(), response));
  }

  @Override
  public void close() throws IOException {
    rale.close();
    access.close();
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }
}
