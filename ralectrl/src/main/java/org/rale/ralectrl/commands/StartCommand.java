package org.rale.ralectrl.commands;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.NodeIdentity;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.owner.OutputLinks;
import org.rale.owner.Root;
import org.rale.proc.CallerEnvironment;
import org.rale.request.ErrorCode;

final class StartCommand implements Subcommand {
  private static final Option STDOUT =
      Option.text(
          "FILE", "Append raled's standard output to this file (default: discard it).", "--stdout");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "START",
        "start a node on this machine",
        List.of("ralectrl [GLOBAL OPTIONS] START --config FILE [-o|--stdout FILE]"),
        List.of(
            "Starts raled --daemon with the given configuration and waits until the node is"
                + " ready. If raled fails, ralectrl exits with the same code."),
        null,
        List.of(STDOUT));
  }

  @Override
  public List<String> expandShortOptions(List<String> words) {
    List<String> expanded = new ArrayList<>(words);
    for (int i = 0; i < words.size(); i++) {
      if (words.get(i).startsWith("-o")) {
        String attached = words.get(i).replaceFirst("-o=?", "");
        String value = attached.isEmpty() && i + 1 < words.size() ? words.get(i + 1) : attached;
        if (!value.strip().matches("(?i)text|json")) {
          expanded.set(i, STDOUT.name() + (attached.isEmpty() ? "" : "=" + attached));
        }
      }
    }
    return expanded;
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    String config = context.config("START");
    ServerAddress.Unix socket = ServerSelection.controlSocket(config, context.environment());
    NodeIdentity identity = NodeIdentity.of(Path.of(config), context.environment());
    Deadline deadline = Deadline.in(context.timeout(CommandContext.LONG_TIMEOUT));
    if (isRunning(socket, identity, deadline)) {
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.BAD_REQUEST,
          "the node of %s is already running".formatted(config),
          List.of("It answers on %s.".formatted(socket)),
          "Check it with STATUS --config " + config + ".");
    }
    Process process = launch(Launcher.raled(context.environment()), config, arguments.text(STDOUT));
    LocalNode node = await(process, socket, identity, deadline);
    node.report(context.output(), "started");
  }

  private static boolean isRunning(
      ServerAddress.Unix socket, NodeIdentity identity, Deadline deadline) throws Failure {
    try {
      LocalNode.find(socket, identity, deadline);
      return true;
    } catch (Failure e) {
      if (e.code() == ErrorCode.NODE_UNREACHABLE) {
        return false;
      }
      throw e;
    }
  }

  private static Process launch(Path raled, String config, @Nullable String stdout) throws Failure {
    ProcessBuilder builder =
        new ProcessBuilder(raled.toString(), "--daemon", "--config", config)
            .redirectInput(new File("/dev/null"))
            .redirectError(Redirect.INHERIT);
    CallerEnvironment.restoreLocale(builder.environment());
    // The daemon has no use for this password, and would pass it on to its hooks.
    builder.environment().remove("RALE_API_KEY");
    try {
      return builder.redirectOutput(output(stdout)).start();
    } catch (IOException e) {
      String message = e.getMessage();
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.INTERNAL,
          "could not start raled",
          message == null ? List.of() : List.of(message),
          null);
    }
  }

  private static Redirect output(@Nullable String stdout) throws Failure, IOException {
    if (stdout == null) {
      return Redirect.DISCARD;
    }
    Path file = ValueParser.path("--stdout", stdout);
    Root.dropToWrite(file);
    // This only checks the links, since /dev/stdout may lead to a pipe, which has no path.
    OutputLinks.target(file);
    return Redirect.appendTo(file.toFile());
  }

  /**
   * Waits until the node is ready. The first process of {@code raled --daemon} exits with 0 when
   * the node is ready, and with another code if it fails.
   */
  private static LocalNode await(
      Process process, ServerAddress.Unix socket, NodeIdentity identity, Deadline deadline)
      throws Failure {
    boolean ended = false;
    while (!deadline.isOver()) {
      if (!ended && !process.isAlive()) {
        ended = true;
        if (process.exitValue() != 0) {
          throw Failure.of(
              process.exitValue(),
              ErrorCode.INTERNAL,
              "raled exited with code " + process.exitValue(),
              List.of(),
              "See its messages above or in its log.");
        }
      }
      if (ended && isRunning(socket, identity, deadline)) {
        return LocalNode.find(socket, identity, deadline);
      }
      LocalNode.pause();
    }
    throw Failure.of(
        ExitCode.UNAVAILABLE,
        ErrorCode.TIMEOUT,
        "the node did not become ready in time",
        List.of("It does not answer on %s.".formatted(socket)),
        "It may still be starting. Check its log, or increase --timeout.");
  }
}
