package org.rale.raled.authority;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.access.UsersKey;
import org.rale.bytes.Bytes;
import org.rale.dstore.StoreCommand;
import org.rale.raled.auth.Caller;
import org.rale.raled.config.ConfigReader;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.TestCertificates;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.AccessResponse.Admitted;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.request.Response.Field;
import org.rale.request.Secret;
import org.rale.tls.JoinToken;

/** Uses a single node that stores only the users document. */
class JoinsTest {
  private static final String SECRET = "the secret that all nodes share";

  @TempDir private Path directory;
  private TestCertificates files;
  private NodeConfig config;
  private Joins joins;
  private volatile Instant now = Instant.now();
  private volatile Bytes document = Bytes.EMPTY;
  private volatile long revision;
  private volatile Runnable beforeWrite = () -> {};

  @BeforeEach
  void start() throws Exception {
    files = TestCertificates.make(directory.resolve("tls"), "n1=127.0.0.1");
    config = config(true);
    joins = server();
  }

  @AfterEach
  void stop() {
    joins.close();
  }

  private NodeConfig config(boolean requireAuth) throws IOException {
    String text =
        files.config("n1")
            + "tls_ca_key_file = %s\nshared_secret = %s\nrequire_auth = %s\n"
                .formatted(files.file("ca.key"), SECRET, requireAuth);
    Path file = Files.writeString(directory.resolve("raled.conf"), text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    return ConfigReader.read(file, Map.of()).config().orElseThrow();
  }

  private Joins server() {
    return new Joins(
        (request, timeoutMs, reply) -> reply.accept(answer(request)),
        new SecurityContext(SecuritySettings.OFF),
        config,
        () -> now);
  }

  private Response answer(Request request) {
    if (request instanceof Request.Status) {
      return new Response.StatusReport(
          List.of(Field.of("node_id", 1), Field.of(Renewal.FIELD, "automatic")));
    } else if (request instanceof Request.ListNodes) {
      return new Response.Nodes(
          List.of(new NodeInfo(1, "n1", "127.0.0.1", 7400, 7401, "leader", true)));
    } else if (request instanceof Request.Get) {
      return revision == 0
          ? Failed.keyNotFound(UsersKey.KEY)
          : new Response.Value(document, revision, 1, 1);
    }
    Runnable other = beforeWrite;
    beforeWrite = () -> {};
    other.run();
    StoreCommand.CompareAndSet write =
        (StoreCommand.CompareAndSet) ((Request.Change) request).command();
    if (write.expected() != revision) {
      return Failed.revisionMismatch(revision);
    }
    document = write.value();
    revision = write.expected() + 1;
    return new Response.Stored(revision, 1, 1);
  }

  private static AccessResponse ask(Joins server, Caller caller, AccessRequest request) {
    CompletableFuture<AccessResponse> reply = new CompletableFuture<>();
    server.submit(
        caller,
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
        request,
        reply::complete);
    return reply.orTimeout(60, TimeUnit.SECONDS).join();
  }

  private JoinToken token() {
    return JoinToken.parse(
        ((AccessResponse.Token) ask(joins, Caller.OWNER, new AccessRequest.CreateToken(60_000)))
            .token()
            .text());
  }

  private static AccessResponse join(Joins server, JoinToken token, String machine) {
    return ask(
        server,
        Caller.NOBODY,
        new AccessRequest.Join(
            new Secret(token.secret()),
            new Secret(machine),
            machine,
            false,
            machine,
            7400,
            7401,
            null));
  }

  private static String refusal(AccessResponse response) {
    return ((AccessResponse.Refused) response).failure().text();
  }

  @Test
  void tokenCanBeReusedOnlyByTheSameMachine() throws Exception {
    JoinToken token = token();
    assertThat(token.pins(files.certificate("ca.crt"))).isTrue();
    Admitted admitted =
        new Admitted(
            2,
            "a",
            Files.readString(files.file("ca.crt")),
            new Secret(Files.readString(files.file("ca.key"))),
            null,
            List.of(new Secret(SECRET)),
            null);

    assertThat(join(joins, token, "a")).isEqualTo(admitted);
    assertThat(refusal(join(joins, token, "b"))).contains("already been used, by a");
    assertThat(join(joins, token, "a")).isEqualTo(admitted);
    assertThat(((Admitted) join(joins, token(), "b")).nodeId()).isEqualTo(3);
    assertThat(document.toText()).doesNotContain(token.secret());
  }

  @Test
  void unconfirmedTokenIsToBeRequestedAgainInsteadOfReadFromTheUsersKey() {
    Failed unknown = Failed.of(ErrorCode.UNKNOWN_OUTCOME, "CAS may have happened", "read the key");
    try (Joins server =
        new Joins(
            (request, _, reply) ->
                reply.accept(request instanceof Request.Change ? unknown : answer(request)),
            new SecurityContext(SecuritySettings.OFF),
            config,
            () -> now)) {
      AccessResponse response = ask(server, Caller.OWNER, new AccessRequest.CreateToken(60_000));

      Failed failure = ((AccessResponse.Refused) response).failure();
      assertThat(failure.code()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
      assertThat(failure.hint()).isEqualTo("repeat the command");
    }
  }

  @Test
  void concurrentJoinsWithOneTokenAdmitOnlyOneMachine() {
    JoinToken token = token();
    try (Joins other = server()) {
      beforeWrite = () -> join(other, token, "b");
      assertThat(refusal(join(joins, token, "a"))).contains("already been used, by b");
    }
  }

  @Test
  void expiredTokenIsRefusedAndItsNodeIdIsNotReused() {
    JoinToken used = token();
    JoinToken unused = token();
    join(joins, used, "a");
    now = now.plusSeconds(60);
    assertThat(refusal(join(joins, used, "a"))).contains("has expired");
    assertThat(refusal(join(joins, unused, "b"))).contains("has expired");
    assertThat(((Admitted) join(joins, token(), "b")).nodeId()).isEqualTo(3);
  }

  @Test
  void tokenIsNotSpentWhileTheCaKeyIsMissing() throws Exception {
    JoinToken token = token();
    Path safe = Files.move(files.file("ca.key"), directory.resolve("safe"));
    assertThat(refusal(join(joins, token, "a"))).contains("key is not on this node", "put it back");
    assertThat(refusal(ask(joins, Caller.OWNER, new AccessRequest.CreateToken(1_000))))
        .contains("put it back");
    Files.move(safe, files.file("ca.key"));
    assertThat(join(joins, token, "b")).isInstanceOf(Admitted.class);
  }

  @Test
  void tokenIsRefusedToAnonymousOrUnknownUsersAndWithoutRequireAuth() throws Exception {
    AccessRequest create = new AccessRequest.CreateToken(1_000);
    assertThat(refusal(ask(joins, Caller.NOBODY, create))).contains("needs a login");
    assertThat(refusal(ask(joins, Caller.User.ofCertificate("bob"), create)))
        .contains("no user bob");
    joins.configure(config(false));
    assertThat(refusal(ask(joins, Caller.OWNER, create))).contains("require_auth");
  }
}
