package org.rale.ralectrl.commands;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.ValueParser;
import org.rale.ralectrl.setup.LocalNetwork;
import org.rale.ralectrl.setup.NodeFile;

/** The options that INIT and JOIN share, and the values that are chosen in their absence. */
record SetupOptions(ParsedArguments arguments) {
  static final Option ADDRESS =
      Option.text("ADDRESS", "The address at which the other nodes reach this one.", "--address");
  static final Option BIND_ADDRESS =
      Option.text(
          "ADDRESS",
          "The address to listen on, if --address is translated to it; 0.0.0.0 for all.",
          "--bind-address");
  static final Option NAME = Option.text("NAME", "The node name (the host name).", "--name");
  private static final Option RALE_PORT =
      Option.text("PORT", "The UDP port (7400, or one below --dstore-port).", "--rale-port");
  private static final Option DSTORE_PORT =
      Option.text("PORT", "The TCP port (7401, or one above --rale-port).", "--dstore-port");
  private static final Option HTTP_PORT =
      Option.text(
          "PORT",
          "The port for etcd clients and monitoring, on 127.0.0.1; 0 for none (if the TCP port is"
              + " 7401: 2379, or else the first free one from 7402).",
          "--http-port");
  static final Option DATA =
      Option.text("DIR", "The data directory (/var/lib/rale/data).", "--data-directory");

  static final List<Option> ALL =
      List.of(ADDRESS, BIND_ADDRESS, NAME, RALE_PORT, DSTORE_PORT, HTTP_PORT, DATA);

  static final String FILES =
      "As root, it writes /etc/rale/raled.conf and /var/lib/rale, and starts the service. With"
          + " --config DIR/NAME.conf, it writes that file and DIR/NAME, and starts raled --daemon"
          + " as you. It overwrites neither data nor an edited file, and can be repeated after an"
          + " interruption.";

  private static final int DEFAULT_RALE_PORT = 7400;
  private static final int DEFAULT_HTTP_PORT = 2379;

  /** Returns the settings of a node that has none yet. */
  NodeFile choose(String address, Path home) throws Failure, IOException {
    int dstore = port(DSTORE_PORT, Math.min(65_535, port(RALE_PORT, DEFAULT_RALE_PORT) + 1));
    // With other ports, this is probably one of several nodes on a machine.
    int http =
        dstore == DEFAULT_RALE_PORT + 1
            ? httpPort(port -> LocalNetwork.isFree("127.0.0.1", port))
            : 0;
    return applyTo(
        new NodeFile(
            1,
            LocalNetwork.nodeName(),
            address,
            null,
            Math.max(1, dstore - 1),
            dstore,
            http,
            home.resolve("data")));
  }

  /** Returns etcd's port, or one of ours if etcd has it; 0 if none is free. */
  static int httpPort(IntPredicate isFree) {
    return IntStream.concat(
            IntStream.of(DEFAULT_HTTP_PORT),
            IntStream.range(DEFAULT_RALE_PORT + 2, DEFAULT_RALE_PORT + 100))
        .filter(isFree)
        .findFirst()
        .orElse(0);
  }

  /** Tells the user of a port that was chosen in place of the usual one; otherwise empty. */
  String httpNote(NodeFile node) {
    return arguments.has(HTTP_PORT) || node.httpPort() == 0 || node.httpPort() == DEFAULT_HTTP_PORT
        ? ""
        : "Port %d is in use, so the status page, the metrics and etcd's API are at 127.0.0.1:%d.\n"
            .formatted(DEFAULT_HTTP_PORT, node.httpPort());
  }

  /** Returns the settings with the options that were given. */
  NodeFile applyTo(NodeFile node) throws Failure {
    return new NodeFile(
        node.id(),
        arguments.has(NAME) ? name(NAME.name(), arguments.text(NAME, "")) : node.name(),
        arguments.has(ADDRESS) ? address(arguments.text(ADDRESS, "")) : node.address(),
        bindAddress(node.bindAddress()),
        port(RALE_PORT, node.ralePort()),
        port(DSTORE_PORT, node.dstorePort()),
        port(HTTP_PORT, node.httpPort()),
        data(node.data()));
  }

  Path data(Path otherwise) throws Failure {
    String text = arguments.text(DATA);
    if (text != null && text.chars().anyMatch(Character::isISOControl)) {
      throw Failure.usage(
          "invalid value for %s: \"%s\"".formatted(DATA.name(), text),
          "Use a path without control characters.");
    }
    return text == null
        ? otherwise
        : ValueParser.path(DATA.name(), text).toAbsolutePath().normalize();
  }

  private int port(Option option, int otherwise) throws Failure {
    String text = arguments.text(option);
    return text == null
        ? otherwise
        : (int) ValueParser.number(option.name(), text, option.equals(HTTP_PORT) ? 0 : 1, 65_535);
  }

  static String name(String option, String text) throws Failure {
    if (!text.matches("[A-Za-z0-9][A-Za-z0-9_-]{0,63}")) {
      throw Failure.usage(
          "invalid value for %s: \"%s\"".formatted(option, text),
          "Use 1 to 64 letters, digits, _ and -, beginning with a letter or a digit.");
    }
    return text;
  }

  @Nullable String bindAddress(@Nullable String otherwise) throws Failure {
    String text = arguments.text(BIND_ADDRESS);
    if (text == null) {
      return otherwise;
    }
    return text.matches("0\\.0\\.0\\.0|::|\\[::]")
        ? text.replaceAll("[\\[\\]]", "")
        : address(BIND_ADDRESS, text);
  }

  static String address(String text) throws Failure {
    return address(ADDRESS, text);
  }

  private static String address(Option option, String text) throws Failure {
    String bare = text.replaceFirst("^\\[(.*)]$", "$1");
    boolean ipv6 = bare.matches("[0-9A-Fa-f.]*(:[0-9A-Fa-f.]*){2,7}");
    boolean ipv4 = bare.matches("[0-9]{1,3}(\\.[0-9]{1,3}){3}");
    boolean host = bare.matches("[A-Za-z0-9_][A-Za-z0-9._-]{0,252}") && !bare.matches("[0-9.]+");
    if (!(ipv6 || ipv4 || host) || bare.matches("[0:.]+")) {
      throw Failure.usage(
          "invalid value for %s: \"%s\"".formatted(option.name(), text),
          "Specify one address or host name of this machine, without a port.");
    }
    return bare;
  }

  /**
   * Returns the option, else the only candidate, else the user's choice.
   *
   * @param canAsk whether there is a terminal
   */
  String address(List<String> candidates, boolean canAsk, CommandContext context)
      throws Failure, IOException {
    String given = arguments.text(ADDRESS);
    if (given != null) {
      return address(given);
    }
    if (candidates.size() == 1) {
      return candidates.getFirst();
    }
    String found =
        candidates.isEmpty()
            ? "this machine has only loopback addresses"
            : "this machine has several addresses: " + String.join(", ", candidates);
    if (canAsk) {
      context.output().note(found);
      context.output().progress("Address at which the other nodes reach this one: ");
      String answer =
          new BufferedReader(new InputStreamReader(context.input(), StandardCharsets.UTF_8))
              .readLine();
      if (answer != null && !answer.isBlank()) {
        return address(answer.strip());
      }
    }
    throw Failure.usage(
        found, "Use --address to specify the one at which the other nodes reach this machine.");
  }
}
