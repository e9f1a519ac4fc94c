package org.rale.pg.rules;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.States;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Traits;
import org.rale.pg.rules.cycle.JobSlot;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.health.DiskHealth;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.health.Shutdown;
import org.rale.pg.rules.health.Witnesses;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.lock.ShortLease;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SessionState;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.rules.repair.Grant;
import org.rale.pg.rules.repair.Repair;
import org.rale.pg.rules.repair.StandbyRecovery;
import org.rale.pg.rules.sites.Sites;
import org.rale.pg.rules.sync.Receivers;
import org.rale.pg.rules.sync.SyncSetting;

/**
 * The parts of the agent of "a", for tests of the rules for replication. A test changes the fields
 * and the store, and then lets one part {@link #decide}. At first the WAL ends at 500 on timeline
 * 3.
 */
public abstract class ReplicationFixture {
  public long now = 1_000_000;

  public Policy.Mode mode = Policy.Mode.ON;
  public boolean fast;
  public boolean standIn = true;
  public String zone = "";
  public long ttlMs = 10_000;
  public long stallTimeoutMs = 1500;
  public long toleranceMs = 300;

  public String system = "7";
  public long timeline = 3;
  public long lsn = 500;
  public Data.Role role = Data.Role.STANDBY;
  public boolean crashed;

  public long reportAgeMs;
  public boolean reinit;
  public Consent consent = Consent.NONE;
  public boolean scanningArchive;
  public String failure = "";
  public List<Problem> warnings = List.of();
  public boolean mayAwaitReplay;
  public boolean fresh = true;

  private final Components parts = new Components(policy(), null, Roster.NONE);
  public final PollSchedule polls = parts.polls;
  public final Outbox out = parts.out;
  public final JobSlot jobs = parts.jobs;
  public final ServerHealth health = parts.health;
  public final Shutdown shutdown = parts.shutdown;
  public final ShortLease shortLease = parts.shortLease;
  public final PrimaryLock lock = parts.lock;
  public final DiskHealth disk = parts.disk;
  public final Witnesses witnesses = parts.witnesses;
  public final Receivers receivers = parts.receivers;
  public final SyncSetting setting = parts.syncSetting;
  public final Grant grant = parts.grant;
  public final StandbyRecovery recovery = parts.recovery;
  public final Repair repair = parts.repair;
  public final Sites sites = parts.sites;

  private final Map<String, StoredValue> entries = new HashMap<>();
  private final Map<String, Map<String, String>> reports = new HashMap<>();
  private ClusterState cluster = ClusterState.EMPTY;
  private long revision;

  /**
   * All that one decision has done.
   *
   * @param pollsSoon whether it has asked for frequent polls
   */
  public record Outcome(
      List<Command> commands,
      List<Action> actions,
      Outbox.@Nullable Write write,
      @Nullable Problem problem,
      boolean pollsSoon) {

    public List<Job> jobs() {
      return actionsOf(Action.Run.class).map(Action.Run::job).toList();
    }

    public List<String> log() {
      return actionsOf(Action.Log.class).map(Action.Log::message).toList();
    }

    public @Nullable ProblemCode code() {
      return problem == null ? null : problem.code();
    }

    /** Returns the changes of the store, in the form that {@link ReplicationFixture#put} takes. */
    public List<String> written() {
      return write == null
          ? List.of()
          : write.update().changes().stream()
              .map(each -> each.path() + (each.value() == null ? "" : "=" + each.value()))
              .toList();
    }

    private <T> Stream<T> actionsOf(Class<T> type) {
      return actions.stream().filter(type::isInstance).map(type::cast);
    }
  }

  protected abstract Server server();

  /** Returns 10.0.0.1 for "a", 10.0.0.2 for "b", and so on. */
  public static Address address(String name) {
    return new Address("10.0.0." + (name.charAt(0) - 'a' + 1), 5432);
  }

  /** Splits a cell of a table at its blanks. */
  public static List<String> words(@Nullable String cell) {
    return cell == null || cell.isBlank() ? List.of() : List.of(cell.strip().split(" +"));
  }

  /**
   * Changes the store in one revision.
   *
   * @param keys each {@code PATH=VALUE}, or {@code PATH} to remove that key
   */
  public final void put(String... keys) {
    revision++;
    for (String key : keys) {
      String[] sides = key.strip().split("=", 2);
      entries.compute(
          sides[0], (path, _) -> sides.length == 1 ? null : new StoredValue(revision, sides[1]));
    }
    cluster = new ClusterState(entries, cluster);
  }

  /** Like {@link #put}, for a cell of a table that has semicolons between its keys. */
  public final void putAll(@Nullable String cell) {
    if (cell != null) {
      put(cell.split(";"));
    }
  }

  /**
   * Registers a server, and changes its agent's report.
   *
   * @param changes fields such as {@code lead=off}, and codes of warnings
   */
  public final void report(String name, @Nullable String changes) {
    Map<String, String> fields = reports.computeIfAbsent(name, _ -> new TreeMap<>());
    fields.putIfAbsent("conn", address(name).toString());
    List<Problem> found = new ArrayList<>();
    for (String word : words(changes)) {
      String[] sides = word.split("=", 2);
      if (sides.length == 2) {
        fields.put(sides[0], sides[1]);
      } else {
        found.add(Problem.of(ProblemCode.valueOf(word), "a warning"));
      }
    }
    String text = fields.entrySet().stream().map(Object::toString).collect(Collectors.joining(" "));
    put(
        "server/%s=conn=%s zone=%s"
            .formatted(name, fields.get("conn"), fields.getOrDefault("zone", "")),
        "node/" + name + "=" + text,
        found.isEmpty() ? "detail/node/" + name : States.warns(name, found.getFirst()));
  }

  public final Policy policy() {
    return new Policy(
        "a",
        address("a"),
        ttlMs,
        1000,
        mode,
        5000,
        stallTimeoutMs,
        30_000,
        0,
        /* mayLead= */ true,
        fast,
        standIn,
        new Traits(zone, 1, 0).withTolerance(toleranceMs),
        "",
        true,
        0);
  }

  public final Observation seen() {
    Report.Notes none = Report.Notes.NONE;
    Report.Notes notes =
        new Report.Notes(
            List.of(),
            "",
            "",
            none.archived(),
            warnings,
            "",
            mayAwaitReplay,
            none.slots(),
            0,
            none.inventory(),
            none.freezes());
    Data data = new Data(system, new Wal(new Position(timeline, lsn), List.of()), 0, role, crashed);
    Report report =
        new Report(
            server(),
            data,
            SessionState.UNTROUBLED,
            reinit,
            consent,
            scanningArchive,
            true,
            failure,
            notes);
    Observation.Identity identity = new Observation.Identity("i", "");
    return new Observation(policy(), identity, now, now, cluster, fresh, report, now - reportAgeMs);
  }

  /** Completes a poll, and then makes one decision. */
  public final Outcome decide(Consumer<Observation> decision) {
    var _ = drain();
    polls.advanceTo(now);
    var _ = polls.begin(List.of());
    polls.end(false, false);
    polls.noteEvent();
    out.beginDecision();
    Observation seen = seen();
    health.observe(seen, /* fencing= */ false);
    decision.accept(seen);
    return drain();
  }

  private Outcome drain() {
    return new Outcome(
        out.takeCommands(), out.takeActions(), out.takeWrite(), out.problem(), polls.isUrgent());
  }

  /**
   * Checks the condition now and then every 100 ms. Returns the time after which it has first held;
   * null if it has not within the limit.
   */
  public final @Nullable Long msUntil(long limitMs, BooleanSupplier condition) {
    long began = now;
    while (!condition.getAsBoolean()) {
      if (now - began >= limitMs) {
        return null;
      }
      now += 100;
    }
    return now - began;
  }
}
