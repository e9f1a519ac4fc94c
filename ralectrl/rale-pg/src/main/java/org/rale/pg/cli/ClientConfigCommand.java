package org.rale.pg.cli;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.clients.Proxies.PoolMode;

/** Prints the configuration of a driver, a proxy or Prometheus. */
final class ClientConfigCommand extends ClusterCommand {
  static final Option DATABASE =
      Option.text("NAME", "For libpq and jdbc: the database (postgres).", "--database");
  static final Option VIA =
      Option.text(
          "HOST:PORT",
          "The proxy or virtual IP address to connect to. For pgbouncer: HAProxy (127.0.0.1:5000).",
          "--via");
  static final Option CA_FILE =
      Option.text("FILE", "Where the client has the authority's certificate.", "--ca-file");
  static final Option LISTEN =
      Option.text(
          "[HOST:]PORT",
          "Where the proxy listens. haproxy needs HOST:PORT, such as 127.0.0.1:5000, and also takes"
              + " the next port. pgbouncer listens by default on port 6432 of all addresses.",
          "--listen");
  static final Option POOL_MODE =
      Option.text(
          "MODE",
          "Required for pgbouncer: session, or transaction if your applications keep no state in"
              + " their sessions.",
          "--pool-mode");
  static final Option BOTH_SITES =
      Option.flag(
          "For libpq, jdbc and haproxy: name the servers of the other site too.", "--both-sites");

  private static final List<Option> ALL =
      List.of(DATABASE, VIA, CA_FILE, LISTEN, POOL_MODE, BOTH_SITES);

  private static final List<String> POOL_MODES =
      List.of(
          "session: each client keeps its own connection to PostgreSQL. Every application works,"
              + " but a switchover ends its sessions, because a pause would wait until all clients"
              + " disconnect.",
          "transaction: clients share connections, and rale-pg can hold them back during a"
              + " switchover. But what outlasts a transaction, such as SET search_path, an advisory"
              + " lock or a temporary table, passes to other clients.");

  /** The options that have an effect on each client's file. */
  private static final Map<String, List<Option>> OPTIONS =
      Map.of(
          "libpq", List.of(DATABASE, VIA, CA_FILE, BOTH_SITES),
          "jdbc", List.of(DATABASE, VIA, CA_FILE, BOTH_SITES),
          "haproxy", List.of(LISTEN, BOTH_SITES),
          "pgbouncer", List.of(LISTEN, VIA, POOL_MODE),
          "prometheus", List.of(CA_FILE));

  @Override
  public Syntax syntax() {
    return new Syntax(
        "client-config",
        "print the configuration of a driver or proxy",
        List.of("rale-pg client-config CLIENT [OPTIONS]"),
        List.of(
            "Print a file with this cluster's hosts, ports and TLS. Run it on a database"
                + " server. Comments that begin with $ are commands for you to run. It is"
                + " best to run HAProxy on each application's machine, with --listen"
                + " 127.0.0.1:5000, and to connect --via that address; see start/APPLICATIONS.md."),
        new Syntax.Positions("CLIENT", "libpq, jdbc, haproxy, pgbouncer or prometheus."),
        ALL);
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    String client = client(arguments);
    if (client.equals("pgbouncer")) {
      var _ = poolMode(arguments);
    } else if (client.equals("haproxy")
        && !arguments.options().getOrDefault(LISTEN.name(), "").matches(".+:.*")) {
      throw Failure.usage(
              "client-config haproxy needs --listen HOST:PORT",
              "Run HAProxy on each application's machine, with --listen 127.0.0.1:5000.")
          .with(
              List.of(
                  "PostgreSQL sees every client of HAProxy as HAProxy's machine, which pg_hba.conf"
                      + " may trust.",
                  "To serve other machines, give an address of HAProxy's machine, or 0.0.0.0 for"
                      + " all."));
    }
  }

  /** There is no default, because each mode breaks something that the other keeps. */
  static PoolMode poolMode(ParsedCommand arguments) throws Failure {
    String given = arguments.options().getOrDefault(POOL_MODE.name(), "");
    for (PoolMode mode : PoolMode.values()) {
      if (mode.name().equalsIgnoreCase(given)) {
        return mode;
      }
    }
    throw Failure.usage(
            "client-config pgbouncer needs --pool-mode session or --pool-mode transaction",
            "Choose session, unless you know that no application keeps state in its session.")
        .with(POOL_MODES);
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure {
    new ClientConfigOutput(context.arguments(), context.terminal(), context.settings())
        .print(client(context.arguments()), admin);
    return ExitCode.DONE;
  }

  private static String client(ParsedCommand arguments) throws Failure {
    String client = String.join(" ", arguments.operands()).toLowerCase(Locale.ROOT);
    List<Option> allowed = OPTIONS.get(client);
    if (allowed == null) {
      throw arguments.usage(
          "client-config takes one of libpq, jdbc, haproxy, pgbouncer and prometheus");
    }
    for (Option option : ALL) {
      if (arguments.has(option) && !allowed.contains(option)) {
        throw arguments.usage(option.name() + " is not for " + client);
      }
    }
    return client;
  }
}
