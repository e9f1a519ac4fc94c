package org.rale.ralectrl.commands;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rale.InstalledFiles;
import org.rale.bytes.Bytes;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.owner.FileErrors;
import org.rale.protocol.ParsedLine;

/** Sends many lines of the protocol with one start of Java. */
final class BatchCommand implements Subcommand {
  private static final Option KEEP_GOING =
      Option.flag("Go on after an error, and exit with the code of the first.", "--keep-going");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "BATCH",
        "send many requests with one start",
        List.of("ralectrl [GLOBAL OPTIONS] BATCH [--keep-going] [FILE]"),
        List.of(
            "Reads lines of raled's text or JSON protocol, and prints the reply to each before it"
                + " sends the next. A retried change is applied only once. Lines that log in, and"
                + " BACKUP, STOP and RESERVE, are refused.",
            "The first error ends the command with that error's exit code, and no later line is"
                + " sent. --timeout limits each request."),
        new Syntax.Positions("[FILE]", "The requests; by default, or with -, standard input."),
        List.of(KEEP_GOING));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    List<String> files = arguments.positions();
    if (files.size() > 1) {
      throw CommandValues.usageError("BATCH", "expected at most 1 FILE, got " + files.size());
    }
    InstalledFiles.pin();
    boolean piped = files.isEmpty() || files.getFirst().equals("-");
    try (InputStream input = piped ? context.input() : open(files.getFirst());
        BatchClient client = new BatchClient(context)) {
      send(new BatchInput(input), client, arguments.has(KEEP_GOING), context);
    }
  }

  private static InputStream open(String name) throws Failure {
    Path file = ValueParser.path("FILE", name);
    try {
      if (Files.isDirectory(file)) {
        throw new FileSystemException(name, null, "Is a directory");
      }
      return Files.newInputStream(file);
    } catch (IOException e) {
      throw Failure.usage(
          "could not read %s: %s".formatted(name, FileErrors.reason(e)),
          "Specify a file, or - for standard input.");
    }
  }

  private static void send(
      BatchInput lines, BatchClient client, boolean keepGoing, CommandContext context)
      throws Failure, IOException {
    Failure first = null;
    long errors = 0;
    for (ParsedLine line = lines.next();
        line != null && !(line instanceof ParsedLine.Quit);
        line = lines.next()) {
      BatchClient.Reply reply = client.send(line);
      try {
        context.output().value(Bytes.wrap(reply.line()), /* newline= */ true);
      } catch (IOException e) {
        throw new IOException(
            "the reply to line %d was lost: %s".formatted(lines.number(), e.getMessage()), e);
      }
      Failure failure = reply.failure();
      if (failure != null && !keepGoing) {
        throw with(failure, "That was line %d. No later line was sent.".formatted(lines.number()));
      } else if (failure != null && errors++ == 0) {
        first = with(failure, "That was line %d.".formatted(lines.number()));
      }
    }
    if (first != null) {
      throw with(first, "Lines with an error: %d of %d.".formatted(errors, lines.number()));
    }
  }

  /** Adds a detail, and drops the server's own JSON, which would not have it. */
  private static Failure with(Failure cause, String detail) {
    return Failure.of(cause.exitCode(), cause.code(), cause.text(), cause.details(), cause.hint())
        .with(List.of(detail));
  }
}
