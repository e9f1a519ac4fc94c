package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rale.protocol.MessageWord;

/**
 * The value of {@link Key#BACKUP_WARNINGS}: what the primary has last found wrong with the backups.
 * It stands in for the findings of a new primary or a restarted agent, until that has its own. It
 * counts only while {@link Key#LAST_BACKUP} has the number that it names.
 */
public final class BackupWarnings {
  private static final int MAX_WARNINGS = 6;

  private BackupWarnings() {}

  /**
   * @param lastBackup the number that {@link Key#LAST_BACKUP} has, or is about to get
   */
  public static String encode(List<Problem> warnings, long lastBackup) {
    StringBuilder text = new StringBuilder("version=1 last=" + Math.max(0, lastBackup));
    for (int index = 0; index < Math.min(MAX_WARNINGS, warnings.size()); index++) {
      Problem warning = warnings.get(index);
      text.append(" code").append(index).append('=').append(warning.code().word());
      text.append(" message").append(index).append('=');
      text.append(MessageWord.encode(warning.message()));
      text.append(" hint").append(index).append('=').append(MessageWord.encode(warning.hint()));
    }
    return text.toString();
  }

  /** Returns the first stored warning that has this code. */
  public static Optional<Problem> stored(ClusterState state, ProblemCode code) {
    return stored(state).stream().filter(each -> each.code() == code).findFirst();
  }

  /** Returns the stored warnings of the kinds that the primary does not report itself. */
  public static List<Problem> unreported(ClusterState state) {
    AgentReport leader = state.leader();
    if (leader == null || !state.hasPrimary() || !state.site().keepsBackups()) {
      return List.of();
    }
    List<ProblemCode> reported = leader.agent().warnings().stream().map(Problem::code).toList();
    // An agent without a schedule would never withdraw them.
    return reported.contains(ProblemCode.BACKUP_NOT_SCHEDULED)
        ? List.of()
        : stored(state).stream()
            .filter(each -> !reported.contains(each.code()))
            .map(each -> each.about(leader.name()))
            .toList();
  }

  /** Returns the stored warnings; none if they are out of date. */
  public static List<Problem> stored(ClusterState state) {
    Map<String, String> fields = Text.fields(state.get(Key.BACKUP_WARNINGS).value());
    long last = Math.max(0, state.get(Key.LAST_BACKUP).number());
    if (!"1".equals(fields.get("version")) || !Long.toString(last).equals(fields.get("last"))) {
      return List.of();
    }
    List<Problem> warnings = new ArrayList<>();
    for (int index = 0; index < MAX_WARNINGS; index++) {
      String word = fields.get("code" + index);
      String message = MessageWord.decode(fields.getOrDefault("message" + index, ""));
      String hint = MessageWord.decode(fields.getOrDefault("hint" + index, ""));
      Arrays.stream(ProblemCode.values())
          .filter(code -> code.word().equals(word))
          .forEach(code -> warnings.add(Problem.of(code, message, hint)));
    }
    return warnings;
  }
}
