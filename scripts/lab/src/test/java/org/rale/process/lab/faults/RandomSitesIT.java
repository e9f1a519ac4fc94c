package org.rale.process.lab.faults;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;
import org.rale.process.lab.TwoSites;
import org.rale.process.lab.WithCluster;

/**
 * Two sites go through {@code rale.lab.rounds} random events, each with what the earlier ones have
 * left behind. The seed repeats the choices, but not the timing.
 */
class RandomSitesIT {
  private enum Event {
    SWITCH,
    LOST_LINK,
    FAILOVER,
    RESTORED_STORE,
    DRILL,
    DISASTER,
    TAKE_BACK
  }

  /** What strikes while a command of a switch runs. */
  private enum Mishap {
    KILLED_COMMAND,
    CUT_LINK,
    HELD_LINK,
    SLOW_LINK,
    CRASH_HERE,
    CRASH_THERE,
    POWER_LOSS_HERE,
    POWER_LOSS_THERE
  }

  private static final Duration PATIENCE = Duration.ofMinutes(3);

  /** Each step has a time limit, so the whole needs none. */
  @ClusterTest
  @WithCluster(
      servers = 2,
      mode = "on",
      paired = true,
      seeded = true,
      limitSeconds = Integer.MAX_VALUE)
  void twoSitesSurviveRandomEvents(TwoSites sites) {
    new Sequence(sites).run(Integer.getInteger("rale.lab.rounds", 4));
  }

  private static final class Sequence {
    private final TwoSites sites;
    private final SiteProcedures procedures;
    private final long seed;
    private final Random random;
    private PgCluster writer;

    Sequence(TwoSites sites) {
      this.sites = sites;
      procedures = new SiteProcedures(sites);
      seed = sites.first().spec().database().seed();
      // The first numbers of Random differ little between neighboring seeds.
      random = new Random(new SplittableRandom(seed).nextLong());
      writer = sites.first();
    }

    /** Every other event is a switch, and the others take turns. */
    void run(int rounds) {
      SiteProcedures.backUpStore(sites.first());
      SiteProcedures.backUpStore(sites.second());
      List<Event> others = new ArrayList<>(List.of(Event.values()));
      others.remove(Event.SWITCH);
      Collections.shuffle(others, random);
      for (int round = 0; round < rounds; round++) {
        Event event = round % 2 == 0 ? Event.SWITCH : others.get(round / 2 % others.size());
        tell("round %d: %s, while %s writes".formatted(round + 1, event, writer));
        writer = happen(event, sites.other(writer));
        sites.healAll();
        sites.awaitFollowing(sites.other(writer));
        sites.requireNoViolation(writer);
      }
    }

    private void tell(String line) {
      sites.note(line);
      System.out.println("seed " + seed + ", " + line);
    }

    /** Returns the site that writes afterwards. */
    private PgCluster happen(Event event, PgCluster follower) {
      return switch (event) {
        case SWITCH -> {
          runThroughMishap(writer, "demote");
          runThroughMishap(follower, "promote");
          yield follower;
        }
        case LOST_LINK -> {
          Baseline before = writer.baseline();
          Fault loss = random.nextBoolean() ? sites.trunk().cut() : sites.trunk().hold();
          writer.awaitWritesAfter(upTo(12_000));
          loss.heal();
          before.assertSamePrimary();
          yield writer;
        }
        case FAILOVER -> {
          procedures.failOverBehind(follower);
          yield writer;
        }
        case RESTORED_STORE -> {
          SiteProcedures.restoreStore(pick(List.of(writer, follower)));
          yield writer;
        }
        case DRILL -> {
          PgCluster demoted = pick(List.of(writer, follower));
          procedures.drill(follower, demoted);
          yield sites.other(demoted);
        }
        case DISASTER -> {
          procedures.survive(writer);
          yield follower;
        }
        case TAKE_BACK -> {
          procedures.takeBack(writer);
          yield writer;
        }
      };
    }

    /** Afterwards the command is repeated until it succeeds. It never needs force. */
    private void runThroughMishap(PgCluster site, String name) {
      String[] command = SiteProcedures.command(name);
      Server console = pick(site.servers());
      Mishap mishap = pick(List.of(Mishap.values()));
      Duration delay = upTo(2500);
      Duration duration = upTo(4000);
      int victim = random.nextInt(site.servers().size());
      tell(
          "  %s on %s: %s after %d ms, for %d ms"
              .formatted(name, console, mishap, delay.toMillis(), duration.toMillis()));
      Job job = console.startRalePg(command);
      LockSupport.parkNanos(delay.toNanos());
      Fault fault =
          switch (mishap) {
            case KILLED_COMMAND -> {
              console.process(job.pid()).trySignal("KILL");
              yield Fault.SELF_HEALING;
            }
            case CUT_LINK -> sites.trunk().cut();
            case HELD_LINK -> sites.trunk().hold();
            case SLOW_LINK ->
                Fault.all(
                    List.of(sites.trunk().delay(Duration.ofMillis(600)), sites.trunk().lose(5)));
            case CRASH_HERE -> primaryOr(site, victim).killAgentAndPostgres();
            case CRASH_THERE -> primaryOr(sites.other(site), victim).killAgentAndPostgres();
            case POWER_LOSS_HERE -> primaryOr(site, victim).powerOff();
            case POWER_LOSS_THERE -> primaryOr(sites.other(site), victim).powerOff();
          };
      fault.healAfter(duration);
      if (!job.await().succeeded()) {
        Until.holds(
            "site " + name + " succeeds",
            PATIENCE,
            () -> !console.ralePg(command).require().isEmpty());
      }
    }

    private static Server primaryOr(PgCluster site, int index) {
      return site.servers().stream()
          .filter(Server::isPrimary)
          .findFirst()
          .orElse(site.servers().get(index));
    }

    private <T> T pick(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    private Duration upTo(int millis) {
      return Duration.ofMillis(random.nextInt(millis));
    }
  }
}
