package org.rale.pg.config;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.rale.agentkeys.ProblemCode;
import org.rale.settings.BadValueException;
import org.rale.settings.Kind;

/**
 * The setting accepted_warnings, whose entries are {@code CODE} or {@code CODE:NAME}.
 *
 * @param unknown the codes that are ignored. A later release may accept them, so they must not keep
 *     an agent from starting after a downgrade
 */
record AcceptedWarnings(Set<String> entries, List<String> unknown) {
  static final Kind<AcceptedWarnings> KIND =
      SettingKinds.kind("a list of the codes of warnings", AcceptedWarnings::parse);

  /** The codes that can be followed by the name of one slot or setting. */
  private static final List<String> WITH_NAME =
      List.of(
          ProblemCode.SLOT_STALLED.word(),
          ProblemCode.SLOT_LOST_AT_FAILOVER.word(),
          ProblemCode.AGENT_SETTING_DIFFERS.word(),
          ProblemCode.CONFIGURATION_DIFFERS.word(),
          ProblemCode.SITE_CONFIGURATION_DIFFERS.word());

  private static final List<String> CODES =
      Stream.of(ProblemCode.values())
          .filter(ProblemCode::canBeIntended)
          .map(ProblemCode::word)
          .toList();

  List<String> warnings() {
    return unknown.isEmpty()
        ? List.of()
        : List.of(
            "accepted_warnings has codes that this release cannot accept, and ignores: %s; use only %s"
                .formatted(String.join(", ", unknown), String.join(", ", CODES)));
  }

  private static AcceptedWarnings parse(String text) throws BadValueException {
    List<String> unknown = new ArrayList<>();
    Set<String> entries = new HashSet<>();
    for (String entry :
        text.toLowerCase(Locale.ROOT).replaceAll("\\s*:\\s*", ":").split("[\\s,]+")) {
      if (entry.isEmpty()) {
        continue;
      }
      String[] parts = entry.split(":", 2);
      if (!CODES.contains(parts[0])) {
        unknown.add(parts[0]);
        continue;
      }
      if (parts.length == 2
          && !(WITH_NAME.contains(parts[0]) && parts[1].matches("[\\w.]{1,128}"))) {
        throw new BadValueException(
            "Only these codes take the name of a slot or setting: %s."
                .formatted(String.join(", ", WITH_NAME)));
      }
      entries.add(entry);
    }
    return new AcceptedWarnings(Set.copyOf(entries), List.copyOf(unknown));
  }
}
