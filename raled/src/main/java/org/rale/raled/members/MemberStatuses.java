package org.rale.raled.members;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.rale.raft.Member;
import org.rale.replica.ClusterView;
import org.rale.request.Request;

/**
 * The latest STATUS and LIST of each other member. Only the leader knows how far each member has
 * got, and only a member knows its HTTP address and why it lags.
 *
 * <p>Members are polled once a minute, when the membership changes, and on {@link #refresh}. Any
 * thread may call all methods.
 */
public final class MemberStatuses implements AutoCloseable {
  private static final int REPLY_TIMEOUT_MS = 1_000;
  private static final long POLL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** How often a member that did not answer is polled. */
  private static final int RETRY_MS = 5_000;

  /** How long a report stays current while the next poll is under way. */
  private static final long CURRENT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** Patroni may allow a member list as little as one second. */
  private static final int FIRST_REPORT_MS = 800;

  /**
   * @param failedSince whether a later poll has failed
   */
  private record Entry(NodeReport report, long nanos, boolean failedSince) {}

  private final MemberClient client;

  /** By node id. Written on the client's event loop. */
  private final Map<Integer, Entry> entries = new ConcurrentHashMap<>();

  /** At most one for each member, since a dead host lets it wait. Confined to the event loop. */
  private final Map<Member, CompletableFuture<?>> polls = new HashMap<>();

  private volatile List<Member> others = List.of();
  private volatile long othersChangedNanos;
  private volatile boolean closed;

  /** Starts polling. Closing this object closes the client. */
  public MemberStatuses(MemberClient client, ClusterView view) {
    this.client = client;
    viewChanged(view);
    client.loop().schedule(this::pollDue, RETRY_MS);
  }

  /** Called on the node's loop with each new view. */
  public void viewChanged(ClusterView view) {
    List<Member> next =
        view.membership().members().stream()
            .filter(member -> member.id() != view.self().nodeId())
            .toList();
    if (!next.equals(others)) {
      othersChangedNanos = System.nanoTime();
      others = next;
      refresh();
    }
  }

  /** Polls all members at once. Completes normally when each has answered or failed. */
  public CompletableFuture<Void> refresh() {
    return CompletableFuture.supplyAsync(
            () -> others.stream().map(this::poll).toArray(CompletableFuture<?>[]::new),
            client.loop())
        .thenCompose(CompletableFuture::allOf);
  }

  /**
   * Polls the members if one has never answered. Completes at once, or on the client's event loop
   * within {@value #FIRST_REPORT_MS} ms. A member that is down causes that delay only in the first
   * minute after this node's start or a change of the membership.
   */
  public CompletableFuture<Void> firstReports() {
    if (others.stream().allMatch(member -> entries.containsKey(member.id()))
        || System.nanoTime() - othersChangedNanos > POLL_NANOS) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> polled = refresh();
    client.loop().schedule(() -> polled.complete(null), FIRST_REPORT_MS);
    return polled;
  }

  /** The reports of the members that have answered within the last seconds, by node id. */
  public Map<Integer, NodeReport> current() {
    Map<Integer, NodeReport> current = new HashMap<>();
    entries.forEach((id, entry) -> {
      if (isYounger(entry, CURRENT_NANOS)) {
        current.put(id, entry.report);
      }
    });
    return current;
  }

  /** The member's latest report, however old. */
  public Optional<NodeReport> latest(int nodeId) {
    return Optional.ofNullable(entries.get(nodeId)).map(Entry::report);
  }

  private static boolean isYounger(Entry entry, long nanos) {
    return !entry.failedSince && System.nanoTime() - entry.nanos < nanos;
  }

  private void pollDue() {
    if (closed) {
      return;
    }
    List<Member> members = others;
    entries.keySet().retainAll(members.stream().map(Member::id).toList());
    for (Member member : members) {
      Entry entry = entries.get(member.id());
      if (entry == null || !isYounger(entry, POLL_NANOS)) {
        poll(member);
      }
    }
    client.loop().schedule(this::pollDue, RETRY_MS);
  }

  private CompletableFuture<?> poll(Member member) {
    polls.values().removeIf(CompletableFuture::isDone);
    return polls.computeIfAbsent(
        member,
        _ ->
            client
                .connect(MemberAddress.of(member), REPLY_TIMEOUT_MS)
                .thenCompose(MemberStatuses::report)
                .exceptionally(_ -> Optional.empty())
                .thenAccept(report -> store(member.id(), report)));
  }

  private static CompletableFuture<Optional<NodeReport>> report(MemberConnection connection) {
    return connection
        .ask(new Request.ListNodes(), REPLY_TIMEOUT_MS)
        .whenComplete((_, _) -> connection.close())
        .thenApply(list -> NodeReport.of(connection.status(), list));
  }

  private void store(int nodeId, Optional<NodeReport> report) {
    if (report.isPresent()) {
      entries.put(nodeId, new Entry(report.get(), System.nanoTime(), false));
    } else {
      entries.computeIfPresent(nodeId, (_, old) -> new Entry(old.report, old.nanos, true));
    }
  }

  @Override
  public void close() {
    closed = true;
    client.close();
  }
}
