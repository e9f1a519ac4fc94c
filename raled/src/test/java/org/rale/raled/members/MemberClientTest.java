package org.rale.raled.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raft.Member;
import org.rale.raled.auth.Caller;
import org.rale.raled.peer.TestNode;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.SharedSecret;
import org.rale.raled.security.TestCertificates;
import org.rale.request.Response;
import org.rale.wire.Identity;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MemberClientTest {
  private static final String HOST = "127.0.0.1";
  private static final String SECRET = "a secret of the cluster";
  private static final SecurityContext OPEN = new SecurityContext(SecuritySettings.OFF);

  @TempDir private static Path directory;
  private static TestCertificates files;

  @BeforeAll
  static void issue() {
    files = TestCertificates.make(directory.resolve("ca"), "n1=" + HOST, "n2=" + HOST);
  }

  private static TestNode node(SecuritySettings settings) throws Exception {
    TestNode node = new TestNode(directory, new Identity(7, 2, 2), new SecurityContext(settings));
    return node.start(node.member());
  }

  private static SecurityContext tlsAndSecret(boolean allowPlain) throws IOException {
    return new SecurityContext(
        files.security("n1", "shared_secret = " + SECRET, "allow_plain = " + allowPlain));
  }

  @Test
  void clientWithSharedSecretOverTlsIsAuthenticatedAsANode() throws Exception {
    try (TestNode node = node(files.security("n2", "shared_secret = " + SECRET))) {
      assertThat(node.ping(HOST, tlsAndSecret(false))).isEqualTo(new Response.Pong());
      assertThat(node.callers).containsExactly(Caller.NODE);
    }
  }

  @Test
  void allowPlainFallsBackFromTlsButStillAuthenticatesWithTheSharedSecret() throws Exception {
    try (TestNode node =
        node(
            new SecuritySettings(
                Optional.empty(), List.of(new SharedSecret(SECRET)), false, false))) {
      assertThat(node.ping(HOST, tlsAndSecret(true))).isEqualTo(new Response.Pong());
      assertThat(node.callers).containsExactly(Caller.NODE);
    }
  }

  @Test
  void unsecuredNodeIsReachedOnlyWithAllowPlain() throws Exception {
    try (TestNode node = node(SecuritySettings.OFF)) {
      assertThatThrownBy(() -> node.ping(HOST, tlsAndSecret(false)))
          .hasMessageContaining("enable_tls = true");
      assertThat(node.callers).isEmpty();
      assertThat(node.ping(HOST, tlsAndSecret(true))).isEqualTo(new Response.Pong());
    }
  }

  @Test
  void connectFailsWithTheReasonIfTheReplyIsMissingForeignOrTooLong() throws Exception {
    assertThat(failureAfter("")).isEqualTo("it closed the connection without an answer");
    assertThat(failureAfter("SSH-2.0\n")).startsWith("its reply is not in RALE's protocol");
    assertThat(failureAfter("x".repeat((1 << 20) + 1))).startsWith("its reply is longer than");
  }

  private static String failureAfter(String reply) throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName(HOST));
        MemberClient client = MemberClient.standalone(OPEN)) {
      CompletableFuture<MemberConnection> connecting =
          client.connect(new MemberAddress(HOST, server.getLocalPort()), 30_000);
      try (Socket accepted = server.accept()) {
        new BufferedReader(new InputStreamReader(accepted.getInputStream(), UTF_8)).readLine();
        accepted.getOutputStream().write(reply.getBytes(UTF_8));
      }
      return connecting.handle((connection, failure) -> failure.getMessage()).join();
    }
  }

  @Test
  void waitForFirstReportsEndsAlthoughAMemberIsSilent() throws Exception {
    Member self = new Member(1, "n1", HOST, 1, 1, 1, true);
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getByName(HOST));
        MemberStatuses statuses =
            new MemberStatuses(
                MemberClient.standalone(OPEN),
                TestNode.view(
                    new Identity(7, 1, 1),
                    self,
                    new Member(2, "n2", HOST, 2, silent.getLocalPort(), 1, true)))) {
      statuses.firstReports().join();
      assertThat(statuses.latest(2)).isEmpty();
    }
  }

  @Test
  void lastStatusOfUnreachableMemberIsKeptButNotListedAsCurrent() throws Exception {
    TestNode node = node(SecuritySettings.OFF);
    Member self = new Member(1, "n1", HOST, 1, 1, 1, true);
    try (MemberStatuses statuses =
        new MemberStatuses(
            MemberClient.standalone(OPEN),
            TestNode.view(new Identity(7, 1, 1), self, node.member()))) {
      try (node) {
        statuses.refresh().join();
        assertThat(statuses.current()).containsOnlyKeys(2);
      }
      statuses.refresh().join();
      assertThat(statuses.current()).isEmpty();
      assertThat(statuses.firstReports()).as("an old report is not waited for again").isDone();
      assertThat(statuses.latest(2).orElseThrow().text("role")).isEqualTo("follower");
    }
  }
}
