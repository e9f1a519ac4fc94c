package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.StoreNodes;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.setup.Machine;
import org.rale.ralectrl.setup.NodeFile;
import org.rale.ralectrl.setup.SetupProgress.Step;
import org.rale.request.AccessResponse;
import org.rale.tls.SigningSecret;

final class InitCommand implements Subcommand {
  @Override
  public Syntax syntax() {
    List<Option> options = new ArrayList<>(SetupOptions.ALL);
    options.add(TokenCommand.TTL);
    return new Syntax(
        "INIT",
        "set up this machine as the first node of a new cluster",
        List.of("ralectrl [GLOBAL OPTIONS] INIT [--address ADDRESS] [--name NAME] [OPTIONS]"),
        List.of(
            "Founds a cluster with TLS, a shared secret and required logins, and prints a JOIN"
                + " command for each of two more machines. It keeps an authority and a secret that"
                + " it finds in /var/lib/rale/tls.",
            SetupOptions.FILES),
        null,
        options);
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure {
    long ttlMs = TokenCommand.ttlMs(arguments);
    NodeSetup.run("INIT", arguments, context, setup -> init(setup, ttlMs));
  }

  private static void init(NodeSetup setup, long ttlMs) throws Failure, IOException {
    Step step = setup.progress().step();
    boolean hasAuthority = Files.exists(setup.machine().tls("ca.crt"));
    if (hasAuthority && (step == Step.CLAIM || step == Step.ENTER)) {
      throw NodeSetup.refusal(
          "a JOIN of this machine is unfinished", "Repeat that command. " + setup.startOver());
    }
    if (step != Step.FOUND && setup.hasData()) {
      boolean started = setup.start();
      if (setup.state().equals("no_cluster")) {
        throw dataLost(setup);
      }
      setup.reportFinished(started);
      return;
    }
    if (step != Step.FOUND && setup.isConfigured()) {
      throw dataLost(setup);
    }
    if (!setup.hasData()) {
      writeFiles(setup);
    }
    found(setup, ttlMs);
  }

  /**
   * Refuses to found a second cluster, which could have a second primary. The configuration shows
   * that there was a first one, even if the certificates are gone too.
   */
  private static Failure dataLost(NodeSetup setup) throws Failure, IOException {
    String join =
        StoreNodes.joinCommand(
            "TOKEN", setup.configOption() + " --replace " + setup.configured().name());
    return NodeSetup.refusal(
            "this machine was a node of a cluster, and has lost its data",
            "To return to that cluster, JOIN it with a new token and --replace: " + join)
        .with(
            List.of(
                "If %s is on a volume that is not mounted, stop raled, and mount that."
                    .formatted(setup.dataFile().getParent()),
                setup.startOver()));
  }

  private static void writeFiles(NodeSetup setup) throws Failure, IOException {
    Machine machine = setup.machine();
    if (setup.isConfigured()) {
      // An interrupted run may have left a raled that is still starting.
      setup.stop();
    }
    NodeFile node = setup.plan(List.of());
    setup.progress().begin(Step.FOUND);
    machine.makeDirectories(node.data());
    machine.makeAuthority();
    if (Files.notExists(machine.tls("secret"))) {
      machine.writeTls("secret", "600", SigningSecret.generate() + "\n");
    }
    setup.configure(node);
  }

  private static void found(NodeSetup setup, long ttlMs) throws Failure, IOException {
    Duration timeout = setup.machine().timeout();
    NodeFile node = setup.startUnfinished();
    setup.ask(node.add(), timeout);
    setup.awaitLeader(timeout);
    AccessResponse.Token first =
        TokenCommand.create(List.of(setup.socket()), ConnectionSecurity.OPEN, timeout, ttlMs);
    AccessResponse.Token second =
        TokenCommand.create(List.of(setup.socket()), ConnectionSecurity.OPEN, timeout, ttlMs);
    JsonLine json = setup.json(node, /* changed= */ true).field("expires", first.expires());
    json.name("tokens")
        .open('[')
        .string(first.token().text())
        .string(second.token().text())
        .close(']');
    setup.print(
        json,
        """
        %s has founded a cluster, with TLS, a shared secret and required logins.

        Run one of these commands on each of two more machines:
          %s
          %s
        Each works once, until %s. "ralectrl TOKEN%s" creates more tokens.

        %s\
        """
            .formatted(
                NodeSetup.describe(node),
                StoreNodes.joinCommand(first.token().text(), ""),
                StoreNodes.joinCommand(second.token().text(), ""),
                first.expires(),
                setup.configOption(),
                setup.advice(node, 1)));
    setup.progress().end();
  }
}
