package org.rale.agentkeys.diagnosis;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.EffectiveConfiguration.Entries;
import org.rale.agentkeys.EffectiveConfiguration.Item;
import org.rale.agentkeys.EffectiveConfiguration.Origin;
import org.rale.agentkeys.EffectiveConfiguration.Owner;
import org.rale.agentkeys.EffectiveConfiguration.Topic;
import org.rale.agentkeys.EffectiveConfiguration.Value;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.diagnosis.Comparison.Side;
import org.rale.text.Shell;

/**
 * Writes the hint of one warning. Its commands give the successor what the primary has, since
 * applications depend on that. For authorities and revocation lists it only names the files,
 * because a copy in the wrong direction would admit somebody.
 */
final class DifferenceRemedy {
  /** ALTER SYSTEM takes these element by element, and would quote a whole list as one. */
  private static final String QUOTED_LIST =
      "search_path|temp_tablespaces|.*_preload_libraries|oauth_validator_libraries";

  /** Such a value is changed on the primary, and never spread. */
  private static final String LOSES_COMMITS = "off|local|remote_write";

  /** Stands for a value that is not in the store. Neither a shell nor psql takes it as it is. */
  private static final String PLACEHOLDER = "<value>";

  /** A path comes from the store, and a remote shell may get it from scp without its quotes. */
  private static final String COPIED_PATH = "/[\\w./-]+\\.conf";

  private final AgentReport primary;
  private final AgentReport successor;
  private final Comparison comparison;
  private final boolean shared;
  private final boolean othersAgree;

  private final List<String> assignments = new ArrayList<>();
  private final List<String> onPrimary = new ArrayList<>();
  private final List<String> onSuccessor = new ArrayList<>();
  private final Set<String> notes = new LinkedHashSet<>();
  private boolean reloads;

  /**
   * @param othersAgree whether no third server has rules that an import would replace
   */
  DifferenceRemedy(
      AgentReport primary, AgentReport successor, Comparison comparison, boolean othersAgree) {
    this.othersAgree = othersAgree;
    this.primary = primary;
    this.successor = successor;
    this.comparison = comparison;
    this.shared = FailoverChanges.shares(primary) && FailoverChanges.shares(successor);
  }

  String of(List<Difference> differences) {
    for (Difference each : differences) {
      switch (each.kind()) {
        case SETTING -> addSetting(each.name());
        case AGENT_SETTING -> addAgentSetting(each.name());
        case RULES -> addRules();
        case MAPS -> addCopy(Topic.MAPS);
        case AUTHORITIES -> addFiles(Topic.AUTHORITIES);
        case REVOCATIONS -> addFiles(Topic.REVOCATIONS);
      }
    }
    List<String> steps = new ArrayList<>();
    if (!assignments.isEmpty()) {
      steps.add("run rale-pg config set " + String.join(" ", assignments));
    }
    onPrimary.forEach(command -> steps.add("on %s, run %s".formatted(primary.name(), command)));
    onSuccessor.forEach(command -> steps.add("on %s, run %s".formatted(successor.name(), command)));
    steps.addAll(notes);
    if (reloads || !onPrimary.isEmpty() || !onSuccessor.isEmpty()) {
      steps.add("then run rale-pg reload --all");
    }
    return String.join("; ", steps);
  }

  private void addSetting(String name) {
    Value wanted = comparison.primary().configuration().setting(name);
    Value found = comparison.successor().configuration().setting(name);
    if (origin(wanted) == Origin.AGENT || origin(found) == Origin.AGENT) {
      notes.add("give both servers ssl_cert_file in rale-pg.conf, and restart the agent");
      return;
    } else if (wanted == null || wanted.origin() == Origin.DERIVED) {
      remove(name, found);
      return;
    }
    if (name.matches("fsync|synchronous_commit") && wanted.text().matches(LOSES_COMMITS)) {
      onPrimary.add(
          found == null && wanted.origin() == Origin.ALTER_SYSTEM
              ? reset(name)
              : alterSystem(name, found == null ? "on" : found.text()));
      return;
    }
    if (wanted.isDigest()) {
      notes.add(
          "%s stands for what SHOW gives for that setting on %s, in quotes"
              .formatted(PLACEHOLDER, primary.name()));
    }
    String value = wanted.isDigest() ? PLACEHOLDER : wanted.text();
    if (!shared || !SharedConfiguration.isShareable(name)) {
      onSuccessor.add(alterSystem(name, value));
      return;
    }
    if (wanted.origin() != Origin.SHARED || found == null || found.origin() == Origin.SHARED) {
      assignments.add(name + "=" + (wanted.isDigest() ? value : Shell.word(value)));
    }
    // It would hide the next change of the shared value. But it may be the only copy of a secret.
    if (wanted.origin() == Origin.ALTER_SYSTEM && !wanted.isDigest()) {
      onPrimary.add(reset(name));
    }
    // The first block of shared settings follows all other lines.
    boolean hasBlock = comparison.successor().configuration().sharedVersion() > 0;
    if (origin(found) == Origin.ALTER_SYSTEM || (origin(found) == Origin.FILE && hasBlock)) {
      remove(name, found);
    }
  }

  private static Origin origin(@Nullable Value value) {
    return value == null ? Origin.DERIVED : value.origin();
  }

  private void remove(String name, @Nullable Value found) {
    if (origin(found) == Origin.ALTER_SYSTEM) {
      onSuccessor.add(reset(name));
    } else if (found != null && found.file().matches("/.*\\.conf")) {
      String pattern = "/^\\s*%s[ \\t=]/Id".formatted(name.replace(".", "\\."));
      onSuccessor.add(
          "sed -i --follow-symlinks %s %s"
              .formatted(Shell.quoted(pattern), Shell.word(found.file())));
    } else {
      notes.add("remove %s from postgresql.conf on %s".formatted(name, successor.name()));
      reloads = true;
    }
  }

  private static String reset(String name) {
    return "ALTER SYSTEM RESET " + identifier(name);
  }

  private String alterSystem(String name, String value) {
    Stream<String> elements =
        name.matches(QUOTED_LIST)
            ? Stream.of(value.split(",(?=(?:[^\"]*\"[^\"]*\")*[^\"]*$)"))
                .map(each -> each.strip().replaceAll("^\"|\"$", "").replace("\"\"", "\""))
            : Stream.of(value);
    String literals =
        value.equals(PLACEHOLDER)
            ? value
            : elements.map(DifferenceRemedy::literal).collect(Collectors.joining(", "));
    String statement = "ALTER SYSTEM SET %s = %s".formatted(identifier(name), literals);
    // Before PostgreSQL 17, it refuses a name that the session has never seen.
    boolean unknown =
        name.contains(".")
            && comparison.successor().configuration().setting(name) == null
            && successor.agent().inventory().version() < 170_000;
    return unknown
        ? "SELECT coalesce(current_setting('%1$s', true), set_config('%1$s', '', false)), and in the same session %2$s"
            .formatted(name, statement)
        : statement;
  }

  /** A part of an extension's name may be a keyword, as in app.user. */
  private static String identifier(String name) {
    return name.contains(".") ? '"' + name + '"' : name;
  }

  private static String literal(String text) {
    String quoted = "'" + text.replace("'", "''") + "'";
    return text.contains("\\") ? "E" + quoted.replace("\\", "\\\\") : quoted;
  }

  private void addAgentSetting(String name) {
    String value = comparison.primary().agentSettings().getOrDefault(name, "");
    String other = comparison.successor().agentSettings().getOrDefault(name, "");
    // The weaker mode would take a guarantee away, and leave a file that is stricter than it.
    if (value.equals(FailoverChanges.NOT_SET)
        || (name.equals(SharedSettings.MODE) && (value.equals("off") || other.equals("strict")))) {
      value = other;
    }
    // BESIDE-0.9: its agents obey no shared value.
    boolean obeyed = shared && !FailoverChanges.isOld(primary) && !FailoverChanges.isOld(successor);
    if (obeyed && SharedSettings.NAMES.contains(name) && !value.isEmpty()) {
      assignments.add(name + "=" + Shell.word(value));
    } else if (name.equals("ttl")) {
      notes.add("make ttl the same in each rale-pg.conf, and restart the agent");
    } else {
      notes.add("make %s the same in each rale-pg.conf".formatted(name));
      reloads = true;
    }
  }

  private void addRules() {
    List<Item> wanted = rules(comparison.primary());
    List<Item> found = rules(comparison.successor());
    if (wanted != null
        && found != null
        && !ids(wanted, Owner.RALE).equals(ids(found, Owner.RALE))) {
      // Each server's rule for replication may name the other, which a copy would lock out.
      addFiles(Topic.RULES);
    } else if (shared && othersAgree && importEndsIt()) {
      notes.add("on %s, run rale-pg config import-rules --force".formatted(primary.name()));
    } else {
      addCopy(Topic.RULES);
    }
  }

  /**
   * An import changes no rule that the successor has of its own, and no block that was edited
   * there.
   */
  private boolean importEndsIt() {
    List<Item> wanted = rules(comparison.primary());
    List<Item> found = rules(comparison.successor());
    return wanted != null
        && found != null
        && comparison.primary().configuration().paths(Topic.RULES).size() == 1
        && ids(found, Owner.SERVER).isEmpty()
        && successor.agent().warnings().stream()
            .noneMatch(each -> each.code() == ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED);
  }

  private static @Nullable List<Item> rules(Side side) {
    Entries file = side.configuration().files().get(Topic.RULES);
    return file == null ? null : file.entries();
  }

  private static List<String> ids(List<Item> rules, Owner owner) {
    return rules.stream().filter(each -> each.owner() == owner).map(Item::id).toList();
  }

  private void addCopy(Topic topic) {
    List<String> from = comparison.primary().configuration().paths(topic);
    List<String> to = comparison.successor().configuration().paths(topic);
    Address address = primary.address();
    if (from.isEmpty()
        || to.isEmpty()
        || address == null
        || !Stream.concat(from.stream(), to.stream()).allMatch(path -> path.matches(COPIED_PATH))
        || (from.size() + to.size() > 2 && !names(from).equals(names(to)))) {
      addFiles(topic);
      return;
    }
    String host = address.host().contains(":") ? "[" + address.host() + "]" : address.host();
    for (int index = 0; index < Math.min(from.size(), to.size()); index++) {
      onSuccessor.add(
          "scp -- %s %s"
              .formatted(Shell.word(host + ":" + from.get(index)), Shell.word(to.get(index))));
    }
  }

  private static List<String> names(List<String> paths) {
    return paths.stream().map(path -> path.substring(path.lastIndexOf('/') + 1)).toList();
  }

  private void addFiles(Topic topic) {
    notes.add(
        "compare %s with %s, and correct what is wrong"
            .formatted(files(comparison.primary(), topic), files(comparison.successor(), topic)));
    reloads = true;
  }

  private static String files(Side side, Topic topic) {
    return side.configuration().filesOf(topic) + " " + side.place();
  }
}
