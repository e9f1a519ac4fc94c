package org.rale.ralectrl.manual;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rale.Build;
import org.rale.pg.cli.CommandTable;
import org.rale.ralectrl.commands.Usage;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** The main class that scripts/packaging/manual runs. */
public final class Manual {
  private static final String RALED_OPTIONS = "org.rale.raled.Options";

  private Manual() {}

  /**
   * Writes the files.
   *
   * @param arguments the directory in which to create {@code share}, and the help texts of
   *     rale-restart and rale-certificates
   */
  public static void main(String[] arguments) throws IOException, ClassNotFoundException {
    Path share = Path.of(arguments[0], "share");
    // Only the jar of raled has this class, so it can't be named in the source.
    CommandSpec raled = new CommandLine(Class.forName(RALED_OPTIONS)).getCommandSpec();
    raled.usageMessage().header("run a RALE node");
    List<CommandSpec> programs =
        List.of(
            Usage.definition(),
            raled,
            CommandTable.definition(),
            HelpText.parse(
                "rale-restart", "restart raled when the cluster can spare it", arguments[1]),
            HelpText.parse(
                "rale-certificates", "issue the TLS certificates of a RALE cluster", arguments[2]));

    for (CommandSpec program : programs) {
      int section = ManPage.section(program);
      write(
          share.resolve("man/man" + section).resolve(program.name() + "." + section),
          ManPage.of(program, programs, Build.CURRENT.version()));
      write(
          share.resolve("bash-completion/completions").resolve(program.name()),
          BashCompletion.of(program));
      write(
          share.resolve("zsh/vendor-completions").resolve("_" + program.name()),
          ZshCompletion.of(program));
    }
  }

  private static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }
}
