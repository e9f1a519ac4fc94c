package org.rale.pg.loop;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.Update;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.config.StoreSettings;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.EndpointCheck;
import org.rale.pg.store.StoreChannel;
import org.rale.pg.store.StoreWatch;
import org.rale.pg.store.WitnessConnections;
import org.slf4j.Logger;

/**
 * The agent's threads that talk to raled: one makes the exchanges, one watches the keys, two try
 * the endpoints that are not in use, one asks the witnesses, and one follows raled's members and
 * the history. No method waits for raled, except {@link #connect} and {@link #revoke}.
 */
final class StoreThreads {
  private static final Duration WATCH = Duration.ofSeconds(5);
  private static final long CHECK_MS = 60_000;

  /** The wait for the first check, and while an endpoint fails. */
  private static final long RECHECK_MS = 8000;

  private static final long RETURN_MS = 1000;
  private static final long MEMBERS_MS = 3000;
  private static final long REVOKE_MS = 5000;

  /** Leaves time to deliver the answer. */
  private static final Duration WITNESSES = Duration.ofMillis(Action.AskWitnesses.TIMEOUT_MS - 50);

  private final String cluster;
  private final Logger log;
  private final MemberWatch members;
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final BlockingQueue<Work> questions = new LinkedBlockingQueue<>();
  private final Semaphore reconfigured = new Semaphore(0);
  private volatile Settings settings;
  private volatile StoreChannel channel;
  private volatile @Nullable WitnessConnections witnesses;
  private volatile List<Problem> warnings = List.of();

  private volatile List<PrimaryChange> history = List.of();

  /** The timeline of the primary that has completed its promotion, and so has recorded it. */
  private volatile long timeline;

  /** Only the thread that follows the members uses this. */
  private long historyTimeline;

  /** Only the thread of the exchanges uses this. */
  private ClusterStore store;

  interface Work {
    void run() throws InterruptedException;
  }

  StoreThreads(Settings settings, Logger log) {
    this.cluster = settings.cluster();
    this.log = log;
    this.members = new MemberWatch(log);
    this.settings = settings;
    channel = new StoreChannel(settings.storeWithMembers(), log::warn);
    store = ClusterStore.forDecisions(channel, cluster);
  }

  /**
   * Starts the threads.
   *
   * @param changed is called when a key of the cluster may have changed
   */
  void start(Runnable changed) {
    StoreWatch watch = new StoreWatch(() -> channel, cluster);
    witnesses = new WitnessConnections(channel, cluster);
    repeat("witnesses", () -> questions.take().run());
    startExchanges();
    repeat(
        "watch",
        () -> {
          if (watch.await(WATCH)) {
            changed.run();
          }
        });
    repeat("endpoints", this::checkEndpoints);

    repeat(
        "members",
        () -> {
          Thread.sleep(MEMBERS_MS);
          if (members.update(settings)) {
            reconnect();
          }
          readHistoryIfDue();
        });
    repeat(
        "first-endpoint",
        () -> {
          Thread.sleep(RETURN_MS);
          channel.tryFirst(cluster);
        });
  }

  /** Starts only the thread of {@link #exchange}. */
  void startExchanges() {
    repeat("store", () -> tasks.take().run());
  }

  /**
   * Opens the connection of the exchanges before their thread starts, and reads the cluster.
   *
   * @return null if no raled answers
   */
  @Nullable ClusterState connect() {
    try {
      return store.read();
    } catch (Failure e) {
      return null;
    }
  }

  /** Starts a daemon thread that does the work over and over. */
  static void repeat(String name, Work work) {
    Thread.ofPlatform()
        .name(name)
        .daemon()
        .start(() -> {
          try {
            while (true) {
              work.run();
            }
          } catch (InterruptedException e) {
            throw new IllegalStateException("nothing interrupts this thread", e);
          }
        });
  }

  /** Begins an exchange. The result is passed on in the thread that made it. */
  void exchange(Action.Exchange exchange, long ttlMs, Consumer<AgentInput> result) {
    tasks.add(() -> result.accept(exchange(store, exchange, ttlMs)));
  }

  static AgentInput exchange(ClusterStore store, Action.Exchange exchange, long newTtlMs) {
    Update update = exchange.update();
    boolean written = false;
    String writeError = "";
    try {
      written = update != null && store.write(update);
    } catch (Failure e) {
      writeError = e.sentence();
    }
    try {
      boolean isNew = exchange.lease() == 0;
      long lease = isNew ? store.grant(newTtlMs) : exchange.lease();
      long ttlMs = isNew ? newTtlMs : exchange.renew() ? store.renew(lease) : 0;
      return exchange.renew() && ttlMs == 0
          ? new AgentInput.LeaseEnded()
          : new AgentInput.Exchanged(lease, ttlMs, store.read(), written, writeError);
    } catch (Failure e) {
      return new AgentInput.StoreFailed(e.sentence());
    }
  }

  /** Begins {@link Action.AskWitnesses}. The result is passed on in another thread. */
  void askWitnesses(Consumer<AgentInput> result) {
    Deadline deadline = Deadline.in(WITNESSES);
    questions.add(
        () -> result.accept(Objects.requireNonNull(witnesses).ask(settings.node(), deadline)));
  }

  /** Uses these endpoints and credentials from the next exchange on. */
  void configure(Settings reloaded) {
    settings = reloaded;
    reconnect();
  }

  /** The caller reads the file, so that no disk can delay an exchange. */
  private synchronized void reconnect() {
    StoreSettings current = settings.storeWithMembers();
    tasks.add(() -> {
      channel.close();
      channel = new StoreChannel(current, log::warn);
      store = ClusterStore.forDecisions(channel, cluster);
      Objects.requireNonNull(witnesses).close();
      witnesses = new WitnessConnections(channel, cluster);
      reconfigured.release();
    });
  }

  /** Ends a lease, and waits a few seconds at most. */
  void revoke(long lease) throws InterruptedException {
    FutureTask<Boolean> task =
        new FutureTask<>(() -> {
          store.revoke(lease);
          return true;
        });
    tasks.add(task);
    try {
      task.get(REVOKE_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      log.warn("could not revoke the lease; another server can take over when it expires");
    }
  }

  void observe(ClusterState cluster) {
    AgentReport leader = cluster.leader();
    if (leader != null && leader.state() == AgentReport.State.PRIMARY) {
      timeline = leader.timeline();
    }
  }

  private void readHistoryIfDue() {
    long wanted = timeline;
    if (wanted != historyTimeline && settings.httpPort().number() != 0) {
      try (StoreChannel own = new StoreChannel(settings.storeWithMembers(), warning -> {})) {
        history = new ClusterStore(own, cluster).history();
        historyTimeline = wanted;
      } catch (Failure e) {
        // The next round tries again.
      }
    }
  }

  /** Returns the recorded promotions, the oldest first. */
  List<PrimaryChange> history() {
    return history;
  }

  /** Returns what is wrong with the setting rale, and with the store. */
  List<Problem> warnings() {
    return Stream.concat(warnings.stream(), members.warning().stream()).toList();
  }

  /** A raled may be restarting, so an endpoint is reported only if it fails twice in a row. */
  private void checkEndpoints() throws InterruptedException {
    Set<String> failedBefore = Set.of();
    Set<String> logged = new HashSet<>();
    long waitMs = RECHECK_MS;
    while (true) {
      reconfigured.tryAcquire(waitMs, TimeUnit.MILLISECONDS);
      Map<String, Problem> unusable = EndpointCheck.unusable(channel, cluster);
      Set<String> failed = Set.copyOf(unusable.keySet());
      waitMs = failed.isEmpty() ? CHECK_MS : RECHECK_MS;
      unusable.keySet().retainAll(failedBefore);
      failedBefore = failed;
      EndpointCheck.withoutSpare(channel).ifPresent(warning -> unusable.put("", warning));
      // The reason for one lost machine keeps changing, so each endpoint is logged once.
      logged.retainAll(unusable.keySet());
      unusable.forEach((endpoint, warning) -> {
        if (logged.add(endpoint)) {
          log.warn(warning.text());
        }
      });
      warnings = List.copyOf(unusable.values());
    }
  }
}
