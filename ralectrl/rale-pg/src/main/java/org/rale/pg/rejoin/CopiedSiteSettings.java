package org.rale.pg.rejoin;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.rale.agentkeys.SettingLine;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.client.tls.TlsFiles;
import org.rale.pg.config.Settings;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.configuration.ArchiveCommand;
import org.rale.pg.server.configuration.RulesRecord;
import org.rale.pg.server.configuration.SharedBlock;
import org.rale.pg.server.configuration.SharedFiles;
import org.rale.pg.server.configuration.SiteHbaLine;

/**
 * Adapts the configuration in a copy of the other site's primary. What names that site's archive or
 * slots goes (P-19). The other settings and access rules stay, and this site's version is written
 * over them, so that the first start has all that needs a restart.
 */
final class CopiedSiteSettings {

  private static final String OF_OTHER_SITE =
      "archive_(mode|command|library|cleanup_command)|restore_command"
          + "|recovery_end_command|primary_(conninfo|slot_name)|synchronized_standby_slots"
          + "|data_directory";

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

  private CopiedSiteSettings() {}

  /**
   * @param united whether the shared lines stay in their blocks, where a later version can remove
   *     them. Otherwise they become this server's own
   */
  static void adapt(Host host, Runner runner, Path directory, boolean united)
      throws IOException, OperationException {
    UnaryOperator<String> adopted =
        united ? SharedBlock::withoutVersion : SharedBlock::withoutMarkers;
    Path copy = Disk.real(directory);
    AutoConf auto = new AutoConf(copy);
    String altered = auto.usersLines();
    edit(auto.file(), text -> altered);
    boolean includesOthers = false;
    for (Path file : ServerConfiguration.ofData(copy).files()) {
      if (Disk.real(file).startsWith(copy)) {
        edit(file, text -> SettingLine.remove(adopted.apply(text), OF_OTHER_SITE));
      } else {
        includesOthers = true;
      }
    }
    if (includesOthers) {
      String library = host.version() >= 15 ? "archive_library = ''\n" : "";
      // Below the block, they would override this site's own archive too.
      edit(
          copy.resolve("postgresql.conf"),
          text -> SharedBlock.movedToEnd(text + OVERRIDES + library));
    }
    // The other site's record would take this site's block for an edit.
    Disk.deleteEntry(RulesRecord.path(copy.resolve("pg_hba.conf")));
    List<String> own = replicationRules(host.settings());
    edit(copy.resolve("pg_hba.conf"), text -> withRules(adopted.apply(text), own));
    Optional<SharedConfiguration> version = SharedFiles.forCopy(host, runner, copy);
    if (version.isPresent()) {
      String user = host.settings().replicationUser();
      edit(
          copy.resolve("postgresql.conf"),
          text -> ArchiveCommand.restrictToAgents(SharedBlock.withSettings(text, version.get())));
      edit(copy.resolve("pg_hba.conf"), text -> SharedBlock.withRules(text, version.get(), user));
    }
  }

  private static String withRules(String file, List<String> own) {
    String others =
        file.lines()
            .filter(line -> !own.contains(line.strip()))
            .collect(Collectors.joining("\n", "", "\n"));
    return SiteHbaLine.in(String.join("\n", own) + "\n" + SiteHbaLine.in(others, false), true);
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
