package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.InstalledFiles;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.client.KeyWatcher;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.output.Quoted;
import org.rale.ralectrl.output.ShutdownAction;
import org.rale.ralectrl.syntax.Option;
import org.rale.ralectrl.syntax.ParsedArguments;
import org.rale.ralectrl.syntax.Syntax;
import org.rale.ralectrl.syntax.ValueParser;

final class WatchCommand implements Subcommand {
  private static final Option PREFIX = Option.text("PREFIX", "The same as PREFIX.", "--prefix");
  private static final Option FROM =
      Option.text(
          "REVISION", "Print the changes after this revision (default: from now on).", "--from");
  private static final Option COUNT =
      Option.text("NUMBER", "Exit after this many lines, but finish the last revision.", "--count");

  private static final String BROKEN_PIPE = "Broken pipe";

  @Override
  public Syntax syntax() {
    return new Syntax(
        "WATCH",
        "print changes to keys as they happen",
        List.of("ralectrl [GLOBAL OPTIONS] WATCH [--from REVISION] [--count NUMBER] [PREFIX]"),
        List.of(
            "Prints a line for each change to the keys that begin with the prefix: \"put"
                + " REVISION KEY VALUE\" or \"delete REVISION KEY\", with keys and values quoted."
                + " Runs until it is interrupted or its output is closed. Each change is printed"
                + " once, even after a failover to another server.",
            "--timeout is how long to keep trying while no server answers. Exit code 5 means"
                + " that the changes after the revision are no longer available; read the keys"
                + " again."),
        new Syntax.Positions("PREFIX", "The key prefix (all keys)."),
        List.of(PREFIX, FROM, COUNT));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    InstalledFiles.pin();
    Bytes bytes =
        KeyArguments.prefix(
            CommandValues.optional("WATCH", arguments.positions(), arguments.text(PREFIX)));
    String count = arguments.text(COUNT);
    int max = count == null ? 0 : ValueParser.count("--count", count, Integer.MAX_VALUE);
    String from = arguments.text(FROM);
    long revision = from == null ? -1 : ValueParser.revision("--from", from);
    ShutdownAction interrupted = new ShutdownAction(() -> Runtime.getRuntime().halt(ExitCode.DONE));
    try (KeyWatcher watch =
        new KeyWatcher(
            context.servers(),
            context.access(),
            bytes,
            revision,
            context.timeout(CommandContext.REQUEST_TIMEOUT))) {
      follow(watch, max, context);
    } catch (IOException e) {
      if (!BROKEN_PIPE.equals(e.getMessage())) {
        throw e;
      }
    } finally {
      interrupted.cancel();
    }
  }

  /**
   * Prints the changes. Stops only between revisions, so that a caller that resumes from the last
   * line's revision misses nothing.
   */
  private static void follow(KeyWatcher watch, int max, CommandContext context)
      throws Failure, IOException {
    int printed = 0;
    long last = -1;
    while (max == 0 || printed < max) {
      for (KeyChange change : watch.next().changes()) {
        if (max > 0 && printed >= max && change.revision() != last) {
          return;
        }
        context.output().line(context.output().isJson() ? json(change) : text(change));
        last = change.revision();
        printed++;
      }
    }
  }

  private static String text(KeyChange change) {
    Item item = change.item();
    String rest = change.revision() + " " + Quoted.of(change.key());
    return item == null ? "delete " + rest : "put " + rest + " " + Quoted.of(item.value());
  }

  /** Formats the change as in a server's reply. */
  private static String json(KeyChange change) {
    Item item = change.item();
    JsonLine line =
        new JsonLine(128 + change.key().length() + (item == null ? 0 : item.value().length()))
            .open('{')
            .field("event", item == null ? "DELETE" : "PUT")
            .field("key", change.key());
    if (item != null) {
      line.field("value", item.value());
    }
    line.field("revision", change.revision());
    if (item != null) {
      line.field("created_revision", item.createdRevision()).field("version", item.version());
    }
    return line.end();
  }
}
