package org.rale.ralectrl.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.RangePages;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Quoted;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand;
import org.rale.ralectrl.keys.AgentKeys;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

final class DeleteCommand implements Subcommand {
  private static final Option KEY = Option.text("KEY", "The same as KEY.", "--key");
  private static final Option PREFIX =
      Option.text("PREFIX", "Remove all keys that begin with this prefix.", "--prefix");
  private static final Option FORCE =
      Option.flag("With --prefix, remove the keys of rale-pg too.", "--force");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "DELETE",
        "remove a key, or all keys with a prefix",
        List.of(
            "ralectrl [GLOBAL OPTIONS] DELETE KEY",
            "       ralectrl [GLOBAL OPTIONS] DELETE --prefix PREFIX [--force]"),
        List.of(
            "Removes a key and prints \"deleted 1\", or \"deleted 0\" if the key did not"
                + " exist. Exits with 0 in both cases.",
            "--prefix removes up to a million keys in one revision, and prints their number. It"
                + " refuses an empty prefix and, without --force, one that covers keys of"
                + " rale-pg."),
        new Syntax.Positions("KEY", "The key."),
        List.of(KEY, PREFIX, FORCE));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    String prefix = arguments.text(PREFIX);
    if (prefix != null) {
      if (arguments.has(KEY) || !arguments.positions().isEmpty()) {
        throw CommandValues.usageError("DELETE", "a key and --prefix exclude each other");
      }
      deleteAll(KeyArguments.prefix(prefix), arguments.has(FORCE), context);
      return;
    }
    if (arguments.has(FORCE)) {
      throw CommandValues.usageError("DELETE", "--force applies only to --prefix");
    }
    String text =
        CommandValues.of("DELETE", arguments.positions(), new CommandValues.Value(KEY, arguments))
            .getFirst();
    context.show(
        new Request.Change(new StoreCommand.Delete(Origin.NONE, KeyArguments.key(text))),
        Response.Deleted.class,
        reply -> context.output().line("deleted " + reply.count()));
  }

  private static void deleteAll(Bytes prefix, boolean force, CommandContext context)
      throws Failure, IOException {
    if (prefix.isEmpty()) {
      throw Failure.usage(
          "the prefix is empty", "DELETE does not remove all keys. Is a variable unset?");
    }
    List<ServerAddress> servers = context.servers();
    Duration timeout = context.timeout(CommandContext.REQUEST_TIMEOUT);
    ClusterClient client = new ClusterClient(servers, context.access(), timeout);
    if (!force) {
      try (RangePages pages = new RangePages(servers, context.access(), timeout)) {
        refuseAgentKeys(prefix, pages);
      }
    }
    context.show(
        delete(prefix, client),
        Response.NestedTxn.class,
        reply -> {
          StepResult.Deleted deleted = (StepResult.Deleted) reply.result().results().getFirst();
          context.output().line("deleted " + deleted.count());
        });
  }

  static void refuseAgentKeys(Bytes prefix, RangePages pages) throws Failure {
    Bytes found = AgentKeys.find(prefix, pages);
    if (found != null) {
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.FORBIDDEN,
          "the prefix covers keys of rale-pg, such as " + Quoted.of(found),
          List.of("Without them, a stale server could be promoted. Nothing was deleted."),
          AgentKeys.areInUse(prefix, pages)
              ? "Use a longer prefix. Agents that use these keys are still running."
              : "Use a longer prefix, or ralectrl DELETE --force if that cluster no longer"
                  + " exists.");
    }
  }

  private static ServerReply delete(Bytes prefix, ClusterClient client) throws Failure {
    Step delete = new Step.Delete(KeyRange.startingWith(prefix), /* previous= */ false);
    return client.ask(
        new Request.Change(
            new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(List.of(delete)))));
  }
}
