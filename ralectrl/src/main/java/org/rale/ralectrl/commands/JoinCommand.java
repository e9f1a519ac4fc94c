package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.StoreNodes;
import org.rale.client.config.ConfigFile;
import org.rale.client.config.Passwords;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.output.ShutdownAction;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.client.tls.TlsContext;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.setup.JoinClient;
import org.rale.ralectrl.setup.Machine;
import org.rale.ralectrl.setup.NodeFile;
import org.rale.ralectrl.setup.NodeSecurity;
import org.rale.ralectrl.setup.SetupProgress.Step;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Secret;
import org.rale.settings.ConfigProblem;
import org.rale.settings.EditorText;
import org.rale.settings.Invisible;
import org.rale.settings.Place;
import org.rale.settings.SecretLine;
import org.rale.text.Shell;
import org.rale.tls.JoinToken;
import org.rale.tls.TrustFile;

final class JoinCommand implements Subcommand {
  private static final Option REPLACE =
      Option.text("NAME", "Remove this member first. It must be down.", "--replace");

  @Override
  public Syntax syntax() {
    List<Option> options = new ArrayList<>(SetupOptions.ALL);
    options.add(REPLACE);
    return new Syntax(
        "JOIN",
        "set up this machine as a further node, or in place of a dead one",
        List.of("ralectrl [GLOBAL OPTIONS] JOIN TOKEN|@FILE|- [--replace NAME] [OPTIONS]"),
        List.of(
            "Gets the cluster's keys with a token from INIT or TOKEN, starts a node, and waits"
                + " until it is a voting member. It removes a member only with --replace, and never"
                + " a live one.",
            SetupOptions.FILES),
        new Syntax.Positions(
            "TOKEN", "The token; @FILE reads it from a file, and - from standard input."),
        options);
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    if (arguments.positions().isEmpty()) {
      throw CommandValues.usageError("JOIN", "expected 1 TOKEN, got 0");
    }
    // The shell splits a token that was pasted with a blank in it.
    JoinToken token = token(String.join(" ", arguments.positions()), context);
    String replace =
        arguments.has(REPLACE)
            ? SetupOptions.name(REPLACE.name(), arguments.text(REPLACE, ""))
            : null;
    NodeSetup.run(
        "JOIN",
        arguments,
        context,
        setup -> {
          ShutdownAction onSignal = new ShutdownAction(() -> reportInterruption(setup, replace));
          try {
            join(setup, token, replace, onSignal);
          } finally {
            onSignal.cancel();
          }
        });
  }

  private void reportInterruption(NodeSetup setup, @Nullable String replace) {
    Output output = setup.context().output();
    if (output.isJson()) {
      return;
    }
    // The token is a secret, and standard error may be a log.
    StringBuilder options = new StringBuilder(setup.configOption());
    for (Option option : syntax().options()) {
      String value = setup.options().arguments().text(option);
      if (value != null) {
        options.append(' ').append(option.name()).append(' ').append(Shell.word(value));
      }
    }
    try {
      output.warning(
          replace == null
              ? "interrupted; this machine may not be a member yet"
              : "interrupted; "
                  + replace
                  + " may have been removed already, leaving the cluster one voter short");
      output.hint(
          "To finish, run on this machine: " + StoreNodes.joinCommand("TOKEN", options.toString()));
      output.hint("TOKEN is the same token, or a new one from ralectrl TOKEN on any member.");
    } catch (IOException _) {
      // After SIGHUP, there is no terminal to write to.
    }
  }

  private static JoinToken token(String argument, CommandContext context)
      throws Failure, IOException {
    String hint = "Copy it again, or get a new one with ralectrl TOKEN on any node.";
    List<ConfigProblem> problems = new ArrayList<>();
    String text = argument;
    if (argument.equals("-")) {
      if (Boolean.getBoolean(Passwords.TERMINAL_INPUT) && !context.output().isJson()) {
        context.output().note("paste the token, then press Enter and Ctrl-D");
      }
      text = EditorText.read(context.input(), new Place("standard input", 0), problems).orElse("");
    } else if (argument.startsWith("@")) {
      Path file = ValueParser.path("@FILE", argument.substring(1));
      text =
          EditorText.read(file, "Specify a text file that contains the token.", problems)
              .orElse("");
    }
    if (!problems.isEmpty()) {
      throw ConfigFile.invalid(problems.getFirst());
    }
    try {
      // A terminal or a mail may have wrapped the word, or the whole command was copied.
      return JoinToken.parse(
          SecretLine.secret(Invisible.cleaned(text))
              .replaceAll("\\s", "")
              .replaceFirst("(?i)^ralectrlJOIN(?:-<<<'(.*)'$)?", "$1"));
    } catch (IllegalArgumentException e) {
      throw Failure.of(
          ExitCode.USAGE,
          ErrorCode.BAD_REQUEST,
          "the token is not valid",
          List.of(String.valueOf(e.getMessage())),
          hint);
    }
  }

  /**
   * @param onSignal says that the JOIN is unfinished, so it ends before a success is reported
   */
  private static void join(
      NodeSetup setup, JoinToken token, @Nullable String replace, ShutdownAction onSignal)
      throws Failure, IOException {
    Machine machine = setup.machine();
    Path authority = machine.tls("ca.crt");
    boolean hasAuthority = Files.exists(authority);
    boolean otherKeys =
        hasAuthority && !pins(token, authority) && !pins(token, machine.tls("ca.chain"));
    if (otherKeys && !wasNeverAdded(setup)) {
      throw NodeSetup.refusal(
          "this machine has the certificates of another cluster than the token's, or of a former"
              + " member",
          setup.startOver());
    }
    JoinClient members = new JoinClient(token, machine.timeout());
    String replaced = null;
    if (setup.progress().step() != Step.ENTER
        || !setup.isConfigured()
        || !hasAuthority
        || otherKeys) {
      if (setup.hasData()) {
        boolean started = setup.start();
        if (!setup.state().equals("no_cluster")) {
          if (onSignal.cancel()) {
            setup.reportFinished(started);
          }
          return;
        }
      }
      replaced = writeFiles(setup, members, token, replace, otherKeys);
    }
    NodeFile node = setup.startUnfinished();
    members.add(node, new NodeSecurity(machine.credentials(), machine.secrets()));
    setup.awaitLeader(machine.timeout());
    if (!onSignal.cancel()) {
      return;
    }
    boolean rotates = replaced != null || replace != null;
    ShutdownAction unrotated = new ShutdownAction(() -> warnOfOldKeys(setup, rotates));
    try {
      report(setup, node, replaced);
      setup.progress().end();
      if (rotates) {
        RotateCommand.afterRemoval(
            setup.context(), List.of(setup.socket()), ConnectionSecurity.OPEN);
      }
    } finally {
      unrotated.cancel();
    }
  }

  private static void warnOfOldKeys(NodeSetup setup, boolean rotates) {
    Output output = setup.context().output();
    if (!rotates || output.isJson()) {
      return;
    }
    try {
      output.warning("interrupted; this node has joined, but the former keys may still be valid");
      output.hint("To finish, run: ralectrl ROTATE" + setup.configOption());
    } catch (IOException _) {
      // After SIGHUP, there is no terminal to write to.
    }
  }

  /**
   * Whether the machine's keys come from a JOIN that was interrupted before the node was added. The
   * members may have rotated theirs since, and nothing depends on the old ones.
   */
  private static boolean wasNeverAdded(NodeSetup setup) throws Failure, IOException {
    if (setup.progress().step() != (setup.isConfigured() ? Step.ENTER : Step.CLAIM)) {
      return false;
    }
    if (!setup.hasData()) {
      return true;
    }
    setup.start();
    return setup.state().equals("no_cluster");
  }

  private static boolean pins(JoinToken token, Path certificates) throws Failure {
    return Files.exists(certificates)
        && TlsContext.certificates(certificates).stream().anyMatch(token::pins);
  }

  /** Returns the name of the member that was removed, or null. */
  private static @Nullable String writeFiles(
      NodeSetup setup,
      JoinClient members,
      JoinToken token,
      @Nullable String replace,
      boolean otherKeys)
      throws Failure, IOException {
    Machine machine = setup.machine();
    setup.requireUnedited();
    if (setup.isConfigured()) {
      setup.stop();
    }
    NodeFile node = setup.plan(token.servers());
    boolean first = setup.progress().step() == Step.NONE;
    // Until the outdated keys are set aside, the next attempt must find the same step.
    if (!otherKeys) {
      setup.progress().begin(Step.CLAIM);
    }
    AccessResponse.Admitted admitted;
    try {
      admitted =
          members.join(
              new AccessRequest.Join(
                  new Secret(token.secret()),
                  setup.progress().machine(),
                  node.name(),
                  /* rename= */ !setup.options().arguments().has(SetupOptions.NAME),
                  node.address(),
                  node.ralePort(),
                  node.dstorePort(),
                  replace));
    } catch (Failure e) {
      if (first && e.code() == ErrorCode.FORBIDDEN) {
        setup.progress().end();
      }
      throw e;
    }
    if (replace != null
        && first
        && admitted.replaced() == null
        && !setup.context().output().isJson()) {
      setup.context().output().note("no member is named " + replace + ", so none was removed");
    }
    if (setup.hasData()) {
      // The node has said that it is in no cluster, but it may have been added before it stopped.
      machine.setAside(setup.dataFile());
    }
    machine.makeDirectories(node.data());
    if (otherKeys) {
      machine.setAside(machine.tls("ca.chain"));
      machine.setAside(machine.tls("ca.crt"));
      setup.progress().begin(Step.CLAIM);
      machine.setAside(machine.tls("secret"));
    }
    if (Files.notExists(machine.tls("ca.crt"))) {
      // Without its certificate, nothing shows that this key is the cluster's.
      machine.setAside(machine.tls("ca.key"));
    }
    // The token may name a certificate that only this file has.
    if (admitted.chain() != null) {
      machine.writeTls("ca.chain", "644", admitted.chain());
    }
    // A former member's may be from before a rotation.
    List<String> warnings = new ArrayList<>();
    Path trusted = machine.tls("ca.crt");
    String before = Files.exists(trusted) ? machine.run("", "cat", trusted.toString()) : "";
    machine.writeTls(
        "ca.crt",
        "644",
        new TrustFile(trusted, before).updatedTo(admitted.authority(), warnings::add));
    for (String warning : warnings) {
      setup.context().output().warning(warning);
    }
    machine.writeTls("ca.key", "600", admitted.authorityKey().text());
    machine.writeTls(
        "secret",
        "600",
        admitted.secrets().stream()
            .map(secret -> line(secret.text()))
            .collect(Collectors.joining()));
    setup.configure(
        node.withIdentity(admitted.nodeId(), SetupOptions.name("the node name", admitted.name())));
    setup.progress().begin(Step.ENTER);
    return admitted.replaced();
  }

  private static String line(String secret) {
    return (SecretLine.secret(secret).equals(secret) && !secret.startsWith("#")
            ? secret
            : '"' + secret + '"')
        + "\n";
  }

  private static void report(NodeSetup setup, NodeFile node, @Nullable String replaced)
      throws Failure, IOException {
    int size =
        setup
            .ask(new Request.ListNodes(), setup.machine().timeout())
            .as(Response.Nodes.class)
            .nodes()
            .size();
    JsonLine json = setup.json(node, /* changed= */ true).field("members", size);
    if (replaced != null) {
      json.field("replaced", replaced);
    }
    setup.print(
        json,
        "%s has joined%s. The cluster has %d members%s.\n\n%s"
            .formatted(
                NodeSetup.describe(node),
                replaced == null ? "" : " in place of " + replaced,
                size,
                size < 3 ? ", and survives the loss of one only after a third has joined" : "",
                setup.advice(node, size)));
  }
}
