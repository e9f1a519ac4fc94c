package org.rale.raled.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.raft.Member;
import org.rale.raled.io.EventLoops;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/** Loopback addresses that no interface has stand for other machines. */
@Timeout(60)
@EnabledOnOs(OS.LINUX)
class WitnessTest {
  private static final String OWN = "127.0.0.2";
  private static final String OTHER = "127.0.0.3";
  private static final String STRANGER = "127.0.0.4";
  private static final String SAME_MACHINE = "127.0.0.1";

  private final FakeTable table = new FakeTable();
  private final EventLoops loops = EventLoops.nio();
  private final AtomicLong nanos = new AtomicLong();
  private final Witness witness =
      new Witness(
          1, (request, timeoutMs, reply) -> reply.accept(table.read(request)), loops, nanos::get);

  @AfterEach
  void close() {
    witness.close();
    loops.close();
  }

  private static Member member(int id, String host) {
    return new Member(id, "n" + id, host, 7400, 7401, id, true);
  }

  private Response probe(String cluster, String caller) throws Exception {
    CompletableFuture<Response> reply = new CompletableFuture<>();
    List<Member> members = List.of(member(1, OWN), member(2, OTHER), member(3, SAME_MACHINE));
    witness.submit(new Request.Probe(cluster, caller), members, 1000, reply::complete);
    return reply.get();
  }

  private static ServerSocketChannel listen(String host) throws IOException {
    return ServerSocketChannel.open().bind(new InetSocketAddress(host, 0));
  }

  @Test
  void probeReportsOpenAndClosedPostgresPortsWithoutSendingData() throws Exception {
    try (ServerSocketChannel open = listen(OTHER);
        SocketChannel closed = SocketChannel.open().bind(new InetSocketAddress(OTHER, 0))) {
      table
          .put("pg/main/server/a", "conn=" + OTHER + ":" + open.socket().getLocalPort())
          .put("pg/main/server/b", "conn=" + OTHER + ":" + closed.socket().getLocalPort())
          .put("pg/main/server/c", "conn=nonsense");

      assertThat(probe("main", ""))
          .isEqualTo(new Response.Probed(List.of("a"), List.of("b"), List.of()));
      try (SocketChannel accepted = open.accept()) {
        assertThat(accepted.read(ByteBuffer.allocate(1))).isEqualTo(-1);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {OWN, SAME_MACHINE, STRANGER})
  void probeSkipsServersOnItsOwnMachineOrOnNonMemberHosts(String host) throws Exception {
    try (ServerSocketChannel server = listen(host)) {
      server.configureBlocking(false);
      table.put("pg/main/server/a", "conn=" + host + ":" + server.socket().getLocalPort());

      assertThat(probe("main", host))
          .isEqualTo(new Response.Probed(List.of(), List.of(), List.of("a")));
      assertThat(server.accept()).isNull();
    }
  }

  @Test
  void probeRequestsAreRateLimitedPerPostgresCluster() throws Exception {
    for (int count = 0; count < Witness.MAX_PER_CLUSTER; count++) {
      assertThat(probe("main", "")).isInstanceOf(Response.Probed.class);
    }
    assertThat(probe("main", "")).extracting("code").isEqualTo(ErrorCode.OVERLOADED);
    assertThat(probe("other", "")).isInstanceOf(Response.Probed.class);
    nanos.addAndGet(1_000_000_000);
    assertThat(probe("main", "")).isInstanceOf(Response.Probed.class);
  }
}
