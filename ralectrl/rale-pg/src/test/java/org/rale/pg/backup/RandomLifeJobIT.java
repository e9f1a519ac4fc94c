package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Order;
import org.rale.pg.backup.Ledger.Moment;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.session.Tools;
import org.rale.pg.supervisor.Installation;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

/**
 * Gives a database a random {@link Life}, and restores it to random times, on its own server and on
 * a new cluster. Each restore must have exactly the contents in the {@link Ledger}, or refuse where
 * that shows the target to be unreachable or ambiguous. Some are repeated as a copy, or in place. A
 * seed repeats the events, but not their timing.
 */
@JobTests
final class RandomLifeJobIT {
  private static final int RESTORES = Integer.getInteger("rale.jobs.restores", 0);

  private static final String CONTENTS =
      """
      select word from ledger
      union all select relname from pg_class where relname ~ '^table[0-9]'
      union all select datname || case when datconnlimit = -2 then ' (invalid)' else '' end
        from pg_database where datname ~ '^database'
      """;

  private SplittableRandom random;
  private Life life;
  private Ledger ledger;
  private TestServer spare;
  private int round;
  private int restored;
  private int refused;

  static LongStream seeds() {
    return Stream.of(System.getProperty("rale.jobs.seeds").split(",")).mapToLong(Long::parseLong);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void restoreHasTheLedgersRowsOrRefusesForAReason(
      long seed, TestCluster cluster, TestReporter reporter) throws Exception {
    random = new SplittableRandom(seed);
    life = new Life(cluster, random);
    ledger = life.ledger;
    spare = cluster.another().add(Installation.CURRENT);
    spare.complete(new Job.Initdb());
    try {
      for (round = 0; round < RESTORES; round++) {
        step();
        step();
        switch (random.nextInt(6)) {
          case 0 -> restoreToPrintedTime();
          case 1 -> restoreAfterQuietNight();
          case 2 -> {
            life.failOver(/* diverging= */ true);
            restore(ledger.moments.get(ledger.last().number() - 1), random.nextBoolean());
          }
          default -> restore(recentMoment(), random.nextBoolean());
        }
        life.judgeExpiry();
      }
    } catch (Exception | AssertionError e) {
      throw new AssertionError(String.join("\n", life.story), e);
    }
    reporter.publishEntry(restored + " restored, " + refused + " refused");
  }

  private void step() throws Exception {
    switch (random.nextInt(21)) {
      case 0, 1 -> life.createOrDrop("table");
      case 2, 3, 4 -> life.createOrDrop("database");
      case 5, 6, 7 -> life.backUp(random.nextBoolean());
      case 8, 9 -> life.failOver(random.nextBoolean());
      case 10 -> life.openStrayCopy(recentMoment());
      case 11 -> life.harmSegment(random.nextBoolean());
      case 12 -> {
        life.backUp(random.nextBoolean());
        life.damageLastBackup();
      }
      case 13 -> life.changeKeep();
      case 14, 15 -> {
        if (random.nextBoolean()) {
          life.changeKeep();
        }
        life.restoreStore();
        life.backUp(true);
      }
      case 16, 17 -> {
        life.harmFullBackup();
        life.backUp(random.nextInt(4) == 0);
      }
      default -> life.insert();
    }
  }

  /** Older ones have often expired. */
  private Moment recentMoment() {
    int count = ledger.moments.size();
    return life.any(
        ledger.moments.subList(Math.max(1, random.nextBoolean() ? count - 3 : 0), count));
  }

  /** On the primary, the restore itself would end the quiet with a commit. */
  private void restoreAfterQuietNight() throws Exception {
    life.insert();
    life.backUpQuietly(random.nextBoolean());
    if (random.nextInt(4) > 0) {
      life.damageLastBackup();
    }
    restore(ledger.last(), /* onSpare= */ true);
    life.insert();
  }

  private void restore(Moment target, boolean onSpare) throws Exception {
    TestServer server = onSpare ? spare : life.primary();
    boolean isLast = target.number() == ledger.last().number();
    boolean latest =
        isLast && !ledger.quiet.contains(target.number()) && (onSpare || random.nextBoolean());
    List<String> order = new ArrayList<>();
    if (!latest) {
      order.add(micros(target.time()));
    }
    life.story.add(
        "trying %d%s on the %s"
            .formatted(target.number(), latest ? " as latest" : "", onSpare ? "spare" : "primary"));

    Order.Reply reply = prepare(server, order);
    if (reply.state() == Order.Reply.State.FAILED
        && onSpare
        && target.number() >= ledger.disputedFrom) {
      Moment next = ledger.moments.get(target.number() + (isLast ? 0 : 1));
      order.add(
          "timeline=" + (next.parent().number() == target.number() ? next : target).timeline());
      reply = prepare(server, order);
    }
    if (reply.state() == Order.Reply.State.FAILED) {
      refused++;
      assertThat(ledger.backupFor(target))
          .as("the usable backups, given \"%s\"", reply.message())
          .isEmpty();
      assertThat(new Staging(server.host()).plan()).isNull();
    } else {
      restored++;
      assertThat(prepared(server))
          .as("the result of %s", reply)
          .containsExactlyInAnyOrderElementsOf(target.contents());
      if (round % 5 == 4 && onSpare && !reply.text("last-commit").isEmpty()) {
        repeatToLastCommit(reply, target);
      } else if (round % 5 == 2) {
        try (TestCopy copy = TestCopy.in(spare.disk().resolve("copy"), spare)) {
          copy.open(
              life.repository().policy(),
              latest ? Optional.empty() : Optional.of(target.time()),
              reply.number("timeline"));
          assertThat(copy.sql(CONTENTS))
              .as("the copy")
              .containsExactlyInAnyOrderElementsOf(target.contents());
        }
      } else if (onSpare && round % 2 == 1) {
        // The files are left from the last such restore, which may be of any time and timeline.
        prepareInPlace(spare, order);
        spare.complete(new Job.Convert(TestServer.ORDER));
        Disk.unmark(new Staging(spare.host()).database().resolve("standby.signal"));
        assertThat(prepared(spare))
            .as("the result in place")
            .containsExactlyInAnyOrderElementsOf(target.contents());
        spare.complete(new Job.Revert());
      }
      if (!onSpare && random.nextInt(3) == 0) {
        if (round % 2 == 1) {
          prepareInPlace(server, order);
        }
        life.cutOver(target);
      }
    }
    new Staging(server.host()).discard();
    assertThat(life.primary().sql(CONTENTS))
        .containsExactlyInAnyOrderElementsOf(ledger.last().contents());
  }

  /** The time that a restore reports must lead to the same rows, unless it lies in the backup. */
  private void repeatToLastCommit(Order.Reply first, Moment target) throws Exception {
    Instant printed = Instant.parse(first.text("last-commit"));
    if (!printed.isBefore(life.backup(first.text("backup")).ended())) {
      life.story.add("again to " + printed);
      Order.Reply reply =
          prepare(spare, List.of(micros(printed), "timeline=" + first.number("timeline")));
      assertThat(reply.state()).as(reply.message()).isEqualTo(Order.Reply.State.DONE);
      assertThat(prepared(spare)).containsExactlyInAnyOrderElementsOf(target.contents());
    }
  }

  /** A listing can't know of damaged files, and prints times that may fall within a step. */
  private void restoreToPrintedTime() throws Exception {
    life.insert();
    Tools tools = new Tools(spare.host(), new Runner(spare.host()));
    BackupPolicy policy = life.repository().policy();
    Stanza stanza = new Stanza(tools, policy, life.story::add);
    Catalog catalog = stanza.catalog();
    Catalog.Database database = catalog.current().orElseThrow();
    List<Period.Range> ranges;
    try (WalDump events = new WalDump(tools, stanza, database)) {
      Branches branches =
          new Branches(new ArchivedWal(stanza, catalog, database), events, Optional.empty());
      ranges =
          branches.candidates().size() > 1
              ? List.of()
              : Period.ranges(Period.leadingTo(branches.candidates().get(0), branches), branches);
    }
    if (ranges.isEmpty() || ledger.damaged.stream().anyMatch(Files::exists)) {
      restore(recentMoment(), random.nextBoolean());
      return;
    }
    Period.Range range = life.any(ranges);
    Instant time = life.any(List.of(range.from(), range.to(), range.to()));
    life.story.add("trying " + time + " of " + ranges);
    Order.Reply reply = prepare(spare, List.of(micros(time)));
    assertThat(reply.state()).as(reply.message()).isEqualTo(Order.Reply.State.DONE);
    boolean isEnd =
        time.equals(ranges.get(ranges.size() - 1).to())
            && ledger.backupFor(ledger.last()).isPresent();
    Moment before = isEnd ? ledger.last() : ledger.at(time);
    Moment after = ledger.moments.get(Math.min(before.number() + 1, ledger.last().number()));
    assertThat(List.of(before.contents(), after.contents())).contains(Set.copyOf(prepared(spare)));
    restored++;
  }

  private void prepareInPlace(TestServer server, List<String> target) throws IOException {
    life.story.add("again in place");
    Order.Reply reply =
        prepare(server, Stream.concat(target.stream(), Stream.of("in-place=true")).toList());
    assertThat(reply.state()).as(reply.message()).isEqualTo(Order.Reply.State.DONE);
  }

  private static String micros(Instant time) {
    return "micros=" + ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }

  private Order.Reply prepare(TestServer server, List<String> target) throws IOException {
    List<String> order = new ArrayList<>(target);
    order.addAll(
        List.of(
            life.repository().argument(),
            "leader=" + server.name(),
            "reserved=" + life.nextTimeline()));
    return server.run(Order.Task.PREPARE_RESTORE, order.toArray(String[]::new));
  }

  private static List<String> prepared(TestServer server) throws Exception {
    Path database = new Staging(server.host()).database();
    Tools tools = new Tools(server.host(), new Runner(server.host()));
    try (PrivateServer opened =
        PrivateServer.start(
            tools, database, database, List.of("archive_mode=on", "shared_buffers=8MB"))) {
      opened.awaitReady(segment -> {});
      List<String> contents = opened.query("set search_path = public; " + CONTENTS);
      opened.stop();
      return contents;
    }
  }
}
