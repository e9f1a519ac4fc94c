package org.rale.raled.members;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.rale.raft.Member;
import org.rale.raled.auth.Access;
import org.rale.raled.security.SecurityContext;
import org.rale.request.Request;

/**
 * Asks the other members for STATUS and LIST, as any client does. Only the leader knows how far
 * each member is, and only a member knows why it lags.
 */
public final class MemberStatuses {
  private static final int ANSWER_MS = 1_000;

  /** An answer counts for so long if the next one is late. */
  private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private record Answer(NodeReport report, long nanos) {}

  private final Executor threads;
  private final Access access;
  private final SecurityContext protection;
  private final Map<Integer, Answer> answers = new ConcurrentHashMap<>();
  private final Map<Integer, CompletableFuture<Void>> underWay = new ConcurrentHashMap<>();

  public MemberStatuses(Executor threads, Access access, SecurityContext protection) {
    this.threads = threads;
    this.access = access;
    this.protection = protection;
  }

  /**
   * Asks all at the same time, and returns what is known after {@code patienceMs} at most, by node
   * id. Called by one thread at a time.
   */
  public Map<Integer, NodeReport> ask(List<Member> members, int patienceMs) {
    List<CompletableFuture<Void>> asked =
        members.stream()
            .map(
                member ->
                    // A machine that is gone lets its callers wait. Only one of them does.
                    underWay.computeIfAbsent(
                        member.id(), id -> CompletableFuture.runAsync(() -> ask(member), threads)))
            .toList();
    try {
      CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
          .get(patienceMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      // The others have answered.
    }
    underWay.values().removeIf(CompletableFuture::isDone);
    Map<Integer, NodeReport> known = new HashMap<>();
    long now = System.nanoTime();
    for (Member member : members) {
      Answer answer = answers.get(member.id());
      if (answer != null && now - answer.nanos < KEPT_NANOS) {
        known.put(member.id(), answer.report);
      }
    }
    return known;
  }

  private void ask(Member member) {
    NodeReport report = null;
    try (MemberClient client = access.dial(MemberAddress.of(member), protection)) {
      report =
          NodeReport.of(
              client.ask(new Request.Status(), ANSWER_MS),
              client.ask(new Request.ListNodes(), ANSWER_MS));
    } catch (IOException e) {
      // It is away, or it is no raled of ours.
    }
    if (report == null) {
      answers.remove(member.id());
    } else {
      answers.put(member.id(), new Answer(report, System.nanoTime()));
    }
  }
}
