package org.rale.ralectrl.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.rale.InstalledFiles;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.BoxTable;
import org.rale.client.output.Failure;
import org.rale.client.output.Quoted;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.dstore.LeaseItem;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.ralectrl.lock.LeaseKeeper;
import org.rale.request.Request;
import org.rale.request.Response;

final class LeaseCommand implements Subcommand {
  private static final String WORDS = "grant, keepalive, time, revoke or list";
  private static final Option FOREVER =
      Option.flag("keepalive: keep renewing the lease until it is lost.", "--forever");
  private static final List<String> COLUMNS = List.of("lease", "ttl_s", "keys");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "LEASE",
        "grant, renew, inspect, revoke or list leases",
        List.of(
            "ralectrl [GLOBAL OPTIONS] LEASE grant TTL",
            "       ralectrl [GLOBAL OPTIONS] LEASE keepalive [--forever] LEASE",
            "       ralectrl [GLOBAL OPTIONS] LEASE time LEASE",
            "       ralectrl [GLOBAL OPTIONS] LEASE revoke LEASE",
            "       ralectrl [GLOBAL OPTIONS] LEASE list"),
        List.of(
            "A lease expires unless it is renewed. The keys that PUT --lease, CAS --lease or"
                + " TXN attached to it are then deleted.",
            "grant:     creates a lease of TTL seconds, at least 1, and prints its ID.",
            "keepalive: renews the lease for its full TTL, from when the request is sent.",
            "time:      prints how long the lease has left, and then its keys, quoted.",
            "revoke:    ends the lease now, deletes its keys, and prints their number.",
            "list:      lists all leases.",
            "With --forever, keepalive exits with 1 once the cluster reports the lease as lost."
                + " It waits for the end of any outage, unless --timeout limits that."),
        new Syntax.Positions("TTL|LEASE", "The TTL in seconds (decimals allowed), or a lease ID."),
        List.of(FOREVER));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    if (arguments.positions().isEmpty()) {
      throw CommandValues.usageError("LEASE", WORDS + " is missing");
    }
    String action = arguments.positions().get(0).toLowerCase(Locale.ROOT);
    if (arguments.has(FOREVER) && !action.equals("keepalive")) {
      throw CommandValues.usageError("LEASE", "--forever applies only to keepalive");
    }
    switch (action) {
      case "grant" ->
          grant(ValueParser.ttlMs("TTL", onlyValue(arguments.positions(), "TTL")), context);
      case "keepalive" -> keepAlive(lease(arguments), arguments.has(FOREVER), context);
      case "time" -> time(lease(arguments), context);
      case "revoke" -> revoke(lease(arguments), context);
      case "list" -> list(arguments.positions(), context);
      default ->
          throw CommandValues.usageError(
              "LEASE",
              "unknown subcommand \"%s\": expected %s"
                  .formatted(arguments.positions().get(0), WORDS));
    }
  }

  private static long lease(ParsedArguments arguments) throws Failure {
    return ValueParser.lease("LEASE", onlyValue(arguments.positions(), "LEASE"));
  }

  /** Returns the only value after the subcommand. */
  private static String onlyValue(List<String> positions, String name) throws Failure {
    if (positions.size() != 2) {
      throw CommandValues.usageError(
          "LEASE",
          "expected 1 %s after %s, got %d".formatted(name, positions.get(0), positions.size() - 1));
    }
    return positions.get(1);
  }

  private static void grant(long ttlMs, CommandContext context) throws Failure, IOException {
    context.show(
        new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, ttlMs)),
        Response.LeaseGranted.class,
        reply -> context.output().line(Long.toString(reply.lease())));
  }

  private static void keepAlive(long lease, boolean forever, CommandContext context)
      throws Failure, IOException {
    Duration timeout = context.timeout(CommandContext.REQUEST_TIMEOUT);
    ClusterClient client = new ClusterClient(context.servers(), context.access(), timeout);
    if (!forever) {
      showRenewal(client.ask(new Request.LeaseKeepAlive(lease)), context);
      return;
    }
    InstalledFiles.pin();
    // A server that hangs must not get its share of a timeout that is meant for a whole outage.
    Duration first = Collections.min(List.of(timeout, CommandContext.REQUEST_TIMEOUT));
    LeaseKeeper keeper = new LeaseKeeper(client, lease, first, context.outage());
    showRenewal(keeper.renew(), context);
    while (true) {
      keeper.renew();
    }
  }

  private static void showRenewal(ServerReply renewal, CommandContext context)
      throws Failure, IOException {
    context.show(
        renewal,
        Response.LeaseKept.class,
        reply ->
            context
                .output()
                .line(
                    "lease %d lasts %s s"
                        .formatted(reply.lease(), ValueParser.asSeconds(reply.ttlMs()))));
  }

  private static void time(long lease, CommandContext context) throws Failure, IOException {
    context.show(
        new Request.LeaseTime(lease),
        Response.LeaseTime.class,
        reply -> {
          StringBuilder text =
              new StringBuilder(
                  "lease %d ends in %s s".formatted(lease, ValueParser.asSeconds(reply.leftMs())));
          reply.keys().forEach(key -> text.append('\n').append(Quoted.of(key)));
          context.output().line(text.toString());
        });
  }

  private static void revoke(long lease, CommandContext context) throws Failure, IOException {
    context.show(
        new Request.Change(new StoreCommand.LeaseRevoke(Origin.NONE, lease)),
        Response.LeaseRevoked.class,
        reply -> context.output().line("deleted " + reply.deleted()));
  }

  private static void list(List<String> positions, CommandContext context)
      throws Failure, IOException {
    if (positions.size() > 1) {
      throw CommandValues.usageError(
          "LEASE", "expected nothing after list, got " + (positions.size() - 1));
    }
    context.show(
        new Request.Leases(),
        Response.LeaseList.class,
        reply -> context.output().line(BoxTable.plain(COLUMNS, rows(reply.leases()))));
  }

  private static List<List<String>> rows(List<LeaseItem> leases) {
    return leases.stream()
        .map(lease ->
            List.of(
                Long.toString(lease.id()),
                ValueParser.asSeconds(lease.ttlMs()),
                Integer.toString(lease.keys())))
        .toList();
  }
}
