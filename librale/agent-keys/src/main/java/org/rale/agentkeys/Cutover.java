package org.rale.agentkeys;

import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.MessageWord;

/**
 * The value of {@link Key#CUTOVER}: the part of a restore or an upgrade in which one server
 * exchanges the cluster's database for another. It names no program or path. A server acts on it
 * only with the files that it has prepared for an {@link Order} of the same ID.
 *
 * @param node the server that makes the exchange, which is the last one to have held the lock
 * @param formerSystem the system identifier of the database that is replaced
 * @param target a hash of the command's arguments as they were typed. Releases up to 0.6 recognize
 *     a repetition by this alone
 * @param method {@link Method#BESIDE} if the key names none
 * @param reason why it was canceled; otherwise empty
 * @param goal null for an upgrade, and once a command or an agent before release 0.7 has written
 *     the key
 */
public record Cutover(
    String id,
    Kind kind,
    Phase phase,
    String node,
    String formerSystem,
    String target,
    boolean pausesPoolers,
    Method method,
    String reason,
    @Nullable RestoreGoal goal) {

  /** Makes one without a goal. */
  public Cutover(
      String id,
      Kind kind,
      Phase phase,
      String node,
      String formerSystem,
      String target,
      boolean pausesPoolers,
      Method method,
      String reason) {
    this(id, kind, phase, node, formerSystem, target, pausesPoolers, method, reason, null);
  }

  /** What becomes of the former database. The names are stored. */
  public enum Method {
    /** The former database is kept. */
    BESIDE,
    /** The former database is overwritten. */
    IN_PLACE,
    /** The former database is overwritten once a standby that could be promoted has all of it. */
    IN_PLACE_WITH_STANDBY
  }

  /** The command that has begun it. */
  public enum Kind {
    RESTORE,
    UPGRADE;

    public String word() {
      return Text.word(this);
    }

    /** Returns the command that never replaces the database, however late or often it is run. */
    public String finishCommand() {
      return "rale-pg " + word() + " --finish";
    }
  }

  /** In the order in which they occur. Only the first two can be canceled. */
  public enum Phase {
    /** The primary shuts down. */
    STOPPING,
    /** The lock is free, and the new database is being completed. */
    CONVERTING,
    /** The new database is the cluster's. The command has yet to see the standbys follow. */
    COMMITTED,
    FINISHED,
    CANCELED
  }

  /** Returns the latest cutover; null if there has been none, or if the key is malformed. */
  public static @Nullable Cutover of(ClusterState state) {
    if (!state.has(Key.CUTOVER)) {
      return null;
    }
    Map<String, String> fields = Text.fields(state.get(Key.CUTOVER).value());
    String id = fields.getOrDefault("id", "");
    String node = fields.getOrDefault("node", "");
    if (!"1".equals(fields.get("version")) || !Text.isName(id) || !Text.isName(node)) {
      return null;
    }
    return new Cutover(
        id,
        Text.constant(fields.getOrDefault("kind", ""), Kind.UPGRADE),
        Text.constant(fields.getOrDefault("phase", ""), Phase.CANCELED),
        node,
        fields.getOrDefault("former", ""),
        fields.getOrDefault("target", ""),
        "true".equals(fields.get("poolers")),
        Text.constant(fields.getOrDefault("method", ""), Method.BESIDE),
        MessageWord.decode(fields.getOrDefault("reason", "")),
        RestoreGoal.parse(fields));
  }

  /** Returns the cutover during which no server may take the lock; null if none is under way. */
  public static @Nullable Cutover underWay(ClusterState state) {
    Cutover cutover = of(state);
    return cutover != null && (cutover.phase == Phase.STOPPING || cutover.phase == Phase.CONVERTING)
        ? cutover
        : null;
  }

  /** Returns whether the cutover with this ID has replaced the cluster's database. */
  public static boolean isCommitted(ClusterState state, String id) {
    Cutover cutover = of(state);
    return cutover != null
        && cutover.id.equals(id)
        && (cutover.phase == Phase.COMMITTED || cutover.phase == Phase.FINISHED);
  }

  public boolean isUnfinished() {
    return phase != Phase.FINISHED && phase != Phase.CANCELED;
  }

  /** Returns its kind, with the target if that is known. */
  public String describe() {
    return kind.word() + (goal == null ? "" : " to " + goal.describe());
  }

  /** Returns what the history records once it is committed. */
  public ChangeCause cause() {
    return kind == Kind.UPGRADE
        ? ChangeCause.DATABASE_UPGRADED
        : ChangeCause.DATABASE_RESTORED.followedBy(goal == null ? "" : ", to " + goal.describe());
  }

  public Cutover in(Phase next) {
    return new Cutover(id, kind, next, node, formerSystem, target, pausesPoolers, method, "", goal);
  }

  public Cutover canceled(String why) {
    return new Cutover(
        id, kind, Phase.CANCELED, node, formerSystem, target, pausesPoolers, method, why, goal);
  }

  /**
   * Returns the update that stores this value, unless the key has changed since the state was read.
   */
  public Update replacing(ClusterState state) {
    return Update.NONE
        .ifUnchanged(state, Key.CUTOVER)
        .put(
            Key.CUTOVER,
            "version=1 id=%s kind=%s phase=%s node=%s former=%s target=%s poolers=%s reason=%s"
                    .formatted(
                        id,
                        kind.word(),
                        Text.word(phase),
                        node,
                        formerSystem,
                        target,
                        pausesPoolers,
                        MessageWord.encode(reason))
                + (method == Method.BESIDE ? "" : " method=" + Text.word(method))
                + (goal == null ? "" : " " + goal.encode()));
  }

  /** Returns what the administrator has to know, unless it has ended. */
  public Optional<Problem> problem() {
    return switch (phase) {
      case STOPPING, CONVERTING ->
          Optional.of(
              Problem.of(
                  ProblemCode.CUTOVER_IN_PROGRESS,
                  "the database is stopped for the %s on %s".formatted(kind.word(), node),
                  "wait, or run rale-pg %s --cancel".formatted(kind.word())));
      case COMMITTED ->
          Optional.of(
              Problem.of(
                  ProblemCode.CUTOVER_UNFINISHED,
                  "the database was replaced, but the %s has not finished".formatted(describe()),
                  "if its command was interrupted, run " + kind.finishCommand()));
      case FINISHED, CANCELED -> Optional.empty();
    };
  }
}
