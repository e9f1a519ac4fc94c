package org.rale.pg.backup;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.BackupPolicy;
import org.rale.pg.host.Host;
import org.rale.pg.host.Redaction;

/**
 * An error of pgBackRest. Its first line may only name a file, and leave the reason to the next.
 */
record RepositoryError(String reason) {
  /** Deleting the backup would not help, because pgBackRest also keeps its label in a history. */
  static final String AFTER_WRONG_CLOCK =
      "check the clocks and their time zones; if they are right now, continue in a new stanza with"
          + " rale-pg backup enable --stanza NAME";

  private static final Pattern CAUSE = Pattern.compile("\\s*\\w+Error: (.*)");

  /** 13 is EACCES. */
  private static final Pattern DENIED = Pattern.compile("'(/[^']*)'[^']*: \\[13] ");

  private static final Pattern IN_STANZA = Pattern.compile("(.*/(?:backup|archive)/[^/]+)/.*");

  static RepositoryError of(String first, List<String> lines) {
    // After a file, pgBackRest tries its copy. The first cause concerns the file itself.
    return new RepositoryError(
        Redaction.ofMessage(
            lines.stream()
                .map(CAUSE::matcher)
                .filter(Matcher::matches)
                .findFirst()
                .map(
                    cause -> first.replaceFirst(" or '[^']*\\.copy':$", ":") + " " + cause.group(1))
                .orElse(first)));
  }

  /** Returns the reason for a problem that has the remedy in its hint. */
  String withoutRemedy() {
    return remedy().map(text -> reason.replace(": " + text, "")).orElse(reason);
  }

  /** Returns what to do if a file's permissions are the reason. */
  Optional<String> remedy() {
    Matcher denied = DENIED.matcher(reason);
    if (!denied.find()) {
      return Optional.empty();
    }
    Matcher stanza = IN_STANZA.matcher(denied.group(1));
    // Any other path may be shared with other users, or would need quoting.
    return Optional.of(
        stanza.matches() && BackupPolicy.isValidPath(stanza.group(1))
            ? "if pgBackRest was run as root, run chown -R %s: %s"
                .formatted(Host.user(), stanza.group(1))
            : "give %s access to that path, with chown or chmod".formatted(Host.user()));
  }
}
