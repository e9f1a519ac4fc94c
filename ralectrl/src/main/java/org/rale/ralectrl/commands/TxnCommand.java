package org.rale.ralectrl.commands;

import java.io.IOException;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Quoted;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.dstore.TxnResult;
import org.rale.request.Request;
import org.rale.request.Response;

final class TxnCommand implements Subcommand {
  private boolean succeeded;

  @Override
  public Syntax syntax() {
    return new Syntax(
        "TXN",
        "run a conditional transaction",
        List.of("ralectrl [GLOBAL OPTIONS] TXN DOCUMENT|FILE|-"),
        List.of(
            "Runs a transaction atomically: the \"then\" list if all conditions hold,"
                + " otherwise the \"else\" list. Pass the JSON document as an argument that begins"
                + " with {, in a file, or on standard input:",
            "{\"compare\":[{\"key\":\"k\",\"exists\":false}],",
            " \"then\":[{\"command\":\"PUT\",\"key\":\"k\",\"value\":\"v\"}],",
            " \"else\":[{\"command\":\"GET\",\"key\":\"k\"}]}",
            "Prints which list ran, and one line for each of its steps. Exits with 0 if all"
                + " conditions held, and with 9 if \"else\" ran."),
        new Syntax.Positions(
            "DOCUMENT|FILE|-", "The transaction; store/PROTOCOL.md describes the format."),
        List.of());
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    if (arguments.positions().size() != 1) {
      throw CommandValues.usageError(
          "TXN", "expected 1 DOCUMENT, got " + arguments.positions().size());
    }
    Request.Change request = TxnDocument.read(arguments.positions().getFirst(), context.input());
    ServerReply reply =
        new ClusterClient(
                context.servers(),
                context.access(),
                context.timeout(CommandContext.REQUEST_TIMEOUT))
            .ask(request);
    Response.Txn txn = reply.as(Response.Txn.class);
    succeeded = txn.succeeded();
    context
        .output()
        .line(
            context.output().isJson()
                ? reply.json()
                : lines((StoreCommand.Txn) request.command(), txn));
  }

  @Override
  public int exitCode() {
    return succeeded ? ExitCode.DONE : ExitCode.CONDITIONS_FAILED;
  }

  private static String lines(StoreCommand.Txn asked, Response.Txn txn) {
    StringBuilder lines = new StringBuilder(80);
    lines.append(txn.succeeded() ? "then" : "else").append(" revision ").append(txn.revision());
    List<TxnOp> steps = asked.branch(txn.succeeded());
    for (int i = 0; i < Math.min(steps.size(), txn.results().size()); i++) {
      lines.append('\n').append(line(steps.get(i), txn.results().get(i)));
    }
    return lines.toString();
  }

  @SuppressWarnings("IfChainToSwitch") // a short command links no type switch
  private static String line(TxnOp step, TxnResult result) {
    String key = Quoted.of(step.key());
    if (result instanceof TxnResult.Stored stored) {
      return "PUT %s version %d".formatted(key, stored.version());
    }
    if (result instanceof TxnResult.Deleted deleted) {
      return "DELETE %s deleted %d".formatted(key, deleted.count());
    }
    TxnResult.Got got = (TxnResult.Got) result;
    if (!got.found()) {
      return "GET %s not found".formatted(key);
    }
    Bytes value = got.value();
    return "GET %s revision %d %s"
        .formatted(key, got.revision(), value == null ? "value left out" : Quoted.of(value));
  }
}
