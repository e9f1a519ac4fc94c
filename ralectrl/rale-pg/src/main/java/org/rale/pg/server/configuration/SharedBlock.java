package org.rale.pg.server.configuration;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.SharedConfiguration;

/**
 * The part of postgresql.conf and of pg_hba.conf that holds the shared configuration. The lines
 * around it are the server's own. Texts are in Latin-1, which preserves every byte of a file.
 *
 * <p>The shared configuration is a block in the ordinary files, not an included file, so that a
 * backup or a released server needs nothing else, and PostgreSQL 15 and earlier can't include
 * access rules.
 */
public final class SharedBlock {
  static final String BEGIN = "# BEGIN rale-pg config";
  static final String END = "# END rale-pg config";
  private static final Pattern BLOCK =
      Pattern.compile("(?dms)^" + BEGIN + "(?:(?!^" + BEGIN + ").)*?^" + END + "[^\n]*\n?");

  private static final Pattern STAMP =
      Pattern.compile("(?dm)^" + BEGIN + ", version (\\d{1,18}) of (\\d{1,18}):");

  /** How a version relates to the one in the files. */
  public enum Succession {
    /** The version is the same or a later one, or the files have none. */
    FOLLOWS,
    /** The version was made earlier, as when the store was restored from a backup. */
    OUTDATED,
    /** The version was made later, but in a store that had lost the one in the files. */
    UNRELATED
  }

  private SharedBlock() {}

  /** Compares a version with the one in this postgresql.conf. */
  public static Succession succession(String file, SharedConfiguration shared) {
    Matcher stamp = STAMP.matcher(file);
    if (!stamp.find() || shared.number() > Long.parseLong(stamp.group(1))) {
      return Succession.FOLLOWS;
    }
    long madeAt = Long.parseLong(stamp.group(2));
    if (shared.epochMs() == madeAt) {
      return Succession.FOLLOWS;
    }
    return shared.epochMs() < madeAt ? Succession.OUTDATED : Succession.UNRELATED;
  }

  /** Returns the file with the lines of the block as the server's own. */
  public static String withoutMarkers(String file) {
    return file.replaceAll("(?dm)^(" + BEGIN + "|" + END + ")[^\n]*\n?", "");
  }

  /** Returns a postgresql.conf of another store, whose block any version of this one replaces. */
  public static String withoutVersion(String file) {
    return STAMP.matcher(file).replaceAll(BEGIN + ":");
  }

  /** Returns the file with its block, if it has one, after all other lines. */
  public static String movedToEnd(String file) {
    Matcher block = BLOCK.matcher(file);
    return block.find()
        ? file.substring(0, block.start()) + file.substring(block.end()) + "\n" + block.group()
        : file;
  }

  /**
   * Returns postgresql.conf with these settings. A new block goes last, so that it takes effect. A
   * setting that is still encrypted keeps the line that the block has for it, if any.
   */
  public static String withSettings(String file, SharedConfiguration shared) {
    String header =
        ", version %d of %d: edits here are overwritten. Settings below this block override it."
            .formatted(shared.number(), shared.epochMs());
    List<String> lines = new ArrayList<>();
    for (String line : shared.settingLines()) {
      if (SharedConfiguration.ENCRYPTED.matcher(line).find()) {
        String assignment = line.substring(0, line.indexOf('\''));
        linesIn(file).filter(each -> each.startsWith(assignment)).forEach(lines::add);
      } else {
        lines.add(line);
      }
    }
    String own = InheritedLines.disable(file, shared.overrides().inherited());
    return replace(own, own, block(header, lines));
  }

  private static Stream<String> linesIn(String file) {
    return BLOCK
        .matcher(file)
        .results()
        .limit(1)
        .map(block -> block.group().getBytes(StandardCharsets.ISO_8859_1))
        .flatMap(bytes -> new String(bytes, StandardCharsets.UTF_8).lines());
  }

  /**
   * Returns pg_hba.conf with these rules. A new block replaces all rules but those for replication,
   * which stay first, so that no later change can lock the standbys out. No rule overtakes one that
   * it conflicts with.
   */
  public static String withRules(String file, SharedConfiguration shared, String replicationUser) {
    if (shared.rules().isEmpty()) {
      return withoutMarkers(file);
    }
    return replace(
        file, isIn(file) ? "" : keptAbove(file, shared, replicationUser), ofRules(shared.rules()));
  }

  /** Returns the block for pg_hba.conf. */
  static String ofRules(List<String> rules) {
    return block(
        ": change these with rale-pg config add-rule, remove-rule or edit. Rules above take"
            + " precedence.",
        rules);
  }

  /** Returns the rules in the block of a pg_hba.conf, if it has one. */
  static Optional<List<String>> rulesIn(String file) {
    return BLOCK.matcher(file).results().findFirst().map(block -> rules(block.group()));
  }

  private static String keptAbove(String file, SharedConfiguration shared, String replicationUser) {
    List<AccessRule> block = AccessRule.in(latin1(String.join("\n", shared.rules())));
    // The block does not say where these belong, so what has restricted them stays before them.
    List<AccessRule> unplaced = new ArrayList<>();
    List<AccessRule> forReplication = new ArrayList<>();
    StringBuilder kept = new StringBuilder();
    for (AccessRule rule : AccessRule.in(file).reversed()) {
      List<AccessRule> before = block.stream().takeWhile(each -> !each.isSameAs(rule)).toList();
      boolean isShared = before.size() < block.size();
      boolean replicates = rule.isForReplication(replicationUser);
      boolean restricts = rule.rejects() && forReplication.stream().anyMatch(rule::conflictsWith);
      if (isShared ? unplaced.stream().anyMatch(rule::conflictsWith) : (replicates || restricts)) {
        unplaced.add(rule);
      } else if (!replicates || before.stream().anyMatch(rule::conflictsWith)) {
        continue;
      }
      if (replicates) {
        forReplication.add(rule);
      }
      kept.insert(0, rule.text() + "\n");
    }
    return kept.toString();
  }

  /**
   * Returns the rules that an import of this pg_hba.conf shares: all but those for replication that
   * can be above the block without changing whom the file admits.
   */
  public static List<String> rulesToShare(String file, String replicationUser) {
    int above = rules(above(file)).size();
    List<AccessRule> all = AccessRule.in(file);
    List<AccessRule> shared = new ArrayList<>();
    for (int index = 0; index < all.size(); index++) {
      AccessRule rule = all.get(index);
      boolean stays =
          index < above
              && rule.isForReplication(replicationUser)
              && shared.stream().noneMatch(rule::conflictsWith);
      if (!stays && all.subList(0, index).stream().noneMatch(rule::isSameAs)) {
        shared.add(rule);
      }
    }
    return shared.stream().map(AccessRule::text).toList();
  }

  /** Returns the text before the block, or the whole file if it has none. */
  static String above(String file) {
    Matcher block = BLOCK.matcher(file);
    return block.find() ? file.substring(0, block.start()) : file;
  }

  /** Returns the text after the block; empty if the file has none. */
  static String below(String file) {
    Matcher block = BLOCK.matcher(file);
    return block.find() ? file.substring(block.end()) : "";
  }

  public static boolean isIn(String file) {
    return BLOCK.matcher(file).find();
  }

  /** Returns the rules that are neither in the block nor for replication. */
  public static List<String> localRules(String file, String replicationUser) {
    return rules(BLOCK.matcher(file).replaceAll("")).stream()
        .filter(rule -> !AccessRule.parse(rule).isForReplication(replicationUser))
        .toList();
  }

  /** Returns the rules of a pg_hba.conf, each on one line, without the lines that are comments. */
  public static List<String> rules(String file) {
    return file.replaceAll("\\\\\r?\n", "")
        .lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .toList();
  }

  private static String block(String header, List<String> lines) {
    String text =
        BEGIN
            + header
            + "\n"
            + lines.stream().map(line -> line + "\n").collect(Collectors.joining())
            + END
            + "\n";
    return latin1(text);
  }

  static String latin1(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  private static String replace(String file, String beforeNewBlock, String block) {
    Matcher present = BLOCK.matcher(file);
    return present.find()
        ? file.substring(0, present.start()) + block + file.substring(present.end())
        : beforeNewBlock + (beforeNewBlock.endsWith("\n") ? "\n" : "\n\n") + block;
  }
}
