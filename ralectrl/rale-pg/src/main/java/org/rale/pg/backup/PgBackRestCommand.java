package org.rale.pg.backup;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.BackupPolicy;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Host;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.text.Shell;

/**
 * Writes every command of pgBackRest that an administrator is told to paste into root's shell.
 * Release 2.59 refuses root, and earlier ones would leave files that the servers cannot read.
 *
 * @param base the program, and the options by which it finds the stanza
 */
public record PgBackRestCommand(String user, List<String> base) {
  /** Returns nothing unless this server's archive_command is a plain call of pgBackRest. */
  public static Optional<PgBackRestCommand> ofArchiver(Host host) {
    String command = ServerConfiguration.ofData(host.data().path()).unescaped("archive_command");
    return ArchiveCheck.commandsOf(command).stream()
        .flatMap(words -> ArchiveCheck.pgBackRestOf(words).stream())
        .findFirst()
        .map(base -> new PgBackRestCommand(Host.user(), base));
  }

  /** Returns the command that takes and expires backups where no agent does so any more. */
  public static String inPlaceOfAgent(String user, BackupPolicy policy, Settings server) {
    List<String> options = connection(server);
    // Only a new full backup lets an old one expire.
    options.addAll(List.of("--repo=1", "--type=full"));
    if (policy.keep() > 0) {
      options.add("--repo1-retention-full=" + policy.keep());
    }
    List<String> base = Stream.concat(Stream.of("pgbackrest"), policy.options().stream()).toList();
    return new PgBackRestCommand(user, base).text("backup", options);
  }

  /** By default, pgBackRest would print no result, and it exits with 0 even if it finds damage. */
  String verify(long repository) {
    return text("verify", List.of("--repo=" + repository, "--log-level-console=info"));
  }

  String backup(long repository, Settings server) {
    List<String> options = connection(server);
    options.add("--repo=" + repository);
    return text("backup", options);
  }

  public String upgradeStanza(Host server) {
    List<String> options = connection(server.settings());
    if (base.contains("--no-config")) {
      options.add("--lock-path=" + server.state("pgbackrest"));
    }
    return text("stanza-upgrade", options);
  }

  private static List<String> connection(Settings server) {
    return new ArrayList<>(
        List.of(
            "--pg1-path=" + server.dataDirectory(),
            "--pg1-socket-path=" + server.socketDirectory(),
            "--pg1-port=" + server.address().port(),
            "--pg1-user=" + server.superuser()));
  }

  /** The verb comes last, so that a full stop that is pasted along cannot change a value. */
  private String text(String verb, List<String> options) {
    List<String> words = new ArrayList<>(List.of("runuser", "-u", user, "--"));
    words.addAll(base);
    if (base.contains("--no-config")) {
      // The default directory may be missing, or another user's.
      words.add("--log-level-file=off");
    }
    words.addAll(options);
    words.add(verb);
    return words.stream().map(PgBackRestCommand::quoted).collect(Collectors.joining(" "));
  }

  private static String quoted(String word) {
    int value = word.startsWith("--") ? word.indexOf('=') + 1 : 0;
    return word.substring(0, value) + Shell.word(word.substring(value));
  }
}
