package org.rale.pg.cli;

import static org.rale.pg.cli.ClientConfigCommand.CA_FILE;
import static org.rale.pg.cli.ClientConfigCommand.DATABASE;
import static org.rale.pg.cli.ClientConfigCommand.LISTEN;
import static org.rale.pg.cli.ClientConfigCommand.VIA;

import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ValueParser;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.clients.Connection;
import org.rale.pg.clients.Proxies;
import org.rale.pg.clients.Scraping;
import org.rale.pg.clients.Servers;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.config.Settings;

/** Prints the file of one client for the {@link ClientConfigCommand}. */
record ClientConfigOutput(ParsedCommand arguments, Terminal terminal, ClientSettings settings) {
  void print(String client, ClusterAdmin admin) throws Failure {
    terminal.out().print(client.equals("prometheus") ? prometheus(admin) : file(client, admin));
  }

  private String prometheus(ClusterAdmin admin) throws Failure {
    Path caFile = caFile();
    Scraping scraping = Scraping.of(admin.storeMembers(), this::warn);
    if (caFile != null && !scraping.tls()) {
      warn("--ca-file is not used, because raled has no TLS");
    }
    return scraping.file(caFile);
  }

  private String file(String client, ClusterAdmin admin) throws Failure {
    Address via = address(VIA);
    Path given = caFile();
    String database = database();
    Address listen = listen();
    Settings local = settings.ofServer();
    Servers servers = servers(client, local, admin.state());
    Connection connection =
        new Connection(servers, via, given != null ? given : Connection.authority(local));
    return switch (client) {
      case "libpq" -> connection.serviceFile(database);
      case "jdbc" -> connection.hikariFile(database);
      case "haproxy" -> haproxy(servers, listen);
      default -> pgbouncer(servers, local, listen, via);
    };
  }

  private Servers servers(String client, Settings local, ClusterState state) throws Failure {
    Servers own = Servers.of(local, state);
    boolean known = state.site().isPaired() && !state.otherSite().servers().isEmpty();
    if (!arguments.has(ClientConfigCommand.BOTH_SITES)) {
      if (known && !client.equals("pgbouncer") && !arguments.has(VIA)) {
        terminal.note("this names only the servers of this site: to name both, add --both-sites");
      }
      return own;
    } else if (!known) {
      throw Failure.failed(
          "no server of another site is known",
          "Set one up as operate/SECOND_SITE.md says, and try again.");
    }
    own.requireNoDrillPort(SiteSummary.of(state));
    return own.withOtherSite(local, state.otherSite());
  }

  private String pgbouncer(Servers servers, Settings local, Address listen, @Nullable Address via)
      throws Failure {
    Proxies.PoolMode mode = ClientConfigCommand.poolMode(arguments);
    if (mode == Proxies.PoolMode.SESSION && !local.pgbouncers().isEmpty()) {
      warn(
          "a pooler in session mode can't be paused: if pgbouncers in rale-pg.conf names this one,"
              + " remove it on every server");
    }
    Address haproxy =
        Objects.requireNonNullElse(via, new Address("127.0.0.1", Proxies.HAPROXY_PORT));
    return Proxies.pgbouncer(servers, local, listen, haproxy, mode);
  }

  private String haproxy(Servers servers, Address listen) throws Failure {
    String text = Proxies.haproxy(servers, listen);
    for (Servers.Server server : servers.all()) {
      if (servers.remote().contains(server)) {
        warn("the http_port of " + server.name() + " is a guess, and HAProxy must reach it");
      } else if (!server.running()) {
        warn("the agent of " + server.name() + " is not running, so its http_port is a guess");
      }
    }
    return text;
  }

  private @Nullable Address address(Option option) throws Failure {
    String text = arguments.options().get(option.name());
    Address address = text == null ? null : Address.parse(text.replaceFirst("^\\[(.*)]:", "$1:"));
    if (text != null && address == null) {
      throw ValueParser.invalid(
          option.name(), text, "Specify HOST:PORT, such as 127.0.0.1:5000 or [fd00::1]:6432.");
    }
    return address;
  }

  private @Nullable Path caFile() throws Failure {
    String text = arguments.options().get(CA_FILE.name());
    return text == null ? null : Path.of(plain(CA_FILE, text, "_./-"));
  }

  private String database() throws Failure {
    return plain(DATABASE, arguments.options().getOrDefault(DATABASE.name(), "postgres"), "_.-");
  }

  /** Each format would need another kind of quoting. */
  private static String plain(Option option, String text, String marks) throws Failure {
    if (!Text.consistsOf(text, marks)) {
      throw ValueParser.invalid(
          option.name(),
          text,
          "Use only letters, digits and %s here; write any other into the file yourself."
              .formatted(String.join(" ", marks.split(""))));
    }
    return text;
  }

  /** Only PgBouncer has defaults. */
  private Address listen() throws Failure {
    String text =
        arguments.options().getOrDefault(LISTEN.name(), Integer.toString(Proxies.PGBOUNCER_PORT));
    Address given = text.matches("(\\*:)?[^:]*") ? null : address(LISTEN);
    // HAProxy also takes the next port.
    long port =
        ValueParser.number(LISTEN.name(), text.substring(text.lastIndexOf(':') + 1), 1, 65534);
    return new Address(given == null ? "*" : given.host(), (int) port);
  }

  private void warn(String warning) {
    terminal.note("warning: " + warning);
  }
}
