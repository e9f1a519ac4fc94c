package org.rale.raled.etcd.service;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.auth.Access;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.members.MemberClient;
import org.rale.raled.security.SecurityContext;
import org.rale.replica.ClusterView;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Knows at which address clients of etcd reach each member. They go on with these addresses once
 * they have asked for the members, so there is always one.
 *
 * <p>The cluster knows the host of a member, and each node its own {@code http_port} and {@code
 * http_ip}. So a thread asks the others for theirs now and then. For a member that has not answered
 * yet, this node's own port is taken: most clusters have the same on all nodes.
 */
public final class ClientUrls implements AutoCloseable {
  /** The fields of STATUS that have the port, if the node has one, and an address of its own. */
  private static final String PORT_FIELD = "http_port";

  private static final String IP_FIELD = "http_ip";

  private static final int ASK_AGAIN_S = 60;
  private static final int ASK_AGAIN_IF_SILENT_S = 5;
  private static final int ANSWER_MS = 1_000;

  /**
   * Where clients reach a member.
   *
   * @param ip empty: at the member's host
   */
  public record Address(Optional<String> ip, int port) {}

  private final Supplier<ClusterView> view;
  private final Address own;
  private final Access access;
  private final SecurityContext protection;
  private final Map<Integer, Address> others = new ConcurrentHashMap<>();

  /** Once it is closed, it ignores further tasks. */
  private final ScheduledExecutorService asker =
      new ScheduledThreadPoolExecutor(
          1,
          new DefaultThreadFactory("rale-http-ports", /* daemon= */ true),
          new ThreadPoolExecutor.DiscardPolicy());

  /** The members that were asked last. Used by the node's loop alone. */
  private Membership asked = Membership.NONE;

  /** Whether a silent member is to be asked again soon. Used by the asking thread alone. */
  private boolean asksAgain;

  private ClientUrls(
      Supplier<ClusterView> view, Address own, Access access, SecurityContext protection) {
    this.view = view;
    this.own = own;
    this.access = access;
    this.protection = protection;
  }

  /**
   * @param own where clients reach this node
   * @param access logs in at the other members
   * @param protection how they are asked, and whether clients need https
   */
  public static ClientUrls start(
      Supplier<ClusterView> view, Address own, Access access, SecurityContext protection) {
    ClientUrls urls = new ClientUrls(view, own, access, protection);
    urls.asker.scheduleWithFixedDelay(
        FatalErrors.guarded(urls::askAll), 0, ASK_AGAIN_S, TimeUnit.SECONDS);
    return urls;
  }

  /**
   * The address of a member, such as {@code http://10.0.0.1:2379}.
   *
   * @param overTls whether the client that asks uses TLS
   */
  String of(Member member, boolean overTls) {
    Address address =
        member.id() == view.get().self().nodeId()
            ? own
            : others.getOrDefault(member.id(), new Address(Optional.empty(), own.port()));
    // While both are allowed, each client goes on as it has begun.
    boolean secure =
        protection.tls().isPresent() && (overTls || !protection.security().allowPlain());
    return (secure ? "https://" : "http://")
        + new MemberAddress(address.ip().orElse(member.host()), address.port());
  }

  /** Called on the node's loop with each new view. */
  public void viewChanged(ClusterView now) {
    if (!now.membership().equals(asked)) {
      asked = now.membership();
      asker.execute(FatalErrors.guarded(this::askAll));
    }
  }

  private void askAll() {
    ClusterView now = view.get();
    boolean silent = false;
    for (Member member : now.membership().members()) {
      silent |= member.id() != now.self().nodeId() && !ask(member);
    }
    if (silent && !asksAgain) {
      asksAgain = true;
      asker.schedule(
          FatalErrors.guarded(
              () -> {
                asksAgain = false;
                askAll();
              }),
          ASK_AGAIN_IF_SILENT_S,
          TimeUnit.SECONDS);
    }
  }

  /** Returns whether the member has answered. */
  private boolean ask(Member member) {
    try (MemberClient client = access.dial(MemberAddress.of(member), protection)) {
      if (!(client.ask(new Request.Status(), ANSWER_MS) instanceof Response.StatusReport status)) {
        return false;
      }
      Optional<String> port = field(status, PORT_FIELD);
      if (port.isPresent()) {
        others.put(member.id(), new Address(field(status, IP_FIELD), Integer.parseInt(port.get())));
      }
      return true;
    } catch (IOException | NumberFormatException e) {
      return false;
    }
  }

  private static Optional<String> field(Response.StatusReport status, String name) {
    return status.fields().stream()
        .filter(field -> field.name().equals(name))
        .map(Response.Field::value)
        .findFirst();
  }

  @Override
  public void close() {
    asker.shutdownNow();
  }
}
