package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.OUTPUT;
import static org.rale.pg.cli.CommonOptions.RALED_CONFIG;
import static org.rale.pg.cli.CommonOptions.YES;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.rale.agentkeys.SharedNames;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.SharedNamesChange;
import org.rale.pg.clients.Connection;
import org.rale.pg.config.ClientSettings;
import org.rale.tls.Certificates;

/** Shows or changes the names that all servers' certificates have. */
final class SharedNamesCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return new Syntax(
        "shared-names",
        "show or set the names in all servers' certificates",
        List.of("rale-pg shared-names [set NAME... | reset]"),
        List.of(
            "Show or replace the host names and addresses that the certificate of every"
                + " server has beside its own, such as a proxy's. A change waits until each"
                + " running server presents them. It needs an administrator: run it as root"
                + " on a database server."),
        new Syntax.Positions("ACTION", "show, set NAME..., or reset."),
        List.of(YES, OUTPUT, RALED_CONFIG));
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    List<String> words = context.arguments().operands();
    String action = words.isEmpty() ? "show" : words.getFirst().toLowerCase(Locale.ROOT);
    if (action.equals("show") && words.size() <= 1) {
      List<String> names = admin.configuration().sharedNames().names();
      dialog.json.field("changed", false).strings("names", names);
      names.forEach(dialog::say);
    } else if (action.equals("set")
        ? words.size() > 1
        : action.equals("reset") && words.size() == 1) {
      replace(dialog, context, admin, parse(context.arguments(), words.subList(1, words.size())));
    } else {
      throw context.arguments().usage("shared-names takes show, set NAME... or reset");
    }
  }

  @Override
  boolean connectsAsAgent() {
    return true;
  }

  private static SharedNames parse(ParsedCommand arguments, List<String> words) throws Failure {
    List<String> names =
        words.stream()
            .map(word -> Certificates.canonical(word.replaceFirst("^\\[(.*)]$", "$1")))
            .distinct()
            .toList();
    for (String name : names) {
      if (!SharedNames.isValid(name)) {
        throw ValueParser.invalid(
            "NAME",
            name,
            "Specify a host name or an IP address, without a port or a wildcard. Every"
                + " certificate has the loopback names already.");
      }
    }
    if (names.size() > SharedNames.MAX_NAMES) {
      throw arguments.usage("a cluster can have at most " + SharedNames.MAX_NAMES + " names");
    }
    return new SharedNames(names);
  }

  private static void replace(
      Dialog dialog, CommandContext context, ClusterAdmin admin, SharedNames next)
      throws Failure, InterruptedException {
    Path authority = Connection.authority(context.settings().ofServer());
    if (authority == null) {
      throw Failure.failed(
          "PostgreSQL has no certificate from RALE in this cluster",
          "Have the names added by whoever issues its certificates.");
    }
    ClientSettings privileged =
        Administrator.settings(context.arguments(), context.settings(), admin, true);
    try (ClusterAdmin used = new ClusterAdmin(privileged, context)) {
      dialog
          .json
          .field("changed", used.configuration().setSharedNames(next))
          .strings("names", next.names());
      List<String> verified = SharedNamesChange.await(used, next, authority);
      dialog.json.strings("servers", verified);
      if (next.names().isEmpty() || verified.isEmpty()) {
        dialog.say("stored; each raled replaces its server's certificate within 10 s");
      } else {
        for (String server : verified) {
          dialog.say(server + " presents " + String.join(", ", next.names()));
        }
      }
    }
  }
}
