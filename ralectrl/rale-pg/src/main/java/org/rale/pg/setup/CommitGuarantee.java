package org.rale.pg.setup;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.Text;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.supervisor.ModeQuestion;

/**
 * What the commits of a database wait for before its adoption.
 *
 * @param mode the one that promises as much
 * @param standbys how many must have a commit
 * @param source the setting that says so
 */
record CommitGuarantee(Policy.Mode mode, long standbys, String source) {
  static final String NAMES = ModeQuestion.NAMES;

  /** The data does not show whether that agent was in mode strict. */
  static final CommitGuarantee OF_AGENT =
      new CommitGuarantee(Policy.Mode.ON, 1, "an earlier agent's " + NAMES);

  private static final Pattern COUNT = Pattern.compile("(?i)\\s*(?:any|first)?\\s*(\\d+)\\s*\\(");

  /** The values of synchronous_commit, the weakest first. */
  private static final List<String> LEVELS =
      List.of("off", "local", "remote_write", "on", "remote_apply");

  /** Unless a manager changes the names, PostgreSQL waits for them indefinitely. */
  static CommitGuarantee ofNames(String names) {
    Matcher count = COUNT.matcher(names);
    return names.isBlank()
        ? new CommitGuarantee(Policy.Mode.OFF, 0, "")
        : new CommitGuarantee(
            Policy.Mode.STRICT,
            count.lookingAt() ? Text.number(count.group(1)) : 1,
            NAMES + " = '" + names + "'");
  }

  static CommitGuarantee ofPatroni(Yaml dynamic) {
    if (!dynamic.isOn("synchronous_mode")
        && !dynamic.text("synchronous_mode").equalsIgnoreCase("quorum")) {
      return ofNames("");
    }
    long count = Math.max(1, Text.number(dynamic.text("synchronous_node_count")));
    return new CommitGuarantee(
        dynamic.isOn("synchronous_mode_strict") ? Policy.Mode.STRICT : Policy.Mode.ON,
        count,
        "Patroni's " + (count > 1 ? "synchronous_node_count" : "synchronous_mode"));
  }

  /** For data that an agent has run, and whose names the administrator may have changed since. */
  static CommitGuarantee ofNamesAfterAgent(String names) {
    return ModeQuestion.AGENTS_SPELLING.matcher(names).matches() ? OF_AGENT : ofNames(names);
  }

  /**
   * Combines this guarantee of the names with the one that Patroni has saved.
   *
   * @param maintained whether Patroni has written the names; otherwise the stronger one counts
   */
  CommitGuarantee withPatroni(CommitGuarantee saved, boolean maintained) {
    return saved.mode != Policy.Mode.OFF && (maintained || mode == Policy.Mode.OFF) ? saved : this;
  }

  /** With *, the administrator has not relied on any particular receiver. */
  boolean namesReceivers() {
    return source.startsWith(NAMES) && !source.contains("*");
  }

  /** Returns how commits would be less safe in this mode, and after these changes. */
  List<String> weakenedBy(Policy.Mode next, List<EffectiveSettings.Change> changes) {
    List<String> losses = new ArrayList<>();
    if (next != mode && (next == Policy.Mode.OFF || mode == Policy.Mode.STRICT)) {
      losses.add(
          "%s corresponds to synchronous_mode = %s, but rale-pg.conf has %s"
              .formatted(source, word(mode), word(next)));
    }
    if (standbys > 1) {
      losses.add(
          "%s makes commits wait for %d standbys, but rale-pg may wait for only one"
              .formatted(source, standbys));
    }
    changes.stream()
        .filter(CommitGuarantee::weakens)
        .forEach(change -> losses.add(change.toString()));
    return losses;
  }

  static String word(Policy.Mode mode) {
    return mode.name().toLowerCase(Locale.ROOT);
  }

  static boolean weakens(EffectiveSettings.Change change) {
    return switch (change.name()) {
      case "synchronous_commit" -> LEVELS.indexOf(change.after()) < LEVELS.indexOf(change.before());
      case "fsync", "archive_mode" -> change.after().equals("off");
      case "archive_command", "archive_library" -> !change.before().isEmpty();
      default -> false;
    };
  }
}
