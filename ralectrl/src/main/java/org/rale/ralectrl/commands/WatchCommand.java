package org.rale.ralectrl.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.InstalledFiles;
import org.rale.bytes.Bytes;
import org.rale.client.connection.KeyWatcher;
import org.rale.client.output.BufferedLines;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Quoted;
import org.rale.client.output.ShutdownAction;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.lock.KeyValues;
import org.rale.ralectrl.lock.Outage;
import org.rale.ralectrl.lock.WatchedRun;

final class WatchCommand implements Subcommand {
  private static final Option PREFIX = Option.text("PREFIX", "The same as PREFIX.", "--prefix");
  private static final Option KEY = Option.text("KEY", "Watch only this key.", "--key");
  private static final Option FROM =
      Option.text(
          "REVISION", "Print the changes after this revision (default: from now on).", "--from");
  private static final Option COUNT =
      Option.text(
          "NUMBER", "Exit after this many lines or runs; finish the last revision.", "--count");

  private static final Option MISSING =
      Option.flag("Also run the command when the key is missing or deleted.", "--missing");

  private static final String BROKEN_PIPE = "Broken pipe";

  @Override
  public Syntax syntax() {
    return new Syntax(
        "WATCH",
        "print changes to keys, or run a command for each value",
        List.of(
            "ralectrl [GLOBAL OPTIONS] WATCH [--from REVISION] [--count NUMBER] [PREFIX]",
            "       ralectrl [GLOBAL OPTIONS] WATCH [--from REVISION] [--count NUMBER] --key KEY",
            "       ralectrl [GLOBAL OPTIONS] WATCH [OPTIONS] --key KEY -- COMMAND [ARG...]"),
        List.of(
            "Prints a line for each change to the keys that begin with the prefix: \"put"
                + " REVISION KEY VALUE\" or \"delete REVISION KEY\", with keys and values quoted."
                + " Runs until it is interrupted or its output is closed. Each change is printed"
                + " once, even after a failover to another server.",
            "--timeout is how long to keep trying while no server can tell what has changed. Exit"
                + " code 5 means that the changes after the revision are no longer available; read"
                + " the keys again.",
            "A command runs for the key's present value and for each later one. It gets the value"
                + " on standard input, and RALE_WATCH_KEY, RALE_WATCH_REVISION and"
                + " RALE_WATCH_EVENT. That is put, or with --missing also delete or missing."
                + " Otherwise it inherits what LOCK's command does. A run ends with its first"
                + " process, and what that leaves in the background stays. Runs never"
                + " overlap, and one that fails is only a warning. After a restore, or if changes"
                + " are no longer available, the command runs with the present value. This form"
                + " waits for the end of any outage, unless --timeout limits that."),
        new Syntax.Positions(
            "PREFIX | -- COMMAND [ARG...]", "The key prefix (all keys), or the command to run."),
        List.of(PREFIX, KEY, FROM, COUNT, MISSING));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    InstalledFiles.pin();
    String count = arguments.text(COUNT);
    int max = count == null ? 0 : ValueParser.count("--count", count, Integer.MAX_VALUE);
    String keyText = arguments.text(KEY);
    Bytes key = keyText == null ? null : KeyArguments.key(keyText);
    if (key != null
        && (arguments.has(PREFIX)
            || arguments.positions().size() != LockCommand.commandLength(arguments.words()))) {
      throw CommandValues.usageError("WATCH", "--key takes no prefix; put -- before a command");
    }
    if (key != null && arguments.words().contains("--")) {
      runCommand(key, max, arguments, context);
      return;
    }
    if (arguments.has(MISSING)) {
      throw CommandValues.usageError(
          "WATCH", "--missing applies only to a command: --key KEY -- COMMAND");
    }
    Bytes bytes =
        key != null
            ? key
            : KeyArguments.prefix(
                CommandValues.optional("WATCH", arguments.positions(), arguments.text(PREFIX)));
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
      follow(watch, key, max, context);
    } catch (IOException e) {
      if (!BROKEN_PIPE.equals(e.getMessage())) {
        throw e;
      }
    } finally {
      interrupted.cancel();
    }
  }

  @Override
  public int passesOn(List<String> words) {
    int length = LockCommand.commandLength(words);
    // Without --key, a prefix that begins with a hyphen follows.
    boolean hasKey =
        words.subList(0, words.size() - length).stream()
            .anyMatch(word -> word.startsWith(KEY.name()));
    return hasKey ? length : 0;
  }

  private static void runCommand(
      Bytes key, int runs, ParsedArguments arguments, CommandContext context) throws Failure {
    List<String> command = arguments.positions();
    if (command.isEmpty()) {
      throw CommandValues.usageError("WATCH", "COMMAND is missing after --");
    }
    if (arguments.has(FROM)) {
      throw CommandValues.usageError(
          "WATCH", "--from does not apply to a command, which begins with the present value");
    }
    LockCommand.requireExecutable(command.getFirst(), context.environment());
    Outage outage = context.outage();
    Duration timeout = context.timeout(CommandContext.REQUEST_TIMEOUT);
    try (KeyValues values =
        new KeyValues(context.servers(), context.access(), key, timeout, outage)) {
      new WatchedRun(values, outage, arguments.has(MISSING)).run(command, runs);
    }
  }

  /**
   * Prints the changes. Stops only between revisions, so that a caller that resumes from the last
   * line's revision misses nothing.
   *
   * @param only the one key to report; null for all
   */
  private static void follow(
      KeyWatcher watch, @Nullable Bytes only, int max, CommandContext context)
      throws Failure, IOException {
    BufferedLines lines = new BufferedLines(context.output());
    int printed = 0;
    long last = -1;
    while (max == 0 || printed < max) {
      for (KeyChange change : watch.next().changes()) {
        if (only != null && !change.key().equals(only)) {
          continue;
        }
        if (max > 0 && printed >= max && change.revision() != last) {
          break;
        }
        lines.add(context.output().isJson() ? json(change) : text(change));
        last = change.revision();
        printed++;
      }
      lines.flush();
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
