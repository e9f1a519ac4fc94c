package org.rale.pg.cli;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.RestoreGoal;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;
import org.rale.pg.admin.CutoverControl;

/**
 * Tells a command that repeats an unfinished restore or upgrade from a new one. A mistake in one
 * direction costs another command, and in the other all commits since the restore. It is pure.
 */
record RepeatedCutover(ParsedCommand arguments, ClusterState state) {
  private static final Duration RECENT = Duration.ofDays(1);

  /** Returns the value for {@link Cutover#target}. */
  String fingerprint() {
    return fingerprint(arguments.to().strip());
  }

  private String fingerprint(String to) {
    String others =
        Stream.of(
                RestoreCommand.TIMELINE,
                CommonOptions.REPOSITORY,
                CommonOptions.PGBACKREST_CONFIG,
                CommonOptions.STANZA)
            .map(option -> "\n" + arguments.options().getOrDefault(option.name(), "").strip())
            .collect(Collectors.joining());
    return UUID.nameUUIDFromBytes((arguments.verb() + to + others).getBytes(StandardCharsets.UTF_8))
        .toString();
  }

  /** Returns the latest cutover, if it is of this command's kind and was not canceled. */
  private Optional<Cutover> last() {
    return Optional.ofNullable(Cutover.of(state))
        .filter(last ->
            last.kind().word().equals(arguments.verb()) && last.phase() != Cutover.Phase.CANCELED);
  }

  /** Returns the cutover that --finish means, which may be finished already. */
  Cutover toFinish() throws Failure {
    Cutover stored = Cutover.of(state);
    String canceled =
        stored != null && stored.phase() == Cutover.Phase.CANCELED
            ? "; the last %s was canceled: %s".formatted(stored.kind().word(), stored.reason())
            : "";
    return last()
        .orElseThrow(() ->
            Failure.failed(
                "there is no " + arguments.verb() + " to finish" + canceled,
                "See rale-pg history and rale-pg list."));
  }

  /**
   * Returns the upgrade whose standbys are still being cloned, unless --to is another version's
   * number. No new one could begin now, and the agents can't be asked what a directory contains.
   */
  Optional<Cutover> upgradeAwaitingStandbys() {
    AgentReport primary = state.leader();
    long version = Text.number(arguments.to().strip());
    if (primary == null
        || CutoverControl.isWhole(state)
        || (version > 0 && !primary.agent().inventory().versionText().startsWith(version + "."))) {
      return Optional.empty();
    }
    return unfinished().filter(last -> last.phase() == Cutover.Phase.COMMITTED);
  }

  Optional<Cutover> unfinished() {
    return last().filter(Cutover::isUnfinished);
  }

  /** Returns the unfinished cutover, if it was begun with the same words. */
  Optional<Cutover> byWords() {
    return unfinished().filter(last -> last.target().equals(fingerprint()));
  }

  /**
   * Returns the unfinished restore, if it has this goal.
   *
   * @throws Failure if that is unknown, and the restored database is in use
   */
  Optional<Cutover> byMeaning(RestoreGoal wanted) throws Failure {
    Cutover last = unfinished().orElse(null);
    if (last == null) {
      return Optional.empty();
    }
    RestoreGoal goal = last.goal();
    if (goal != null && differ(goal, wanted)) {
      return Optional.empty();
    }
    // Two paths can lead to the same repository.
    if (goal == null
        ? spellings(wanted.time()).stream().map(this::fingerprint).anyMatch(last.target()::equals)
        : goal.repository().equals(wanted.repository())) {
      return Optional.of(last);
    }
    // Without a primary it can't be finished, and another restore may be the only way on.
    if (state.hasPrimary()) {
      throw Failure.failed(
          "an earlier %s has not finished, and may have the same target, so nothing was done"
              .formatted(last.describe()),
          "Run %s. After that, any --to is a new restore, which discards the commits since."
                  .formatted(last.kind().finishCommand())
              + (CutoverControl.isWhole(state)
                  ? ""
                  : " If a standby keeps it from finishing, stop that server's agent, and drop it"
                      + " with rale-pg forget."));
    }
    return Optional.empty();
  }

  private static boolean differ(RestoreGoal begun, RestoreGoal wanted) {
    return !begun.time().equals(wanted.time())
        || !begun.stanza().equals(wanted.stanza())
        || (wanted.timeline() != 0 && wanted.timeline() != begun.timeline());
  }

  /** Earlier releases store only a hash of the words, so the usual ones for UTC are tried. */
  private static List<String> spellings(Optional<Instant> time) {
    if (time.isEmpty()) {
      return List.of("latest");
    }
    String local = time.get().toString().replace("Z", "");
    return Stream.of(local, local.replace('T', ' '))
        .flatMap(text -> Stream.of("Z", " UTC", "+00", "+00:00").map(zone -> text + zone))
        .toList();
  }

  /** Returns the first step of a new restore's plan, if another is recent or unfinished. */
  Optional<String> notice(List<PrimaryChange> history, Instant now) {
    return unfinished()
        .map(last -> "the " + last.describe() + ", which has not finished")
        .or(() ->
            history.stream()
                .filter(each -> each.cause().code() == ChangeCause.Code.DATABASE_RESTORED)
                .filter(each -> Age.ofEpochMilli(each.epochMs(), now).isWithin(RECENT))
                .reduce((earlier, later) -> later)
                .map(last ->
                    "the %s, which ended at %s"
                        .formatted(
                            last.cause().message(),
                            RestoreTarget.format(Instant.ofEpochSecond(last.epochMs() / 1000)))))
        .map(earlier ->
            "A RESTORE HAS JUST BEEN MADE: "
                + earlier
                + ". This is a new restore, which replaces the already restored database"
                + " again.");
  }
}
