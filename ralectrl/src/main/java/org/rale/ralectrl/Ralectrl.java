package org.rale.ralectrl;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.Build;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.output.Output.Format;
import org.rale.client.syntax.ArgumentReader;
import org.rale.client.syntax.ParsedArguments;
import org.rale.ralectrl.commands.Catalog;
import org.rale.ralectrl.commands.CommandContext;
import org.rale.ralectrl.commands.GlobalOptions;
import org.rale.ralectrl.commands.Subcommand;
import org.rale.ralectrl.commands.Usage;
import org.rale.request.ErrorCode;

/**
 * Runs the program once: reads the command line, and runs the command.
 *
 * <p>The command line is read in two steps: first the global options up to the name of the command,
 * then the arguments after the name.
 */
public final class Ralectrl {
  private final Map<String, String> environment;
  private final InputStream in;
  private final OutputStream out;
  private final OutputStream err;
  private final boolean terminal;

  /**
   * @param terminal whether {@code err} is a terminal
   */
  public Ralectrl(
      Map<String, String> environment,
      InputStream in,
      OutputStream out,
      OutputStream err,
      boolean terminal) {
    this.environment = Map.copyOf(environment);
    this.in = in;
    this.out = out;
    this.err = err;
    this.terminal = terminal;
  }

  /** Runs the program, and returns its exit code. */
  public int run(String... arguments) {
    Format format = Format.TEXT;
    try {
      try {
        Invocation invocation = read(List.of(arguments));
        format = invocation.format();
        return execute(invocation);
      } catch (Failure e) {
        return failed(e, format);
      } catch (OutOfMemoryError e) {
        return failed(outOfMemory(e), format);
      } catch (RuntimeException e) {
        return failed(bug(e), format);
      }
    } catch (IOException e) {
      return streamFailed(e);
    }
  }

  /**
   * The parsed command line.
   *
   * @param command null if there is none
   * @param arguments the arguments after the command
   */
  private record Invocation(
      GlobalOptions options,
      Format format,
      @Nullable Subcommand command,
      ParsedArguments arguments) {

    static Invocation of(
        ParsedArguments before, @Nullable Subcommand command, ParsedArguments after)
        throws Failure {
      GlobalOptions options = new GlobalOptions(before, after);
      return new Invocation(options, options.format(), command, after);
    }
  }

  private static Invocation read(List<String> words) throws Failure {
    ParsedArguments before = ArgumentReader.global(GlobalOptions.PROGRAM, words);
    List<String> rest = before.positions();
    if (rest.isEmpty()) {
      requireText(words);
      return Invocation.of(before, null, ParsedArguments.NONE);
    }
    String name = rest.getFirst();
    Subcommand command = Catalog.find(name);
    requireText(words.subList(0, words.size() - (command == null ? 0 : command.passesOn(rest))));
    if (command == null) {
      throw Failure.usage(
          "unknown command \"%s\"".formatted(name),
          name.equalsIgnoreCase("CONFIG") ? Usage.SETTINGS : "Commands: " + Catalog.names() + ".");
    }
    return Invocation.of(
        before,
        command,
        ArgumentReader.command(
            GlobalOptions.PROGRAM,
            command.syntax(),
            command.expandShortOptions(rest.subList(1, rest.size()))));
  }

  private static void requireText(List<String> words) throws Failure {
    for (String word : words) {
      if (word.indexOf('\uFFFD') >= 0) {
        throw Failure.usage(
            "an argument is not valid text in the locale's encoding",
            "Set LC_ALL=C.UTF-8, and pass binary values on standard input: PUT KEY -.");
      }
    }
  }

  private int execute(Invocation invocation) throws Failure, IOException {
    Output output = new Output(out, err, invocation.format());
    GlobalOptions options = invocation.options();
    Subcommand command = invocation.command();
    if (options.version()) {
      output.line(Build.CURRENT.versionLine("ralectrl"));
      return ExitCode.DONE;
    }
    if (options.help()) {
      output.line(command == null ? Usage.program() : Usage.command(command));
      return ExitCode.DONE;
    }
    if (command == null) {
      throw Failure.usage("no command specified", "Commands: " + Catalog.names() + ".");
    }
    String apiKey = options.apiKey();
    if (apiKey != null && !apiKey.startsWith("@") && apiKey.indexOf(':') > 0) {
      output.warning(
          "other users can see the password in --api-key; use @FILE or RALE_API_KEY instead");
    }
    CommandContext.of(options, environment, in, output, terminal)
        .run(command, invocation.arguments());
    return command.exitCode();
  }

  private static Failure outOfMemory(OutOfMemoryError e) {
    return Failure.failed(
        "out of memory: " + e.getMessage(),
        "ralectrl has a heap of %d MiB. Raise it, for example with RALE_JAVA_OPTS=-Xmx2g."
            .formatted(Runtime.getRuntime().maxMemory() >> 20));
  }

  /** Names the place, which is all that a report needs of the stack trace. */
  private static Failure bug(RuntimeException e) {
    String place =
        Arrays.stream(e.getStackTrace())
            .filter(frame -> frame.getClassName().startsWith("org.rale."))
            .findFirst()
            .map(frame -> ", in " + frame)
            .orElse("");
    return Failure.failed("internal error: " + e + place, "Report this as a bug.");
  }

  /** Reports that standard input or output failed, if standard error still works. */
  private int streamFailed(IOException e) {
    Failure failure =
        Failure.of(
            ExitCode.FAILED,
            ErrorCode.INTERNAL,
            "standard input or output failed",
            e.getMessage() == null ? List.of() : List.of(e.getMessage()),
            null);
    return failed(failure, Format.TEXT);
  }

  private int failed(Failure failure, Format format) {
    try {
      new Output(out, err, format).failure(failure);
    } catch (IOException _) {
      // The message can't be printed, so only the exit code reports the failure.
    }
    return failure.exitCode();
  }
}
