package org.rale.agentkeys;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.MessageWord;

/**
 * What a running agent reports of its server, in the key {@code node/NAME} on its lease. A number
 * is {@link Text#UNKNOWN} if it is missing.
 *
 * @param instance identifies the state directory during one boot of its machine
 * @param lsn the end of the WAL that the server has, in bytes
 * @param after the revision of {@link Key#LAST} if the position was measured after that lock had
 *     ended, otherwise 0
 * @param receiverPort the local TCP port of the WAL receiver's connection; 0 if there is none
 * @param replayed the end of the WAL that a standby has replayed, in bytes
 * @param pendingRestart the settings that wait for a restart
 * @param lagSeconds how long a standby has been behind the primary's reported position
 * @param barred whether only an administrator may make it the primary, because it sorts text
 *     differently from the primary
 * @param yields whether the server has released the lock, and lets the others go first
 * @param fast whether the agent takes part in fast failover
 * @param revoked the revision of {@link Key#SUSPECT} or {@link Key#RESTORED} for which the standby
 *     has stopped receiving WAL, otherwise 0. The position is then final, and for the former on the
 *     last primary's timeline
 * @param maintenance the revision of the {@link Key#PAUSE} that the agent obeys; 0 if there is none
 * @param crowding PostgreSQL's processes per processor, rounded down to a multiple of 50
 * @param accessRules a hash of the rules in pg_hba.conf; empty if it is not known
 * @param durabilityRisks where synchronous_commit or fsync lets commits be lost, whether intended
 *     or not; empty if nowhere
 */
public record AgentReport(
    String name,
    String instance,
    @Nullable Address address,
    State state,
    long timeline,
    long lsn,
    long after,
    boolean streaming,
    long receiverPort,
    long replayed,
    Pause pause,
    List<String> pendingRestart,
    long lagSeconds,
    boolean mayLead,
    boolean barred,
    boolean yields,
    boolean fast,
    long revoked,
    long maintenance,
    DiskState disk,
    Delay delay,
    long crowding,
    String accessRules,
    AgentStatus agent,
    String durabilityRisks,
    KeptSlots slots,
    Traits traits) {

  /** The state of the server. The store and {@code rale-pg status} have it in lower case. */
  public enum State {
    /** There is no database yet. */
    EMPTY,
    /** The data directory contains something other than a database. */
    FOREIGN,
    DEAD,
    STARTING,
    HUNG,
    /** A primary that does not answer its agent at the moment. */
    BUSY,
    REPLICA,
    /**
     * A primary that has yet to record its promotion or, before PostgreSQL 16, to complete the
     * checkpoint that pg_rewind needs.
     */
    PROMOTED,
    PRIMARY,
    INITDB,
    CLONE,
    REWIND,
    UNKNOWN;

    private static final List<State> ALL = List.of(values());

    private final String word = name().toLowerCase(Locale.ROOT);

    public String word() {
      return word;
    }

    /** Reverses {@link #word}. */
    public static State of(String word) {
      for (State state : ALL) {
        if (state.word.equals(word)) {
          return state;
        }
      }
      return UNKNOWN;
    }
  }

  /** Whether replay is paused, and why. */
  public enum Pause {
    NONE("0"),
    /** A setting such as max_connections is lower than on the primary. */
    SETTING("1"),
    /** By {@code pg_wal_replay_pause()}. */
    REQUESTED("asked");

    private final String word;

    Pause(String word) {
      this.word = word;
    }

    static Pause of(String word) {
      return word.equals(SETTING.word) ? SETTING : word.equals(REQUESTED.word) ? REQUESTED : NONE;
    }
  }

  /** Whether a standby has recovery_min_apply_delay. */
  public enum Delay {
    NONE,
    SET,
    /** The agent has found that only the delay keeps the standby from streaming. */
    WAITING;

    static Delay parse(Map<String, String> fields) {
      if (!"1".equals(fields.get("delayed"))) {
        return NONE;
      }
      return "1".equals(fields.get("waiting")) ? WAITING : SET;
    }
  }

  /**
   * @param details see {@link ClusterState#details}
   * @param known the result of parsing the same details before, if any
   */
  static AgentReport parse(String name, String value, String details, @Nullable AgentStatus known) {
    Map<String, String> fields = Text.fields(value);
    String pending = fields.getOrDefault("pending", "0");
    return new AgentReport(
        name,
        fields.getOrDefault("id", ""),
        Address.parse(fields.getOrDefault("conn", "")),
        State.of(fields.getOrDefault("state", "")),
        Text.number(fields.getOrDefault("tl", "")),
        Text.number(fields.getOrDefault("lsn", "")),
        Text.number(fields.getOrDefault("after", "")),
        Text.number(fields.getOrDefault("streaming", "")) > 0,
        Text.number(fields.getOrDefault("receiver", "")),
        Text.number(fields.getOrDefault("replay", "")),
        Pause.of(fields.getOrDefault("paused", "")),
        pending.isEmpty() || pending.equals("0") ? List.of() : List.of(pending.split(",")),
        Text.number(fields.getOrDefault("lag", "")),
        !"off".equals(fields.get("lead")),
        "1".equals(fields.get("barred")),
        "1".equals(fields.get("yields")),
        "1".equals(fields.get("fast")),
        Math.max(0, Text.number(fields.getOrDefault("revoked", ""))),
        Text.number(fields.getOrDefault("maintenance", "")),
        Text.constant(fields.getOrDefault("disk", ""), DiskState.UNKNOWN),
        Delay.parse(fields),
        Math.max(0, Text.number(fields.getOrDefault("crowding", ""))),
        fields.getOrDefault("hba", ""),
        known != null ? known : Details.status(details, AgentStatus.UNKNOWN),
        MessageWord.decode(fields.getOrDefault("risks", "")),
        KeptSlots.parse(fields),
        Traits.parse(fields));
  }

  /** Returns the name of its key below {@code pg/CLUSTER/}. */
  public String path() {
    return ClusterState.NODE + name;
  }

  /** Returns whether the store has this report, apart from what encoding truncates or replaces. */
  public boolean isStoredIn(ClusterState cluster) {
    return equals(cluster.member(name))
        || (encode().equals(cluster.get(path()).value())
            && Details.encode(agent).equals(cluster.details(path())));
  }

  /** Returns the value of {@code node/NAME}. */
  public String encode() {
    StringBuilder text = new StringBuilder(192);
    text.append("id=").append(instance).append(" conn=").append(address);
    text.append(" state=").append(state.word).append(" tl=").append(timeline);
    text.append(" lsn=").append(lsn).append(" after=").append(after);
    text.append(" streaming=").append(streaming ? 1 : 0).append(" replay=").append(replayed);
    text.append(" paused=").append(pause.word).append(" pending=");
    text.append(
        pendingRestart.isEmpty() ? "0" : MessageWord.encode(String.join(",", pendingRestart)));
    text.append(" lag=").append(lagSeconds).append(" lead=").append(mayLead ? "on" : "off");
    if (receiverPort != Text.UNKNOWN) {
      text.append(" receiver=").append(receiverPort);
    }
    if (barred) {
      text.append(" barred=1");
    }
    if (yields) {
      text.append(" yields=1");
    }
    if (fast) {
      text.append(" fast=1");
    }
    if (revoked != 0) {
      text.append(" revoked=").append(revoked);
    }
    if (maintenance != Text.UNKNOWN) {
      text.append(" maintenance=").append(maintenance);
    }
    if (disk != DiskState.UNKNOWN) {
      text.append(" disk=").append(disk.word());
    }
    if (delayed()) {
      text.append(delay == Delay.WAITING ? " delayed=1 waiting=1" : " delayed=1");
    }
    if (crowding != 0) {
      text.append(" crowding=").append(crowding);
    }
    if (!accessRules.isEmpty()) {
      text.append(" hba=").append(accessRules);
    }
    text.append(slots.encode()).append(traits.encode());
    if (!durabilityRisks.isEmpty()) {
      text.append(" risks=").append(MessageWord.encode(durabilityRisks));
    }
    return text.toString();
  }

  public AgentReport withDisk(DiskState disk) {
    return new AgentReport(
        name,
        instance,
        address,
        state,
        timeline,
        lsn,
        after,
        streaming,
        receiverPort,
        replayed,
        pause,
        pendingRestart,
        lagSeconds,
        mayLead,
        barred,
        yields,
        fast,
        revoked,
        maintenance,
        disk,
        delay,
        crowding,
        accessRules,
        agent,
        durabilityRisks,
        slots,
        traits);
  }

  /** Returns whether its agent is of a release before 0.9, which was the first to name itself. */
  public boolean hasUnsupportedAgent() {
    return traits.release().isEmpty();
  }

  /** Returns the address that it has outside a drill; null if that is not known. */
  public @Nullable Address usualAddress() {
    return address == null
        ? null
        : new Address(address.host(), address.port() - traits.drillShift());
  }

  /** Returns whether the agents may choose it as the primary by themselves. */
  public boolean mayTakeOver() {
    return mayLead && !barred;
  }

  /** Returns whether the server has the warning {@link ProblemCode#COLLATION_CHANGED}. */
  public boolean hasChangedCollation() {
    return agent.warnings().stream().anyMatch(each -> each.code() == ProblemCode.COLLATION_CHANGED);
  }

  /** Returns false if another server with the same WAL would make a better primary. */
  public boolean isFit() {
    return !delayed() && !disk.isFaulty();
  }

  /**
   * Returns whether the server is a standby with recovery_min_apply_delay, however that was set.
   */
  public boolean delayed() {
    return delay != Delay.NONE;
  }

  /**
   * Returns whether the standby streams, or only waits for its delay. After a restart of either
   * server, PostgreSQL asks for more WAL only when it has replayed all that it has. So a delayed
   * standby can be without a stream for as long as its delay, and that is intended.
   */
  public boolean follows() {
    if (streaming || !delayed()) {
      return streaming;
    }
    // BESIDE-0.9: its agents don't say that they wait, but report a problem if they get no WAL.
    boolean waits =
        delay == Delay.WAITING || (traits.release().startsWith("0.9.") && agent.problem() == null);
    return waits && !isCutOff();
  }

  /** Returns whether its agent has found that it could not stream after its delay. */
  public boolean isCutOff() {
    return agent.warnings().stream()
        .anyMatch(each -> each.code() == ProblemCode.STANDBY_NOT_STREAMING);
  }

  /** Returns whether load balancers may send it reads while it is a standby. */
  public boolean servesReads() {
    return traits.reads().admits(delayed());
  }

  /**
   * Returns whether the server is a standby that admits sessions. Only such a one can grant the
   * short lease.
   */
  public boolean isHotStandby() {
    return state == State.REPLICA
        && agent.warnings().stream()
            .noneMatch(each -> each.code() == ProblemCode.HOT_STANDBY_PENDING);
  }

  /** Returns the problems that applications would meet if this server were the primary. */
  public List<Problem> impairments() {
    return agent.warnings().stream().filter(each -> each.code().impairsPrimary()).toList();
  }

  /** Returns the warning that it does not listen on an address, unless it accepts that. */
  public Optional<Problem> missingAddress() {
    return agent.warnings().stream()
        .filter(each -> each.code() == ProblemCode.LISTEN_ADDRESS_MISSING)
        .filter(each -> !agent.inventory().accepts(each.code().word()))
        .findFirst();
  }

  /**
   * Returns whether the server comes last among equal standbys; see {@link ProblemCode#isDamage}.
   */
  public boolean isDamaged() {
    return agent.warnings().stream().anyMatch(each -> each.code().isDamage());
  }

  /** Returns why PostgreSQL last failed to start or exited, unless it has answered since. */
  public Optional<Problem> startFailure() {
    // Agents report that first among their failed tasks.
    return state == State.DEAD || state == State.STARTING
        ? agent.warnings().stream()
            .filter(each -> each.code() == ProblemCode.TASK_FAILED)
            .findFirst()
        : Optional.empty();
  }

  public Position position() {
    return new Position(Math.max(0, timeline), Math.max(0, lsn));
  }

  /** Returns whether the server reports that it accepts writes. */
  public boolean acceptsWrites() {
    return state == State.PRIMARY || state == State.PROMOTED;
  }

  /** Returns whether the agent reports this as what keeps it from its work. */
  public boolean hasProblem(ProblemCode code) {
    Problem problem = agent().problem();
    return problem != null && problem.code() == code;
  }

  /** Describes {@link #pendingRestart}, which is not a problem; empty if no restart is pending. */
  public String pendingRestartNote() {
    return pendingRestart.isEmpty()
        ? ""
        : "a restart is pending for "
            + String.join(",", pendingRestart)
            + ": rale-pg restart --node "
            + name;
  }
}
