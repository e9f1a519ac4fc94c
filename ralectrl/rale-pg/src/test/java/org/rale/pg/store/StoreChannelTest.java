package org.rale.pg.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.ralectrl.FakeServer.closingAfter;
import static org.rale.ralectrl.FakeServer.failing;
import static org.rale.ralectrl.FakeServer.replying;
import static org.rale.ralectrl.FakeServer.silent;

import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Problem;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.pg.config.StoreSettings;
import org.rale.ralectrl.FakeServer;
import org.rale.request.Request;
import org.rale.request.Response;

@Timeout(60)
class StoreChannelTest {
  private static final String LEASE = "{\"status\":\"ok\",\"lease\":7,\"ttl_ms\":5000}";
  private static final Request READ = new Request.LeaseKeepAlive(7);
  private static final Request CHANGE =
      new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, 5000));

  private final List<String> warnings = new ArrayList<>();

  private StoreChannel channel(String... endpoints) {
    return new StoreChannel(new StoreSettings(List.of(endpoints), null, null), warnings::add);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"NO_LEADER", "TIMEOUT", "SHUTTING_DOWN", "NOT_MEMBER", "OVERLOADED", "FORBIDDEN"})
  void unappliedWriteGoesToTheNextEndpointWhichStaysInUse(String code) throws Exception {
    try (FakeServer first = FakeServer.tcp(failing(code, "no"));
        FakeServer second = FakeServer.tcp(replying(LEASE), silent());
        StoreChannel channel =
            channel(FakeServer.closedAddress(), first.address(), second.address())) {
      assertThat(channel.ask(CHANGE)).isEqualTo(new Response.LeaseGranted(7, 5000));
      assertThat(channel.ask(READ)).isEqualTo(new Response.LeaseKept(7, 5000));
      assertThat(first.requests()).hasSize(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"NO_LEADER", "TIMEOUT", "UNKNOWN_OUTCOME"})
  void connectionIsReusedAfterNoLeaderTimeoutOrUnknownOutcomeReply(String code) throws Exception {
    FakeServer.Conduct electing =
        peer -> {
          peer.read();
          peer.write("{\"status\":\"error\",\"code\":\"%s\",\"message\":\"no\"}\n".formatted(code));
          replying(LEASE).serve(peer);
        };
    try (FakeServer raled = FakeServer.tcp(electing);
        StoreChannel channel = channel(raled.address())) {
      assertThatThrownBy(() -> channel.ask(READ)).hasMessageContaining("no raled answers");
      assertThat(channel.connection()).isNull();

      assertThat(channel.ask(READ)).isEqualTo(new Response.LeaseKept(7, 5000));
    }
  }

  @Test
  void unansweredLeaseKeepAliveIsRetriedAtTheNextEndpoint() throws Exception {
    try (FakeServer first = FakeServer.tcp(silent());
        FakeServer second = FakeServer.tcp(replying(LEASE));
        StoreChannel channel = channel(first.address(), second.address())) {
      assertThat(channel.ask(READ)).isEqualTo(new Response.LeaseKept(7, 5000));
    }
  }

  @Test
  void aChangeThatMayHaveBeenMadeIsNotSentAgain() throws Exception {
    for (FakeServer.Conduct conduct :
        List.of(closingAfter(1), silent(), failing("UNKNOWN_OUTCOME", "lost"))) {
      try (FakeServer first = FakeServer.tcp(conduct);
          FakeServer second = FakeServer.tcp(replying(LEASE));
          StoreChannel channel = channel(first.address(), second.address())) {
        assertThatThrownBy(() -> channel.ask(CHANGE)).hasMessageContaining("not acknowledged");
        assertThat(second.requests()).isEmpty();

        assertThat(channel.ask(READ)).isInstanceOf(Response.LeaseKept.class);
        assertThat(first.requests()).hasSize(1);
      }
    }
  }

  @Test
  void aChangeIsNotSentOnAConnectionThatTheServerHasClosed(@TempDir Path home) throws Exception {
    Path socket = home.resolve("socket");
    CountDownLatch nextAccepted = new CountDownLatch(1);
    FakeServer.Conduct once =
        peer -> {
          peer.read();
          peer.write(LEASE + "\n");
        };
    try (FakeServer server =
            FakeServer.unix(socket, once, peer -> nextAccepted.countDown(), replying(LEASE));
        StoreChannel channel = channel("unix:" + socket)) {
      channel.ask(READ);
      // The server accepts the next connection only after it has closed the first.
      SocketChannel.open(UnixDomainSocketAddress.of(socket)).close();
      nextAccepted.await();

      assertThat(channel.ask(CHANGE)).isInstanceOf(Response.LeaseGranted.class);
      assertThat(server.requests()).hasSize(2);
    }
  }

  @Test
  void storeFullErrorIsNotRetriedAtTheNextEndpoint() throws Exception {
    try (FakeServer first = FakeServer.tcp(failing("STORE_FULL", "the store is full"));
        FakeServer second = FakeServer.tcp(replying(LEASE));
        StoreChannel channel = channel(first.address(), second.address())) {
      assertThatThrownBy(() -> channel.ask(CHANGE)).hasMessage("raled refuses: the store is full");
      assertThat(second.requests()).isEmpty();
    }
  }

  @Test
  void endpointWithWrongProtocolIsReportedEvenIfAnotherEndpointWorks() throws Exception {
    try (FakeServer http = FakeServer.tcp(replying("HTTP/1.1 400 Bad Request"));
        FakeServer raled = FakeServer.tcp(replying(LEASE));
        StoreChannel alone = channel(http.address());
        StoreChannel both = channel(http.address(), raled.address())) {
      assertThatThrownBy(() -> alone.ask(READ)).hasMessageContaining("dstore_port");
      both.ask(READ);
      assertThat(warnings)
          .singleElement()
          .asString()
          .startsWith(http.address() + ": it does not answer as raled's dstore_port");
    }
  }

  @Test
  void havingOnlyOneEndpointIsReportedOnlyIfTheClusterHasSeveralMembers() throws Exception {
    String node =
        "{\"id\":1,\"name\":\"n\",\"ip\":\"h\",\"rale_port\":1,\"dstore_port\":2,\"role\":\"leader\",\"state\":\"online\"}";
    String list = "{\"status\":\"ok\",\"nodes\":[%s]}";
    try (FakeServer raled =
            FakeServer.tcp(
                replying(list.formatted(node)), replying(list.formatted(node + "," + node)));
        StoreChannel channel = channel(raled.address())) {
      assertThat(EndpointCheck.withoutSpare(channel)).isEmpty();
      assertThat(EndpointCheck.withoutSpare(channel)).get().asString().contains("one of 2 members");
    }
  }

  @Test
  void endpointCheckReportsUnreachableAndForbiddenFallbackEndpoints() throws Exception {
    String closed = FakeServer.closedAddress();
    try (FakeServer raled = FakeServer.tcp(failing("KEY_NOT_FOUND", "key not found"));
        FakeServer locked = FakeServer.tcp(failing("FORBIDDEN", "no access"));
        StoreChannel channel = channel(raled.address(), closed, locked.address())) {
      Map<String, Problem> unusable = EndpointCheck.unusable(channel, "main");

      assertThat(unusable).containsOnlyKeys(closed, locked.address());
      assertThat(unusable.get(closed).text()).contains("connection refused");
    }
  }
}
