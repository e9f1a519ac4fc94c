package org.rale.pg.sim;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ArchiveRetention;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.sites.SitePairing;
import org.rale.sim.SimFailure;

/**
 * Plays a script from src/test/resources/scenarios in the simulator, with all judges watching. The
 * README there describes the language.
 */
final class Scenario {
  static final Path DIRECTORY = Path.of("src/test/resources/scenarios");

  /** A script is played with several seeds, which vary only its latencies. */
  private static final int SEEDS = Integer.getInteger("rale.scenario.seeds", 4);

  private static final long DEFAULT_WAIT_MS = 60_000;
  private static final long FOREVER_MS = 86_400_000;
  private static final int SHOWN_EVENTS = Integer.getInteger("rale.scenario.events", 60);

  private final World world;
  private final ScenarioConditions conditions;

  /** How many changes the backup of the store has. */
  private int backup;

  /** Plays the lines that begin with "second". */
  private @Nullable Scenario second;

  private Scenario(World world) {
    this.world = world;
    conditions = new ScenarioConditions(world);
    world.clientsAreBusy = true;
    world.machines.forEach(machine -> machine.retention = ArchiveRetention.ALL);
    world.commits.configured(world.plan.mode());
    world.faults.beginScript();
  }

  /**
   * @throws AssertionError with the line and the last events, if an expectation or a judge fails
   */
  static void run(String name) {
    // Each simulated hour takes seconds.
    boolean lengthy = read(name).stream().anyMatch(line -> line.get(0).equals("copy-time"));
    for (long seed = 1; seed <= (lengthy ? 1 : SEEDS); seed++) {
      play(name, seed, false);
    }
  }

  /** Returns the words of each line, without comments. */
  private static List<List<String>> read(String name) {
    try {
      return Files.readAllLines(DIRECTORY.resolve(name + ".scenario")).stream()
          .map(line -> line.replaceFirst("#.*", "").strip())
          .filter(line -> !line.isEmpty())
          .map(line -> List.of(line.split(" +")))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void play(String name, long seed, boolean traced) {
    List<List<String>> lines = read(name);
    Scenario scenario = new Scenario(new World(plan(lines.get(0), seed), traced));
    for (List<String> line : lines) {
      String text = String.join(" ", line);
      try {
        scenario.world.trace("script", text, "");
        scenario.execute(line.get(0), line.subList(1, line.size()));
      } catch (SimFailure e) {
        if (!traced) {
          // Only a repetition pays for the trace.
          play(name, seed, true);
        }
        List<String> events = scenario.world.events;
        throw new AssertionError(
            "%s, seed %d, at \"%s\": %s\n%s"
                .formatted(
                    name,
                    seed,
                    text,
                    e.getMessage(),
                    String.join(
                        "\n",
                        events.subList(Math.max(0, events.size() - SHOWN_EVENTS), events.size()))),
            e);
      }
    }
  }

  private static Plan plan(List<String> words, long seed) {
    int servers = 0;
    String zones = "";
    String priorities = "";
    Policy.Mode mode = Policy.Mode.ON;
    long ttlMs = 10_000;
    for (String word : words.subList(1, words.size())) {
      if (word.equals(Character.toString('a' + servers))) {
        servers++;
      } else if (word.startsWith("mode=")) {
        mode = constant(Policy.Mode.class, word.substring("mode=".length()));
      } else if (word.startsWith("ttl=")) {
        ttlMs = millis(word.substring("ttl=".length()));
      } else if (word.startsWith("zones=")) {
        zones = word.substring("zones=".length());
      } else if (word.startsWith("priorities=")) {
        priorities = word.substring("priorities=".length());
      } else if (!List.of("fast", "archive", "pooler", "proxy").contains(word)) {
        throw new IllegalArgumentException("unknown option " + word);
      }
    }
    return Plan.scripted(
        seed,
        servers,
        mode,
        ttlMs,
        words.contains("archive"),
        words.contains("fast"),
        words.contains("pooler"),
        words.contains("proxy"),
        zones,
        priorities);
  }

  private void execute(String verb, List<String> words) {
    switch (verb) {
      case "machines" -> {}
      case "cluster" -> createCluster();
      case "sites" -> createSites();
      case "second" -> second.execute(words.get(0), words.subList(1, words.size()));
      case "site" -> site(words);
      case "link" -> link(words.get(0));
      case "follow-hints" -> new SiteTrials(world.sites).settle();
      case "unpair" -> world.store.write(SitePairing.end(world.store.state()));
      case "restored-by-hand" -> {
        world.commits.forced(world.machines.get(0), world.machines.get(0).disk.log);
        world.store.write(Update.NONE.put(Key.RESTORED, "database"));
      }
      case "try-drill-ports" -> Drills.tryPorts(world, millis(words.get(0)));
      case "lose-site" -> SiteFaults.lose(world, FOREVER_MS);
      case "heal-site" -> Simulation.heal(world);
      case "expect" -> expect(words);
      case "hold" -> hold(words);
      case "wait" -> world.await(millis(words.get(0)), () -> false);
      case "clients" -> world.clientsAreBusy = words.get(0).equals("write");
      case "pause" -> world.operator.pause(FOREVER_MS);
      case "switchover-any" -> world.operator.switchover("any");
      case "old-agent" ->
          world.store.write(Update.NONE.put(ClusterState.NODE + "old", "id=old state=empty", 0));
      case "old-agent-ends" -> world.store.write(Update.NONE.delete(ClusterState.NODE + "old"));
      case "share" -> world.shared.change(Text.fields(String.join(" ", words)));
      case "garble-settings" -> world.store.write(Update.NONE.put(Key.AGENT_SETTINGS, "version=2"));
      case "in-place" -> world.overwrites.chosen = true;
      case "resume" -> world.operator.resume();
      case "back-up-store" -> backup = world.store.changes();
      case "restore-store" -> world.restores.restore(backup, 0);
      default -> execute(verb, conditions.machine(words.get(0)), words.subList(1, words.size()));
    }
  }

  private void execute(String verb, Machine machine, List<String> words) {
    switch (verb) {
      case "cut-off" -> world.sites.network.cutOff(machine);
      case "full" -> world.sites.network.fill(machine, FOREVER_MS);
      case "no-wait" -> machine.configured = Plan.withoutWait(machine.configured);
      case "start", "heal" -> machine.heal();
      case "fault" ->
          world.faults.strike(
              constant(Fault.class, words.get(0)),
              machine,
              words.size() > 1 ? millis(words.get(1)) : FOREVER_MS);
      case "drop" -> words.forEach(name -> machine.dropTo(conditions.machine(name), FOREVER_MS));
      case "deliver" -> words.forEach(name -> machine.deliverTo(conditions.machine(name)));
      case "write" ->
          machine.postgres.write(Long.parseLong(words.get(0)) * Log.SEGMENT / Log.RECORD);
      case "copy-database" -> {
        machine.postgres.write(1);
        machine.disk.log.stint().templateChanged = machine.disk.log.end();
      }
      case "tolerate" -> world.operator.configureTolerance(machine, millis(words.get(0)));
      case "dirty-buffers" -> {
        machine.checkpointMs = millis(words.get(0));
        machine.suffer(Trouble.DIRTY_BUFFERS, FOREVER_MS);
      }
      case "restart-agent" -> machine.restartAgent(millis(words.get(0)));
      case "reconnect" -> {
        machine.connectsFrom = words.isEmpty() ? machine.name : words.get(0);
        machine.postgres.recovery.disconnect();
      }
      case "sessions" -> machine.crowding = Integer.parseInt(words.get(0));
      case "set" -> machine.settings = words.get(0);
      case "correct-files" -> {
        machine.relieve(Trouble.RELOADS_IGNORED);
        machine.postgres.autoConf.reload();
      }
      case "retain" -> machine.retention = constant(ArchiveRetention.class, words.get(0));
      case "copy-time" -> machine.copyMs = millis(words.get(0));
      case "lose-fork" -> machine.disk.missingFork = machine.disk.log.stint().start();
      case "partial-record" -> {
        Log log = machine.disk.log;
        machine.disk.log = log.stint().upTo(log.end() - log.end() % Log.PAGE + Log.PAGE);
      }
      case "withdraw-reinit" -> machine.reinit = false;
      case "started-by-hand" -> machine.disk.role = Data.Role.UNMANAGED;
      case "stray-files" -> machine.createsFiles = true;
      case "foreign-mark" ->
          machine.mark = SiteMark.parse("role=following number=2 pairing=other side=second");
      case "listens-on" -> {
        machine.addresses.item = words.get(0);
        machine.addresses.isOnlyOne = words.contains("alone");
        machine.addresses.isReported = !words.contains("unreported");
      }
      case "half-full" -> machine.halfFull = true;
      case "bar-witness" -> machine.barsWitness = true;
      case "failover-slots" ->
          machine.inventory =
              new Inventory(
                  180_000,
                  List.of(),
                  List.of(),
                  Map.of(),
                  new Inventory.SlotStates(Map.of(), words, List.of()));
      case "logical-slots" ->
          machine.inventory = new Inventory(150_000, List.of(), words, Map.of());
      case "finding" ->
          machine.findings =
              List.of(Problem.of(constant(ProblemCode.class, words.get(0)), "a finding"));
      case "accept" ->
          machine.inventory =
              machine.inventory.withSettings(Map.of(Inventory.ACCEPTED_WARNINGS, words.get(0)));
      case "mode" ->
          world.operator.configure(machine, constant(Policy.Mode.class, words.get(0)), true);
      case "snapshot" -> world.faults.takeSnapshot(machine);
      case "steal-name" ->
          world.store.write(
              Update.NONE.put(ClusterState.NODE + machine.name, "id=other conn=elsewhere:5432", 0));
      case "switchover" -> world.operator.switchover(machine.name);
      case "failover-to-reset" -> {
        if (!Resets.force(machine)) {
          throw new SimFailure("the command is refused");
        }
      }
      case "reset-wal" -> Resets.reset(machine);
      case "failover" -> world.operator.forceIfStuck(machine);
      case "restart", "reload" -> world.operator.request(verb, machine);
      default -> throw new IllegalArgumentException("unknown command " + verb);
    }
  }

  /** Starts the servers in order, so that a is the primary and b its synchronous standby. */
  private void createCluster() {
    for (Machine machine : world.machines) {
      machine.start();
      expect(List.of(machine.name, machine.index == 0 ? "writable" : "streams"));
      world.await(3000, () -> false);
    }
    new Trials(world).calmDown();
    world.machines.forEach(machine -> machine.transitions.clear());
  }

  /** Pairs that cluster with a second one, whose servers have the same names. */
  private void createSites() {
    TwoSites sites = new TwoSites(world, world.machines.size());
    second = new Scenario(sites.second);
    createCluster();
    sites.pair();
    sites.second.machines.forEach(Machine::start);
    new SiteTrials(sites).calmDown();
  }

  private void site(List<String> words) {
    SiteCommand.Kind kind = constant(SiteCommand.Kind.class, words.get(0));
    SiteTrials trials = new SiteTrials(world.sites);
    if (words.size() == 1) {
      trials.succeed(world, kind);
    } else if (words.get(1).equals("refused")) {
      trials.requireRefusal(world, kind);
    } else {
      new SiteCommand(world, kind, millis(words.get(2)));
    }
  }

  private void link(String condition) {
    switch (condition) {
      case "cut" -> world.sites.network.cut(FOREVER_MS);
      case "slow" -> world.sites.network.slowDown(FOREVER_MS);
      case "healed" -> world.sites.network.heal();
      default -> throw new IllegalArgumentException("unknown condition " + condition);
    }
  }

  private void expect(List<String> words) {
    int within = words.indexOf("within");
    long limit = within < 0 ? DEFAULT_WAIT_MS : millis(words.get(within + 1));
    if (!world.await(limit, conditions.parse(within < 0 ? words : words.subList(0, within)))) {
      throw new SimFailure("that did not happen within " + limit + " ms");
    }
  }

  private void hold(List<String> words) {
    int split = Math.max(words.indexOf("for"), words.indexOf("until"));
    BooleanSupplier condition = conditions.parse(words.subList(0, split));
    List<String> rest = words.subList(split + 1, words.size());
    boolean timed = words.get(split).equals("for");
    BooleanSupplier end = timed ? () -> false : conditions.parse(rest);
    boolean ended =
        world.await(
            timed ? millis(rest.get(0)) : DEFAULT_WAIT_MS,
            () -> {
              if (end.getAsBoolean()) {
                return true;
              }
              if (!condition.getAsBoolean()) {
                throw new SimFailure("that ceased to hold");
              }
              return false;
            });
    if (!timed && !ended) {
      throw new SimFailure("the end did not come within " + DEFAULT_WAIT_MS + " ms");
    }
  }

  private static long millis(String seconds) {
    return Duration.parse("PT" + seconds).toMillis();
  }

  static <E extends Enum<E>> E constant(Class<E> type, String word) {
    return Enum.valueOf(type, word.toUpperCase(Locale.ROOT).replace('-', '_'));
  }
}
