package org.rale.ralectrl.commands;

import static org.rale.ralectrl.commands.PutCommand.KEY;
import static org.rale.ralectrl.commands.PutCommand.LEASE;
import static org.rale.ralectrl.commands.PutCommand.VALUE;

import java.io.IOException;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.request.Request;
import org.rale.request.Response;

final class CasCommand implements Subcommand {
  private static final Option REVISION =
      Option.text("REVISION", "The same as REVISION.", "--revision");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "CAS",
        "set a key if it is at a given revision",
        List.of("ralectrl [GLOBAL OPTIONS] CAS [--lease LEASE] KEY REVISION VALUE"),
        List.of(
            "Sets a key if it is at the given revision, and prints the new revision. Revision"
                + " 0 means that the key must not exist. The value - means standard input. If the"
                + " key is at another revision, changes nothing and exits with 5."),
        new Syntax.Positions(
            "KEY REVISION VALUE",
            "The key, its revision (shown by GET --output json), and the value."),
        List.of(KEY, REVISION, VALUE, LEASE));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    List<String> values =
        CommandValues.of(
            "CAS",
            arguments.positions(),
            new CommandValues.Value(KEY, arguments),
            new CommandValues.Value(REVISION, arguments),
            new CommandValues.Value(VALUE, arguments));
    Bytes bytesOfKey = KeyArguments.key(values.get(0));
    long expected = ValueParser.revision("REVISION", values.get(1));
    Bytes bytes = ValueArguments.read(values.get(2), context);
    StoreCommand cas =
        new StoreCommand.CompareAndSet(
            Origin.NONE,
            bytesOfKey,
            expected,
            bytes,
            ValueParser.optionalLease(arguments.text(LEASE)));
    context.show(
        new Request.Change(cas),
        Response.Stored.class,
        reply -> context.output().line(Long.toString(reply.revision())));
  }
}
