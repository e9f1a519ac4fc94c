package org.rale.pg.cli;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Option;
import org.rale.ralectrl.syntax.Syntax;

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
          "Where haproxy (5000) or pgbouncer (6432) listens; by default on all addresses.",
          "--listen");

  /** The options that have an effect on each client's file. */
  private static final Map<String, List<Option>> OPTIONS =
      Map.of(
          "libpq", List.of(DATABASE, VIA, CA_FILE),
          "jdbc", List.of(DATABASE, VIA, CA_FILE),
          "haproxy", List.of(LISTEN),
          "pgbouncer", List.of(LISTEN, VIA),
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
                + " best to run HAProxy on each application's machine, and to connect --via"
                + " 127.0.0.1:5000; see APPLICATIONS.md."),
        new Syntax.Positions("CLIENT", "libpq, jdbc, haproxy, pgbouncer or prometheus."),
        List.of(DATABASE, VIA, CA_FILE, LISTEN));
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure {
    new ClientConfigOutput(context.arguments(), context.terminal(), context.settings())
        .print(client(context.arguments()), admin);
    return ExitCode.DONE;
  }

  private static String client(Arguments arguments) throws Failure {
    String client = String.join(" ", arguments.operands()).toLowerCase(Locale.ROOT);
    List<Option> allowed = OPTIONS.get(client);
    if (allowed == null) {
      throw arguments.usage(
          "client-config takes one of libpq, jdbc, haproxy, pgbouncer and prometheus");
    }
    for (Option option : List.of(DATABASE, VIA, CA_FILE, LISTEN)) {
      if (arguments.has(option) && !allowed.contains(option)) {
        throw arguments.usage(option.name() + " is not for " + client);
      }
    }
    return client;
  }
}
