package org.rale.ralectrl.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.ralectrl.keys.ExpiringPut;
import org.rale.request.Request;
import org.rale.request.Response;

final class PutCommand implements Subcommand {
  static final Option KEY = Option.text("KEY", "The same as KEY.", "--key");
  static final Option VALUE = Option.text("VALUE", "The same as VALUE.", "--value");
  static final Option LEASE =
      Option.text("LEASE", "Delete the key when this lease ends.", "--lease");
  private static final Option TTL =
      Option.text("SECONDS", "Delete the key after this time, at least 1.", "--ttl");

  /** Matches the likely names of settings, which the C project's manual changes with SET --key. */
  private static final String SETTING = "(log|raled?|dstore|election|heartbeat)_[a-z_]+";

  @Override
  public Syntax syntax() {
    return new Syntax(
        "PUT",
        "set a key (alias: SET)",
        List.of(
            "ralectrl [GLOBAL OPTIONS] PUT [--lease LEASE | --ttl SECONDS] KEY VALUE",
            "       ralectrl [GLOBAL OPTIONS] PUT [--lease LEASE | --ttl SECONDS] KEY=VALUE",
            "       ralectrl [GLOBAL OPTIONS] PUT [--lease LEASE | --ttl SECONDS] KEY -"),
        List.of(
            "Sets a key to a value. The value - means standard input, which is stored byte"
                + " for byte. Put -- before a key or value that begins with a hyphen. SET is an"
                + " alias of PUT."),
        new Syntax.Positions("KEY VALUE", "The key and the value."),
        List.of(KEY, VALUE, LEASE, TTL));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    List<String> values =
        CommandValues.of(
            "PUT",
            keyAndValue(arguments.positions()),
            new CommandValues.Value(KEY, arguments),
            new CommandValues.Value(VALUE, arguments));
    Bytes bytes = ValueArguments.read(values.get(1), context);
    context.show(
        put(KeyArguments.key(values.get(0)), bytes, arguments, context),
        Response.Stored.class,
        reply -> context.output().line("OK"));
    if (context.terminal() && arguments.text(KEY, "").matches(SETTING)) {
      context.output().note("this stored a key, and changed no setting. " + Usage.SETTINGS);
    }
  }

  private static ServerReply put(
      Bytes key, Bytes value, ParsedArguments arguments, CommandContext context) throws Failure {
    long lease = ValueParser.optionalLease(arguments.text(LEASE));
    String ttl = arguments.text(TTL);
    if (ttl != null && lease != 0) {
      throw CommandValues.usageError("PUT", "--ttl and --lease exclude each other");
    }
    long ttlMs = ttl == null ? 0 : ValueParser.ttlMs("--ttl", ttl);
    Duration timeout = context.timeout(CommandContext.REQUEST_TIMEOUT);
    ClusterClient client = new ClusterClient(context.servers(), context.access(), timeout);
    return ttlMs == 0
        ? client.ask(new Request.Change(new StoreCommand.Put(Origin.NONE, key, value, lease)))
        : new ExpiringPut(client, Deadline.in(timeout)).put(key, value, ttlMs);
  }

  /** Splits {@code KEY=VALUE}, which the text protocol also allows. */
  private static List<String> keyAndValue(List<String> positions) {
    int equals = positions.size() == 1 ? positions.get(0).indexOf('=') : -1;
    if (equals < 0) {
      return positions;
    }
    String word = positions.get(0);
    return List.of(word.substring(0, equals), word.substring(equals + 1));
  }
}
