package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.rale.raled.auth.Access;
import org.rale.raled.etcd.service.ClientUrls;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.request.Request;

final class GrpcWarmupTest {
  @Test
  void warmupMakesAllItsCallsWithoutSendingRequestsToTheNode() {
    List<Request> ofNode = new ArrayList<>();
    EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    ClientUrls urls =
        new ClientUrls(
            1,
            Optional.empty(),
            2379,
            id -> Optional.empty(),
            () -> CompletableFuture.completedFuture(null),
            new SecurityContext(SecuritySettings.OFF));
    try (Access access =
        new Access(
            (request, timeoutMs, reply) -> ofNode.add(request),
            () -> 0,
            /* required= */ true,
            "")) {
      assertThat(GrpcWarmup.run(access, loops.next(), urls)).isEqualTo(GrpcWarmup.CALLS);
    } finally {
      loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
    assertThat(ofNode).isEmpty();
  }
}
