package org.rale.ralectrl.commands;

import java.io.File;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.DefaultNode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output.Format;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.ProgramSyntax;
import org.rale.client.syntax.ValueParser;

/**
 * The options that all commands share. They may appear before or after the command; options after
 * it win.
 *
 * <p>All values are kept as text. This program validates them itself instead of leaving that to
 * picocli, so that all messages have the same style.
 *
 * @param before the arguments before the command
 * @param after the arguments after it
 */
public record GlobalOptions(ParsedArguments before, ParsedArguments after) {
  private static final Option SERVER =
      Option.text(
          "HOST:PORT[,...]",
          "Servers to try in order; put IPv6 addresses in brackets.",
          "-s",
          "--server");
  private static final Option HOST =
      Option.text("HOST", "The server's host, without a port (127.0.0.1).", "-H", "--host");
  private static final Option PORT =
      Option.text("PORT", "The server's DStore port (7401).", "-p", "--port");
  private static final Option SOCKET =
      Option.text("PATH", "A node's control socket.", "-S", "--socket");
  private static final Option CONFIG =
      Option.text(
          "FILE", "Use the control socket of the node with this configuration.", "-c", "--config");
  private static final Option TIMEOUT =
      Option.text(
          "SECONDS",
          "Overall timeout (5; 60 for ADD, INIT, JOIN, START, STOP, TOKEN and WAIT; 120 for a new"
              + " password).",
          "-t",
          "--timeout");
  private static final Option OUTPUT =
      Option.text("text|json", "The format of results and errors (text).", "-o", "--output");
  private static final Option API_KEY =
      Option.text("LOGIN", "USER:PASSWORD (visible to other users) or @FILE.", "-k", "--api-key");
  private static final Option CA_FILE =
      Option.text("FILE", "Use TLS, and verify servers against these CAs.", "--tls-ca-file");
  private static final Option CERT_FILE =
      Option.text("FILE", "The TLS client certificate.", "--tls-cert-file");
  private static final Option KEY_FILE =
      Option.text(
          "FILE", "The certificate's private key, if it is in a separate file.", "--tls-key-file");
  private static final Option YES =
      Option.flag("Ask for nothing but a password, as in a script.", "--yes");
  private static final Option HELP =
      Option.flag("Show general help, or help for the command, and exit.", "-h", "--help");
  private static final Option VERSION =
      Option.flag("Show the version and exit.", "-V", "--version");

  /** The command line of ralectrl. */
  public static final ProgramSyntax PROGRAM =
      new ProgramSyntax(
          "ralectrl",
          "ralectrl [GLOBAL OPTIONS] COMMAND [OPTIONS]",
          List.of(
              SERVER, HOST, PORT, SOCKET, CONFIG, TIMEOUT, OUTPUT, API_KEY, CA_FILE, CERT_FILE,
              KEY_FILE, YES, HELP, VERSION),
          "ralectrl HELP%s",
          /* allowsRepeats= */ false);

  @Nullable String server() {
    return serverArguments().text(SERVER);
  }

  @Nullable String host() {
    return serverArguments().text(HOST);
  }

  @Nullable String port() {
    return serverArguments().text(PORT);
  }

  @Nullable String socket() {
    return serverArguments().text(SOCKET);
  }

  @Nullable String config() {
    return serverArguments().text(CONFIG);
  }

  @Nullable String timeout() {
    return text(TIMEOUT);
  }

  /** Returns the format of results and errors. */
  public Format format() throws Failure {
    return ValueParser.format(text(OUTPUT));
  }

  /** Returns the login: USER:PASSWORD or @FILE. */
  public @Nullable String apiKey() {
    return text(API_KEY);
  }

  @Nullable String caFile() {
    return text(CA_FILE);
  }

  @Nullable String certFile() {
    return text(CERT_FILE);
  }

  @Nullable String keyFile() {
    return text(KEY_FILE);
  }

  boolean yes() {
    return has(YES);
  }

  public boolean help() {
    return has(HELP);
  }

  public boolean version() {
    return has(VERSION);
  }

  /**
   * Returns the arguments that name the servers. Server options after the command replace all those
   * before it.
   */
  private ParsedArguments serverArguments() {
    return namesServer(after) ? after : before;
  }

  /** Returns whether any option names the servers. */
  boolean hasServer() {
    return namesServer(serverArguments());
  }

  private static boolean namesServer(ParsedArguments arguments) {
    return arguments.has(SERVER)
        || arguments.has(HOST)
        || arguments.has(PORT)
        || arguments.has(SOCKET)
        || arguments.has(CONFIG);
  }

  private @Nullable String text(Option option) {
    return after.has(option) ? after.text(option) : before.text(option);
  }

  private boolean has(Option option) {
    return before.has(option) || after.has(option);
  }

  /** Returns the configuration of the node on this machine; null if there is none. */
  @Nullable File nodeFile(Map<String, String> environment) {
    // rale-restart asks other servers as the node, and --config can't be used with --server.
    String named = config() != null ? config() : environment.get("RALE_NODE_CONFIG");
    return named == null ? DefaultNode.file(environment) : new File(named);
  }
}
