package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.rale.client.config.Passwords;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.clusterdb.StandardInput;
import org.rale.ralectrl.db.Inspector;

final class DbCommand implements Subcommand {
  private static final Option VALUES =
      Option.flag("Also print the values, quoted and escaped.", "--values");
  private static final Option SNAPSHOT =
      Option.flag(
          "Ignore the log and use only the snapshot, which is fully committed.", "--snapshot");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "DB",
        "inspect a cluster.db file without a server",
        List.of(
            "ralectrl DB check FILE",
            "       ralectrl DB dump [--values] FILE",
            "       ralectrl DB keys [--values] [--snapshot] FILE"),
        List.of(
            "Inspects a node's cluster.db, even while raled is running, or a copy of it."
                + " Never contacts a server and never writes.",
            "check: reports whether raled can start with the file, and summarizes it.",
            "dump:  prints one record per line, up to the end or the first damage.",
            "keys:  prints the keys of the snapshot with the log applied. The file does not"
                + " record which log entries are committed."),
        new Syntax.Positions("FILE", "A node's cluster.db or a backup; - for standard input."),
        List.of(VALUES, SNAPSHOT));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    if (arguments.positions().isEmpty()) {
      throw CommandValues.usageError("DB", "missing subcommand (check, dump or keys) and FILE");
    }
    String what = arguments.positions().get(0).toLowerCase(Locale.ROOT);
    boolean keys = what.equals("keys");
    if (!keys && !what.equals("check") && !what.equals("dump")) {
      throw CommandValues.usageError(
          "DB", "unknown subcommand \"%s\": expected check, dump or keys".formatted(what));
    }
    if (arguments.positions().size() != 2) {
      throw CommandValues.usageError(
          "DB",
          "expected 1 FILE after %s, got %d".formatted(what, arguments.positions().size() - 1));
    }
    boolean values = arguments.has(VALUES);
    if (values && what.equals("check")) {
      throw CommandValues.usageError("DB", "--values applies only to dump and keys");
    }
    boolean snapshot = arguments.has(SNAPSHOT);
    if (snapshot && !keys) {
      throw CommandValues.usageError("DB", "--snapshot applies only to keys");
    }
    Path file = ValueParser.path("FILE", arguments.positions().get(1));
    boolean streamed = file.equals(StandardInput.NAME);
    if (streamed && Boolean.getBoolean(Passwords.TERMINAL_INPUT)) {
      throw Failure.usage("standard input is a terminal", "Redirect it, or specify a file.");
    }
    Inspector inspector =
        streamed
            ? Inspector.ofInput(context.input(), context.environment(), context.output(), values)
            : new Inspector(file, context.output(), values);
    switch (what) {
      case "check" -> inspector.check();
      case "dump" -> inspector.dump();
      default -> inspector.keys(snapshot);
    }
  }
}
