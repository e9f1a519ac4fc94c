package org.rale.process.lab;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/** What the clients saw, and the verdicts on it. Times are those of {@link System#nanoTime}. */
public final class History {
  /** One start of PostgreSQL. Once writable, it stays so until it ends. */
  public record Instance(String server, String started) {}

  public record Commit(long id, Instance instance, long sent, long acknowledged) {}

  /**
   * An instance became writable no later than its first such reply, and still was when the last
   * such request was sent. A slow client therefore can't cause a false verdict.
   */
  private record Span(long firstReply, long lastRequest) {}

  record Period(long from, long to) {}

  private final Map<Instance, Span> writable = new java.util.LinkedHashMap<>();
  private final List<Commit> commits = new ArrayList<>();
  private long staleAnswers;

  synchronized void sawWritable(Instance instance, long sent, long received) {
    Span own =
        writable.merge(
            instance,
            new Span(received, sent),
            (known, added) ->
                new Span(Math.min(known.firstReply, received), Math.max(known.lastRequest, sent)));
    if (writable.values().stream()
        .anyMatch(other -> own.firstReply < other.firstReply && other.firstReply < sent)) {
      staleAnswers++;
    }
  }

  synchronized long staleAnswers() {
    return staleAnswers;
  }

  synchronized void add(Commit commit) {
    commits.add(commit);
  }

  synchronized List<Commit> commits() {
    return List.copyOf(commits);
  }

  synchronized void forget(List<Commit> discarded) {
    commits.removeAll(new HashSet<>(discarded));
  }

  synchronized int primaries() {
    return writable.size();
  }

  /** Describes each pair of instances that were writable at once. */
  synchronized List<String> overlaps() {
    List<String> found = new ArrayList<>();
    writable.forEach((one, earlier) ->
        writable.forEach((other, later) -> {
          if (earlier.firstReply < later.firstReply && later.firstReply < earlier.lastRequest) {
            found.add(
                "two writable servers: %s still was %d ms after %s"
                    .formatted(one, (earlier.lastRequest - later.firstReply) / 1_000_000, other));
          }
        }));
    return found;
  }

  /**
   * Describes each pair of instances of two sites that were writable at once outside the periods.
   */
  List<String> overlapsWith(History other, List<Period> allowed) {
    List<String> found = new ArrayList<>();
    Map<Instance, Span> theirs = other.spans();
    for (Map.Entry<Instance, Span> own : spans().entrySet()) {
      theirs.forEach((instance, span) -> {
        long from = Math.max(own.getValue().firstReply, span.firstReply);
        long to = Math.min(own.getValue().lastRequest, span.lastRequest);
        // A single answer makes a span that ends before it begins.
        boolean overlap =
            own.getValue().firstReply < span.firstReply
                ? from < own.getValue().lastRequest
                : from < span.lastRequest;
        if (overlap && allowed.stream().noneMatch(each -> each.from <= from && to <= each.to)) {
          found.add(
              "two writable sites: %s and %s, for %d ms"
                  .formatted(own.getKey(), instance, Math.max(0, to - from) / 1_000_000));
        }
      });
    }
    return found;
  }

  private synchronized Map<Instance, Span> spans() {
    return Map.copyOf(writable);
  }

  /** Whether the commit was among the last of an instance that was then replaced. */
  synchronized boolean precedesFailover(Commit commit, Duration window) {
    return commits.stream()
            .anyMatch(later -> !later.instance.equals(commit.instance) && later.sent > commit.sent)
        && commits.stream()
            .noneMatch(later ->
                later.instance.equals(commit.instance)
                    && later.sent - commit.sent > window.toNanos());
  }

  /** Whether 15 of the commits were acknowledged in the last two seconds. */
  public static boolean isBrisk(List<Commit> commits) {
    long since = System.nanoTime() - Duration.ofSeconds(2).toNanos();
    return commits.stream().filter(commit -> commit.acknowledged > since).count() >= 15;
  }

  /** Returns the time from the first moment to the end of the last gap that exceeds the limit. */
  public static Duration untilLastGap(List<Commit> commits, Duration limit, long from, long to) {
    long end = from;
    long last = from;
    for (long time : acknowledgments(commits, from, to)) {
      end = time - last > limit.toNanos() ? time : end;
      last = time;
    }
    return Duration.ofNanos(end - from);
  }

  /** Returns the longest time without an acknowledgment between two moments. */
  public static Duration longestGap(List<Commit> commits, long from, long to) {
    long longest = 0;
    long last = from;
    for (long time : acknowledgments(commits, from, to)) {
      longest = Math.max(longest, time - last);
      last = time;
    }
    return Duration.ofNanos(Math.max(longest, to - last));
  }

  private static long[] acknowledgments(List<Commit> commits, long from, long to) {
    return commits.stream()
        .mapToLong(Commit::acknowledged)
        .filter(each -> each > from && each <= to)
        .sorted()
        .toArray();
  }
}
