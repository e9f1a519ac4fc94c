package org.rale.pg.server.rejoin;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.rale.pg.config.Settings;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.configuration.SharedBlock;
import org.rale.pg.server.configuration.SiteRule;
import org.rale.ralectrl.tls.TlsFiles;

/**
 * Adapts the configuration in a copy of the other site's primary. Ordinary settings and access
 * rules stay, as this server's own. What names that site's archive or slots goes (P-19).
 */
final class InheritedSettings {

  private static final String OF_OTHER_SITE =
      "(?dim)^[ \\t]*(archive_(mode|command|library|cleanup_command)|restore_command"
          + "|recovery_end_command|primary_(conninfo|slot_name)|synchronized_standby_slots"
          + "|data_directory)(?=[ \\t=']).*\\n?";

  private static final String OVERRIDES =
      """

      # The included files may have the other site's values for these settings.
      archive_mode = off
      archive_command = ''
      archive_cleanup_command = ''
      restore_command = ''
      recovery_end_command = ''
      primary_slot_name = ''
      """;

  private InheritedSettings() {}

  static void adapt(Host host, Path directory) throws IOException {
    Path copy = Disk.real(directory);
    AutoConf auto = new AutoConf(copy);
    String altered = auto.usersLines();
    edit(auto.file(), text -> altered);
    boolean includesOthers = false;
    for (Path file : ServerConfiguration.ofData(copy).files()) {
      if (Disk.real(file).startsWith(copy)) {
        edit(file, text -> SharedBlock.withoutMarkers(text).replaceAll(OF_OTHER_SITE, ""));
      } else {
        includesOthers = true;
      }
    }
    if (includesOthers) {
      String library = host.version() >= 15 ? "archive_library = ''\n" : "";
      edit(copy.resolve("postgresql.conf"), text -> text + OVERRIDES + library);
    }
    List<String> own = replicationRules(host.settings());
    edit(copy.resolve("pg_hba.conf"), text -> withRules(SharedBlock.withoutMarkers(text), own));
  }

  private static String withRules(String file, List<String> own) {
    String others =
        file.lines()
            .filter(line -> !own.contains(line.strip()))
            .collect(Collectors.joining("\n", "", "\n"));
    return SiteRule.in(String.join("\n", own) + "\n" + SiteRule.in(others, false), true);
  }

  /** Returns the rules with which the servers of this site admit each other. */
  private static List<String> replicationRules(Settings settings) {
    String user = settings.replicationUser();
    Path initial = settings.hbaFile();
    List<AccessRule> rules =
        AccessRule.in(initial == null ? "" : Disk.read(initial)).stream()
            .filter(rule -> rule.isForReplication(user) && rule.surelyMatches(user))
            .toList();
    if (rules.stream().anyMatch(rule -> rule.governsReplicationBy(user))) {
      return rules.stream().map(AccessRule::text).toList();
    }
    TlsFiles tls = settings.replicationTls();
    return SharedBlock.rules(
        AccessRule.forReplication(user, tls != null && tls.certificate() != null));
  }

  private static void edit(Path file, UnaryOperator<String> change) throws IOException {
    if (Files.isRegularFile(file)) {
      String text = Files.readString(file, StandardCharsets.ISO_8859_1);
      String next = change.apply(text);
      if (!next.equals(text)) {
        // The original may be read-only. Nothing uses the copy before it is complete.
        Disk.deleteEntry(file);
        Disk.replace(file, next.getBytes(StandardCharsets.ISO_8859_1));
      }
    }
  }
}
