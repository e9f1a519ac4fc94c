package org.rale.process.chaos;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.rale.process.Client;
import org.rale.process.Daemon;
import org.rale.process.Ledger;
import org.rale.process.Until;
import org.rale.process.Writer;

/** Named faults with a known expected outcome. */
final class Scenarios {
  /** A scenario and its precondition. */
  record Scenario(Capability needs, Step step) {}

  /** Injects the fault and checks the outcome. */
  interface Step {
    void run() throws Exception;
  }

  /** The nodes' election_timeout_max, as {@link Daemon} configures it. */
  private static final long ELECTION_TIMEOUT_MAX_MS = 600;

  /** The nodes' election_timeout_min. */
  private static final long ELECTION_TIMEOUT_MIN_MS = 300;

  /**
   * A leader steps down within two maximum election timeouts. The rest allows for a tick and for
   * polling; scheduling delays are added separately.
   */
  private static final long STEPS_DOWN_MS = 2 * ELECTION_TIMEOUT_MAX_MS + 200;

  private static final long HOLD_MS = 4000;

  /** Longer than a leader waits for an answer that is not delayed by a disk. */
  private static final int SLOW_SYNC_MS = 1500;

  /** Longer than the longest election timeout. */
  private static final int PAUSE_MS = 700;

  private static final int MAX_CRASH_DELAY_MS = 1000;
  private static final long STOPPED_MS = 10_000;

  private final Testbed testbed;
  private final Hiccups hiccups = new Hiccups();
  private final Map<String, Scenario> byName = new LinkedHashMap<>();

  Scenarios(Testbed testbed, long seed, Duration floodDuration, int crashRounds) {
    this.testbed = testbed;
    byName.put("udp-only-cut", new Scenario(Capability.NAMESPACES, this::udpOnlyCut));
    byName.put("tcp-only-cut", new Scenario(Capability.NAMESPACES, this::tcpOnlyCut));
    byName.put("one-way", new Scenario(Capability.NAMESPACES, this::oneWay));
    byName.put("remove-in-failover", new Scenario(Capability.NAMESPACES, this::removeInFailover));
    byName.put("stopped-leader", new Scenario(Capability.SIGNALS, this::stoppedLeader));
    byName.put(
        "rolling-restart",
        new Scenario(Capability.SIGNALS, () -> rollingRestart("scenario rolling-restart: ")));
    byName.put(
        "crashes", new Scenario(Capability.SIGNALS, () -> crashes(new Random(seed), crashRounds)));
    byName.put("slow-disks", new Scenario(Capability.STRACE, this::slowDisks));
    byName.put("pauses", new Scenario(Capability.SIGNALS, this::pauses));
    byName.put(
        "flood",
        new Scenario(Capability.PLAIN_CLIENTS, () -> new Flood(testbed, seed).run(floodDuration)));
  }

  Map<String, Scenario> byName() {
    return byName;
  }

  /** Heartbeats move to the TCP links and back, without a change of leader. */
  private void udpOnlyCut() throws Exception {
    Daemon leader = testbed.cluster.leader();
    String term = leader.status().get("term");
    List<Daemon> all = testbed.cluster.nodes;
    testbed.fault("udp-only-cut", "scenario udp-only-cut: UDP between all nodes is cut");
    hiccups.forget();
    testbed.net.cut(Net.oneWay(all, all, Net.Traffic.UDP));
    TimeUnit.MILLISECONDS.sleep(HOLD_MS);
    requireLeads(leader, term, "while UDP was cut");
    testbed.requireWrites(testbed.recorder.now());
    testbed.healAndRecover();
    TimeUnit.MILLISECONDS.sleep(HOLD_MS / 2);
    requireLeads(leader, term, "when UDP came back");
  }

  /** A long scheduling delay excuses the loss of leadership. */
  private void requireLeads(Daemon leader, String term, String when) throws IOException {
    Map<String, String> status = leader.status();
    boolean leads = status.get("role").equals("leader") && status.get("term").equals(term);
    if (!leads && hiccups.worstMs() > ELECTION_TIMEOUT_MIN_MS / 2) {
      testbed.say(
          "not judged: the machine paused for "
              + hiccups.worstMs()
              + " ms, and node "
              + leader.id
              + " stepped down in term "
              + term);
    } else if (!leads) {
      throw new AssertionError(
          "node %d led term %s and lost it %s: it is %s of term %s"
              .formatted(leader.id, term, when, status.get("role"), status.get("term")));
    }
  }

  /** S-11: heartbeats still pass but entries don't, so the leader steps down. */
  private void tcpOnlyCut() throws Exception {
    Daemon leader = testbed.cluster.leader();
    testbed.fault(
        "tcp-only-cut", "scenario tcp-only-cut: TCP of leader " + leader.id + " to all is cut");
    testbed.net.cut(Net.between(List.of(leader), testbed.others(leader), Net.Traffic.TCP));
    requireStepDown(leader);
    requireProgressWithout(leader);
    testbed.healAndRecover();
  }

  /** A leader stays while all disks are slow, and hands over when only its own is. */
  private void slowDisks() throws Exception {
    Daemon leader = testbed.cluster.leader();
    String term = leader.status().get("term");
    testbed.fault("slow-disks", "scenario slow-disks: each sync takes " + SLOW_SYNC_MS + " ms");
    hiccups.forget();
    testbed.slowDown(testbed.others(leader), SLOW_SYNC_MS);
    testbed.slowDown(List.of(leader), SLOW_SYNC_MS);
    String lease = leader.ask("LEASE GRANT 2").replace("OK: ", "");
    for (Daemon node : testbed.cluster.nodes) {
      TimeUnit.SECONDS.sleep(1);
      String reply = node.ask("LEASE KEEPALIVE " + lease);
      if (!reply.startsWith("OK") && hiccups.worstMs() <= ELECTION_TIMEOUT_MIN_MS / 2) {
        throw new AssertionError("node " + node.id + " does not renew a lease: " + reply);
      }
    }
    requireLeads(leader, term, "while all disks were slow");
    testbed.healAndRecover();

    Daemon slow = testbed.cluster.leader();
    testbed.fault("slow-disk", "scenario slow-disks: only leader " + slow.id + " has a slow disk");
    testbed.slowDown(List.of(slow), 2 * SLOW_SYNC_MS);
    requireProgressWithout(slow);
    testbed.healAndRecover();
  }

  /** After one node has paused, no pause of any node causes an election. */
  private void pauses() throws Exception {
    Daemon leader = testbed.cluster.leader();
    String term = leader.status().get("term");
    testbed.fault("pauses", "scenario pauses: each node in turn pauses for " + PAUSE_MS + " ms");
    hiccups.forget();
    List<Daemon> order = new ArrayList<>(testbed.others(leader));
    order.addAll(List.of(leader, leader));
    for (Daemon node : order) {
      testbed.pause(node, PAUSE_MS);
      testbed.requireWrites(testbed.recorder.now());
    }
    requireLeads(leader, term, "during the pauses");
    testbed.healAndRecover();
  }

  /** Cuts a leader's outgoing traffic, then a leader's incoming traffic. */
  private void oneWay() throws Exception {
    Daemon unheard = testbed.cluster.leader();
    testbed.fault("one-way", "scenario one-way: leader " + unheard.id + " cannot send");
    testbed.net.cut(Net.oneWay(List.of(unheard), testbed.others(unheard), Net.Traffic.ALL));
    requireStepDown(unheard);
    requireProgressWithout(unheard);
    testbed.healAndRecover();

    Daemon deaf = testbed.cluster.leader();
    testbed.fault("one-way", "scenario one-way: leader " + deaf.id + " cannot receive");
    testbed.net.cut(Net.oneWay(testbed.others(deaf), List.of(deaf), Net.Traffic.ALL));
    requireStepDown(deaf);
    requireProgressWithout(deaf);
    testbed.healAndRecover();
  }

  /**
   * Removes a live member while the leader is cut off. That would lose the majority, so a new
   * leader must not assume that all other members are online.
   */
  private void removeInFailover() throws Exception {
    Daemon old = testbed.cluster.leader();
    Daemon member = testbed.others(old).get(0);
    testbed.fault(
        "remove-in-failover",
        "scenario remove-in-failover: leader %d is cut off, and REMOVE %d asked at node %d"
            .formatted(old.id, member.id, member.id));
    testbed.net.cut(Net.between(List.of(old), testbed.others(old), Net.Traffic.ALL));
    Operator operator = new Operator(testbed);
    testbed.say("the answer: " + operator.remove(member, member));
    requireProgressWithout(old);
    testbed.heal();
    operator.addAll();
    testbed.requireRecovery();
  }

  private void requireStepDown(Daemon leader) throws IOException {
    hiccups.forget();
    long began = System.nanoTime();
    String term = leader.status().get("term");
    // Earlier pauses may have raised the timeout.
    long raisedMs =
        Long.parseLong(leader.status().get("election_timeout_ms")) - ELECTION_TIMEOUT_MIN_MS;
    Map<String, String> status;
    do {
      status = leader.status();
    } while (status.get("role").equals("leader")
        && status.get("term").equals(term)
        && millisSince(began) < Until.PATIENCE.toMillis());
    long tookMs = millisSince(began);
    testbed.say("node " + leader.id + " stepped down in term " + term + " after " + tookMs + " ms");
    long mostMs = STEPS_DOWN_MS + raisedMs + hiccups.worstMs();
    if (tookMs > mostMs) {
      throw new AssertionError(
          "node %d stepped down after %d ms, more than %d ms".formatted(leader.id, tookMs, mostMs));
    }
  }

  private static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }

  /** Requires that the other nodes elect a leader and acknowledge writes. */
  private void requireProgressWithout(Daemon old) throws InterruptedException {
    long began = testbed.recorder.now();
    Until.holds("a leader of the others", () -> testbed.leader(testbed.others(old)).isPresent());
    testbed.requireWrites(testbed.recorder.now());
    testbed.say(
        String.format(
            Locale.ROOT,
            "the others write without node %d after %.3f s",
            old.id,
            (testbed.recorder.now() - began) / 1e6));
    TimeUnit.MILLISECONDS.sleep(HOLD_MS / 4);
  }

  /** Suspends the leader for ten seconds under load. */
  private void stoppedLeader() throws Exception {
    Daemon old = testbed.cluster.leader();
    long began = System.nanoTime();
    testbed.fault("stopped-leader", "scenario stopped-leader: leader " + old.id + " is suspended");
    testbed.stop(old);
    requireProgressWithout(old);
    TimeUnit.MILLISECONDS.sleep(STOPPED_MS - millisSince(began));
    testbed.healAndRecover();
    Until.holds("node " + old.id + " knows a leader", () -> !old.says("leader_id", "-1"));
  }

  /** Kills all nodes, the leader or any node in turn, and reads back every acknowledged write. */
  private void crashes(Random random, int rounds) throws Exception {
    List<Daemon> nodes = testbed.cluster.nodes;
    Ledger ledger = new Ledger();
    List<Writer> writers =
        nodes.stream().map(node -> new Writer(node.id, nodes, ledger).start()).toList();
    try {
      for (int round = 0; round < rounds; round++) {
        TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_CRASH_DELAY_MS));
        List<Daemon> victims =
            switch (round % 3) {
              case 0 -> nodes;
              case 1 -> List.of(testbed.cluster.leader());
              default -> List.of(nodes.get(random.nextInt(nodes.size())));
            };
        testbed.fault(
            "crash",
            "scenario crashes: kill -9 of " + victims.stream().map(node -> node.id).toList());
        testbed.kill(victims);
        if (victims.size() == 1 && random.nextBoolean()) {
          requireProgressWithout(victims.get(0));
        }
        testbed.healAndRecover();
        try (Client client = testbed.cluster.leader().connect()) {
          testbed.say(ledger.check(client) + " keys read back; " + ledger.counts());
        }
        if (!ledger.faults().isEmpty()) {
          throw new AssertionError(String.join("\nFAULT: ", ledger.faults()));
        }
      }
    } finally {
      writers.forEach(Writer::stop);
    }
  }

  /** Restarts each node gracefully, the leader last, as docs/operate/OPERATIONS.md describes. */
  void rollingRestart(String name) throws Exception {
    Daemon leader = testbed.cluster.leader();
    testbed.fault("rolling-restart", name + "all restart, the leader " + leader.id + " last");
    for (Daemon node : testbed.others(leader)) {
      restart(node);
    }
    restart(leader);
    testbed.healAndRecover();
  }

  private void restart(Daemon node) throws Exception {
    testbed.restart(node);
    long committed = Long.parseLong(testbed.cluster.leader().status().get("commit_index"));
    testbed.requireCaughtUp(node, committed);
  }
}
