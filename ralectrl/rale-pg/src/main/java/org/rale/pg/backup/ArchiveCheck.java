package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.session.Tools;

/**
 * Finds out whether this server could run archive_command and restore_command, without running
 * either. It understands pgBackRest and plain copies; of any other command, it only looks for the
 * programs.
 */
public final class ArchiveCheck {
  private static final String PATH_MARKS = "/_.+-";

  private final Host host;

  public ArchiveCheck(Host host) {
    this.host = host;
  }

  public Optional<Problem> run() throws IOException {
    ServerConfiguration files = ServerConfiguration.ofData(host.data().path());
    boolean archives =
        files.value("archive_mode").matches("(?i)on|always|true|yes|1")
            && files.value("archive_library").isEmpty();
    for (String setting :
        archives ? List.of("archive_command", "restore_command") : List.of("restore_command")) {
      try {
        for (List<String> command : commandsOf(files.unescaped(setting))) {
          if (!isInstalled(command.getFirst())) {
            return unusable(
                setting, "the program " + command.getFirst() + " is not installed", "install it");
          }
          rehearse(command, setting.equals("archive_command"));
        }
      } catch (OperationException e) {
        RepositoryError error = new RepositoryError(e.text());
        return unusable(
            setting,
            error.withoutRemedy(),
            error
                .remedy()
                .orElse("check that the archive is reachable, mounted and correctly configured"));
      }
    }
    return Optional.empty();
  }

  /** Tries what the backups of a following site will need. Its stanza may not exist yet. */
  public Optional<Problem> runBeforePromotion() throws IOException {
    BackupPolicy policy = new KnownSchedule(host).recorded();
    if (policy == null) {
      return Optional.empty();
    } else if (!isInstalled("pgbackrest")) {
      return unusable("archive_command", "the program pgbackrest is not installed", "install it");
    }
    Path path = Path.of(policy.path());
    try {
      if (policy.location() == BackupPolicy.Location.DIRECTORY) {
        requireWritable(path);
      } else if (!Files.isReadable(path)) {
        return unusable("archive_command", path + " can't be read", "copy it to this server");
      }
      return Optional.empty();
    } catch (OperationException e) {
      return unusable("archive_command", e.text(), "correct that before a promotion");
    }
  }

  private static Optional<Problem> unusable(String setting, String reason, String remedy) {
    return Optional.of(
        Problem.of(
            ProblemCode.ARCHIVE_UNUSABLE,
            "the WAL archive is unusable, so %s would fail (%s)".formatted(setting, reason),
            remedy + "; then run rale-pg reload --all, which repeats this test"));
  }

  /**
   * Returns the words of each simple command, up to the first one that could change the meaning of
   * the rest.
   */
  static List<List<String>> commandsOf(String line) {
    String unquoted =
        Pattern.compile("\"([^\"]*)\"|'([^']*)'")
            .matcher(line)
            .replaceAll(quoted -> {
              String text = quoted.group().substring(1, quoted.group().length() - 1);
              return Text.consistsOf(text, PATH_MARKS + "%") ? text : "?";
            });
    // With alternatives, a part that fails proves nothing.
    return unquoted.contains("||")
        ? List.of()
        : Stream.of(unquoted.split("&&|[;|]"))
            .map(command -> List.of(command.strip().split("\\s+")))
            .takeWhile(words ->
                (Text.consistsOf(words.getFirst(), PATH_MARKS) || words.getFirst().equals("["))
                    && !words.getFirst().matches("\\.|source|export|cd|mkdir|if|case|for|while"))
            .toList();
  }

  private boolean isInstalled(String program) throws IOException {
    return program.contains("/")
        ? Files.isExecutable(host.data().file(program))
        : new Runner(host).run(30, "sh", "-c", "command -v \"$0\"", program).succeeded();
  }

  private void rehearse(List<String> words, boolean writes) throws IOException, OperationException {
    String name = Disk.name(Path.of(words.getFirst()));
    String last = words.getLast();
    Optional<List<String>> base = pgBackRestOf(words);
    if (base.isPresent()) {
      rehearsePgBackRest(base.get(), writes);
    } else if (writes
        && (name.equals("cp") || words.contains(">"))
        && last.matches("/[\\w/.+-]*/%f[\\w.]*")) {
      requireWritable(Disk.parent(Path.of(last)));
    }
  }

  /**
   * Returns the program, and the options by which it finds the stanza; nothing unless the words are
   * a plain call of pgBackRest.
   */
  static Optional<List<String>> pgBackRestOf(List<String> words) {
    List<String> base = new ArrayList<>(words.subList(0, 1));
    words.stream()
        .filter(word -> word.matches("--(no-)?(stanza|config|repo[0-9]).*"))
        .forEach(base::add);
    boolean plain =
        Disk.name(Path.of(words.getFirst())).equals("pgbackrest")
            && base.stream().anyMatch(word -> word.startsWith("--stanza="))
            && base.stream()
                .skip(1)
                .allMatch(word -> word.matches("--no-[\\w-]+|--[\\w-]+=[\\w/.+@:,-]+"));
    return plain ? Optional.of(base) : Optional.empty();
  }

  private void rehearsePgBackRest(List<String> base, boolean writes)
      throws IOException, OperationException {
    String system = DataDirectory.system(host.data().path());
    Repository first = new Repository(new Tools(host, new Runner(host)), base);
    List<Repository> all = first.all();
    // archive-push fails unless every repository takes the WAL.
    for (Repository repository : writes ? all : all.stream().limit(1).toList()) {
      Catalog catalog = repository.catalog();
      if (writes ? !catalog.belongsTo(system) : catalog.databases().isEmpty()) {
        throw new OperationException(
            "pgBackRest finds no stanza for this database in " + repository.name(),
            "check its configuration, and that the repository is mounted");
      }
    }
    Optional<Path> directory = first.directory();
    if (writes && directory.isPresent()) {
      requireWritable(directory.get().resolve("archive"));
    }
  }

  static void requireWritable(Path directory) throws OperationException {
    if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
      throw new OperationException(
          "%s is not a directory in which %s can write".formatted(directory, Host.user()),
          "mount it, or change its owner");
    }
  }
}
