package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Text;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;

/** Compares a stanza with the others of its repository or its configuration file. */
public final class Stanzas {
  private static final long LIST_SECONDS = 120;

  /** More would not fit into an agent's reply. */
  private static final int MAX_LISTED = 10;

  private static final Pattern SECTION = Pattern.compile("\\s*\\[([^\\]:]+)(:.*)?]\\s*");
  private static final Pattern PLACE =
      Pattern.compile("\\s*(repo\\d*-(path|type|cipher-\\w+|(s3|azure|gcs|sftp)-[\\w-]+))\\s*=.*");

  private Stanzas() {}

  /**
   * Fails unless this is the only stanza with backups of its database. The cluster's name is only a
   * guess, and may be that of a stanza which the cluster has left, or has been copied from (B-01).
   */
  public static void requireOnlyChoice(OrderContext run, BackupPolicy guess)
      throws IOException, OperationException {
    Tools tools = run.tools();
    Set<String> others = names(tools, guess);
    others.remove(guess.stanza());
    if (others.isEmpty()) {
      return;
    }
    Stanza guessed = new Stanza(tools, guess, warning -> {});
    boolean missing = guessed.catalog().backups().isEmpty();
    Set<String> systems = new TreeSet<>(systems(guessed));
    systems.add(run.cluster().system());
    Map<String, Stanza> choices = new TreeMap<>();
    for (String name : others) {
      try {
        Stanza other = new Stanza(tools, guess.withStanza(name), warning -> {});
        if (!other.catalog().backups().isEmpty()
            && (missing || !Collections.disjoint(systems, systems(other)))) {
          choices.put(name, other);
        }
      } catch (OperationException e) {
        run.warn(
            "could not tell whether the stanza %s has this database: %s".formatted(name, e.text()));
      }
    }
    if (choices.isEmpty()) {
      return;
    } else if (!missing) {
      choices.put(guess.stanza(), guessed);
    }
    List<String> lines = new ArrayList<>();
    for (Map.Entry<String, Stanza> each : choices.entrySet().stream().limit(MAX_LISTED).toList()) {
      lines.add("%s (%s)".formatted(each.getKey(), lastCommit(tools, each.getValue())));
    }
    String list =
        String.join(", ", lines)
            + (choices.size() > lines.size()
                ? " and %d more".formatted(choices.size() - lines.size())
                : "");
    throw new OperationException(
        missing
            ? "%s has no backup in the stanza %s, but has some in %s"
                .formatted(guess.path(), guess.stanza(), list)
            : "several stanzas have backups of this database, namely " + list,
        "choose one with --stanza");
  }

  private static Set<String> systems(Stanza stanza) {
    return stanza.catalog().databases().stream()
        .map(Catalog.Database::system)
        .collect(Collectors.toSet());
  }

  private static String lastCommit(Tools tools, Stanza stanza) throws IOException {
    Catalog catalog = stanza.catalog();
    Catalog.Backup backup = catalog.backups().getLast();
    String fallback = "no known commit; last backup at " + Period.format(backup.ended());
    try (WalDump events = new WalDump(tools, stanza, backup.database())) {
      Branches branches =
          new Branches(
              new ArchivedWal(stanza, catalog, backup.database()), events, Optional.empty());
      Instant last = Instant.MIN;
      for (Lineage each : branches.candidates()) {
        last = Collections.max(List.of(last, branches.lastCommit(each).time()));
      }
      return last.equals(Instant.MIN) ? fallback : "last commit at " + Period.format(last);
    } catch (OperationException e) {
      // A damaged stanza is a choice too, and a restore from it will say what is wrong.
      return fallback;
    }
  }

  /** A section of the file may name a repository of its own. */
  private static Set<String> names(Tools tools, BackupPolicy policy) throws IOException {
    Set<String> names = new TreeSet<>(sections(policy).keySet());
    List<String> words = new ArrayList<>(List.of("pgbackrest"));
    words.addAll(policy.options());
    words.addAll(List.of("repo-ls", "--repo=1", "--log-level-console=off", "backup"));
    List<String> listed = new ArrayList<>();
    Runner.Output output = tools.runner().run(LIST_SECONDS, tools.process(words), listed::add);
    // If the repository can't be read, the restore says why.
    if (output.succeeded()) {
      names.addAll(listed);
    }
    names.removeIf(name -> !Text.isName(name));
    return names;
  }

  /**
   * Fails if a copy's new stanza would lose the place or the encryption of the repository, because
   * the file has those only in the section of another stanza.
   */
  static void requireSection(BackupPolicy policy) throws OperationException {
    Map<String, List<String>> sections = sections(policy);
    for (Map.Entry<String, List<String>> each : sections.entrySet()) {
      if (!sections.containsKey(policy.stanza()) && !each.getValue().isEmpty()) {
        throw new OperationException(
            "%s sets %s in the section [%s], which does not apply to the stanza %s"
                .formatted(
                    policy.path(), each.getValue().getFirst(), each.getKey(), policy.stanza()),
            "on every server, add a section [%s] with the options that it needs"
                .formatted(policy.stanza()));
      }
    }
  }

  /** Returns the stanzas in the policy's file, each with its options that locate a repository. */
  private static Map<String, List<String>> sections(BackupPolicy policy) {
    Map<String, List<String>> sections = new TreeMap<>();
    if (policy.location() == BackupPolicy.Location.CONFIGURATION) {
      List<String> options = new ArrayList<>();
      for (String line : Disk.read(Path.of(policy.path())).lines().toList()) {
        Matcher section = SECTION.matcher(line);
        Matcher place = PLACE.matcher(line);
        if (section.matches()) {
          options = sections.computeIfAbsent(section.group(1), name -> new ArrayList<>());
        } else if (place.matches()) {
          options.add(place.group(1));
        }
      }
      sections.remove("global");
    }
    return sections;
  }
}
