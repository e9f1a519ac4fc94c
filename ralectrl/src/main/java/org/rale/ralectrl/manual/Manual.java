package org.rale.ralectrl.manual;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rale.ralectrl.commands.Usage;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** The main class that scripts/manual runs. */
public final class Manual {
  private static final String RALED_OPTIONS = "org.rale.raled.Options";

  private Manual() {}

  /**
   * Writes the files. The help text of rale-pg comes from standard input.
   *
   * @param arguments the directory in which to create {@code share}, and the version
   */
  public static void main(String[] arguments) throws IOException, ClassNotFoundException {
    Path share = Path.of(arguments[0], "share");
    String version = arguments[1];
    CommandSpec ralectrl = Usage.definition();
    // Only the jar of raled has this class, so it can't be named in the source.
    CommandSpec raled = new CommandLine(Class.forName(RALED_OPTIONS)).getCommandSpec();
    raled.usageMessage().header("run a RALE node");
    String help = new String(System.in.readAllBytes(), StandardCharsets.UTF_8);
    CommandSpec ralePg = HelpText.parse("rale-pg", help);
    ralePg.usageMessage().header("decide which PostgreSQL server is the primary");

    write(share.resolve("man/man1/ralectrl.1"), ManPage.of(ralectrl, 1, version));
    write(share.resolve("man/man8/raled.8"), ManPage.of(raled, 8, version));
    write(share.resolve("man/man8/rale-pg.8"), ManPage.of(ralePg, 8, version));
    for (CommandSpec program : new CommandSpec[] {ralectrl, raled, ralePg}) {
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
