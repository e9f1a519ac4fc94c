package org.rale.raled.etcd;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.raled.auth.Access;
import org.rale.raled.etcd.grpc.GrpcServer;
import org.rale.raled.etcd.json.JsonRoutes;
import org.rale.raled.etcd.service.AuthService;
import org.rale.raled.etcd.service.Authentication;
import org.rale.raled.etcd.service.ClientUrls;
import org.rale.raled.etcd.service.ClusterService;
import org.rale.raled.etcd.service.ElectionService;
import org.rale.raled.etcd.service.EtcdNode;
import org.rale.raled.etcd.service.HealthService;
import org.rale.raled.etcd.service.KvService;
import org.rale.raled.etcd.service.LeaseService;
import org.rale.raled.etcd.service.LockService;
import org.rale.raled.etcd.service.MaintenanceService;
import org.rale.raled.etcd.service.OpenCalls;
import org.rale.raled.etcd.service.UnsupportedCalls;
import org.rale.raled.etcd.service.WatchService;
import org.rale.raled.http.HttpPort;
import org.rale.raled.http.Route;
import org.rale.raled.io.GuardedLoop;
import org.rale.raled.io.RequestHandler;
import org.rale.replica.ClusterView;

/** Serves clients of etcd. */
public final class EtcdServer {
  /**
   * etcd's own limit, plus its allowance for gRPC's overhead. In JSON, bytes are a third longer.
   */
  private static final int MAX_REQUEST_BYTES = (3 << 19) + (512 << 10);

  public static final HttpPort.BodyLimit JSON_LIMIT =
      JsonRoutes.bodyLimit(MAX_REQUEST_BYTES / 3 * 4);

  private final OpenCalls calls;

  private final GrpcServer grpc;
  private final JsonRoutes json;
  private final HealthRoutes health;

  /**
   * @param access checks the rights of callers
   * @param view the node's view of its cluster
   * @param appliedIndex the log index of the node's table
   * @param revision see {@link org.rale.Rale#revision}
   * @param loops the threads that the connections have
   * @param urls where clients reach the members
   */
  public EtcdServer(
      RequestHandler requests,
      Access access,
      Supplier<ClusterView> view,
      LongSupplier appliedIndex,
      LongSupplier revision,
      EventLoopGroup loops,
      ClientUrls urls) {
    EtcdNode node = new EtcdNode(requests, access, view, appliedIndex, revision);
    calls = new OpenCalls(node, new GuardedLoop(loops.next()));

    List<BindableService> services =
        List.of(
            new KvService(node),
            new WatchService(node),
            new LeaseService(node),
            new LockService(node),
            new ElectionService(node),
            new ClusterService(node, urls),
            new MaintenanceService(node),
            new AuthService(node, access));
    Authentication authentication = new Authentication(access);
    List<ServerServiceDefinition> guarded =
        services.stream()
            .map(service ->
                ServerInterceptors.intercept(
                    service, new UnsupportedCalls(), authentication, calls))
            .toList();
    calls.viewChanged(view.get());
    List<ServerServiceDefinition> overGrpc = new ArrayList<>(guarded);
    // Probes don't log in.
    overGrpc.add(ServerInterceptors.intercept(new HealthService(), calls));
    grpc = new GrpcServer(overGrpc, loops, MAX_REQUEST_BYTES);
    json = new JsonRoutes(guarded);
    health = new HealthRoutes(requests, node);
  }

  /** Serves gRPC on a connection. See {@link HttpPort.Protocol}. */
  public void acceptGrpc(Channel connection, ByteBuf received) {
    grpc.accept(connection, received);
  }

  /** Returns the route of a path of HTTP/1.1, or null. */
  public @Nullable Route route(String path) {
    Route found = json.route(path);
    return found == null ? health.route(path) : found;
  }

  /** Called on the node's loop with each new view. */
  public void viewChanged(ClusterView view) {
    calls.viewChanged(view);
  }

  /**
   * Refuses new calls and ends long-lived ones, such as watches, over gRPC and over JSON. Returns
   * at once.
   */
  public void beginStop() {
    calls.stop();
  }

  /** Accepts no further calls over gRPC, and closes each connection once it has none. */
  public void endConnections() {

    grpc.beginStop();
  }

  /** Waits up to {@code timeoutMs} until all connections of gRPC are closed, then closes them. */
  public void awaitEnd(long timeoutMs) throws InterruptedException {
    grpc.awaitStop(timeoutMs);
  }

  /** Closes all connections of gRPC at once. */
  public void drop() {
    grpc.drop();
  }
}
