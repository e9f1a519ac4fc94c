package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.client.connection.RangeCursor;
import org.rale.client.connection.RangePages;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.dstore.KeyRange;
import org.rale.ralectrl.keys.KeyListing;
import org.rale.ralectrl.keys.Spool;
import org.rale.ralectrl.keys.TemporaryFile;
import org.rale.request.Limits;

final class KeysCommand implements Subcommand {
  private static final Option PREFIX = Option.text("PREFIX", "The same as PREFIX.", "--prefix");
  private static final Option START = Option.text("KEY", "Start at this key.", "--start");
  private static final Option END = Option.text("KEY", "Stop before this key.", "--end");
  private static final Option LIMIT =
      Option.text("NUMBER", "Print at most this many keys, 1 to 10000 (all).", "--limit");
  private static final Option REVISION =
      Option.text("REVISION", "List the keys as of this revision.", "--revision");
  private static final Option VALUES =
      Option.flag("Also print the values, quoted and escaped.", "--values");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "KEYS",
        "list the keys that begin with a prefix",
        List.of("ralectrl [GLOBAL OPTIONS] KEYS [OPTIONS] [PREFIX]"),
        List.of(
            "Prints the keys that begin with the prefix, one per line, in byte order and as"
                + " of a single revision. Warns if there are more keys than the limit.",
            "What a slow reader has not taken yet waits in a private file in TMPDIR. If the"
                + " listing cannot be completed, the command fails and its JSON stays unclosed."),
        new Syntax.Positions("PREFIX", "The key prefix (all keys)."),
        List.of(PREFIX, START, END, LIMIT, REVISION, VALUES));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    Bytes prefix =
        KeyArguments.prefix(
            CommandValues.optional("KEYS", arguments.positions(), arguments.text(PREFIX)));
    KeyRange range = range(prefix, arguments.text(START), arguments.text(END));
    String limit = arguments.text(LIMIT);
    int max =
        limit == null ? Integer.MAX_VALUE : ValueParser.count("--limit", limit, Limits.MAX_KEYS);
    long revision = ValueParser.pastRevision(arguments.text(REVISION));
    boolean values = arguments.has(VALUES);
    try (RangePages pages =
            new RangePages(
                context.servers(),
                context.access(),
                context.timeout(CommandContext.REQUEST_TIMEOUT));
        Spool spool = new Spool(context.output(), TemporaryFile.directory(context.environment()))) {
      new KeyListing(context.output(), spool, values)
          .print(new RangeCursor(pages, range, values, max, revision));
    }
  }

  /** Returns the keys that have the prefix, and are in the range that the options name. */
  private static KeyRange range(Bytes prefix, @Nullable String start, @Nullable String end)
      throws Failure {
    KeyRange all = KeyRange.startingWith(prefix);
    Bytes from = KeyArguments.prefix(start);
    Bytes to = end == null ? null : KeyArguments.key(end);
    Bytes last = all.end();
    return new KeyRange(
        from.compareTo(all.from()) > 0 ? from : all.from(),
        to != null && (last == null || to.compareTo(last) < 0) ? to : last);
  }
}
