package org.rale.pg.cli;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ProgramSyntax;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.OtherSiteProfile;
import org.rale.pg.admin.PlannedLosses;
import org.rale.pg.admin.SitePairingChange;
import org.rale.pg.admin.SiteRoleChange;
import org.rale.pg.admin.SiteRoleChange.Kind;
import org.rale.pg.admin.SiteToken;
import org.rale.pg.config.Settings;
import org.rale.pg.rules.sites.DrillSwitch;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.setup.SitePasswordSetup;

/** Pairs this cluster with a second site, and moves the writes between the two. */
final class SiteCommand extends ChangeCommand {
  private static final Option NEW_PASSWORD =
      Option.flag("For add: change the password with which the sites log in.", "--new-password");
  private static final Option FORCE =
      Option.flag(
          "For demote and promote: go on without the other site, or give up commits.", "--force");
  static final Option BOTH_WRITE =
      Option.flag(
          "For promote --force: go on even if the other site may still write.", "--both-write");

  private static final Option DRILL =
      Option.flag(
          "For promote and demote: begin or end a rehearsal that production ignores.", "--drill");

  private static final Option PORT =
      Option.text(
          "PORT",
          "For promote --drill: this server's port during the drill. The default is its usual port"
              + " plus 10000. The other servers move by as much.",
          "--port");

  private static final List<String> ACTIONS =
      List.of("add", "confirm", "demote", "promote", "remove");

  /** The options that only some actions have. */
  private static final Map<String, List<String>> RESTRICTED =
      Map.of(
          NEW_PASSWORD.name(),
          List.of("add"),
          FORCE.name(),
          List.of("demote", "promote"),
          DRILL.name(),
          List.of("demote", "promote"),
          PORT.name(),
          List.of("promote"),
          BOTH_WRITE.name(),
          List.of("promote"));

  @Override
  public Syntax syntax() {
    return new Syntax(
        "site",
        "add a second site, or switch between the sites",
        List.of("rale-pg site ACTION [OPTIONS]"),
        List.of(
            "Manage a second site, which has its own raled and follows this one asynchronously. add"
                + " prints the command for its servers. To switch without losing a commit, run"
                + " demote at the writing site, and then promote at the other. After a disaster,"
                + " run promote --force, and demote at the lost site when it returns. confirm lets"
                + " a site that has booted elect a primary without an answer of the other. remove"
                + " ends the pairing. Run it on a database server, as root or as the owner of the"
                + " data. promote --drill begins a rehearsal at the following site, and demote"
                + " --drill ends it. Each action can be repeated. See operate/SECOND_SITE.md."),
        new Syntax.Positions("ACTION", "add, confirm, demote, promote, or remove."),
        List.of(
            NEW_PASSWORD, FORCE, BOTH_WRITE, DRILL, PORT, CommonOptions.YES, CommonOptions.OUTPUT));
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    String action = action(arguments);
    if (!ACTIONS.contains(action)) {
      throw Failure.usage(
          action.isEmpty() ? "site needs an action" : "site has no action \"" + action + "\"",
          ProgramSyntax.actionHint(action, ACTIONS) + " rale-pg list shows both sites.");
    } else if (arguments.operands().size() > 1) {
      throw arguments.usage("site " + action + " has too many arguments");
    }
    for (String option : arguments.options().keySet()) {
      if (!RESTRICTED.getOrDefault(option, ACTIONS).contains(action)) {
        throw arguments.usage(option + " is not for site " + action);
      }
    }
    if (arguments.has(BOTH_WRITE) && !arguments.force()) {
      throw arguments.usage("--both-write needs --force");
    } else if (arguments.has(DRILL) && arguments.has(BOTH_WRITE)) {
      throw arguments.usage("--drill cannot be combined with --both-write");
    } else if (arguments.has(DRILL) && arguments.force() && action.equals("demote")) {
      throw arguments.usage("site demote --drill cannot be combined with --force");
    } else if (arguments.has(PORT) && !arguments.has(DRILL)) {
      throw arguments.usage("--port needs --drill");
    } else if (arguments.has(PORT) && (port(arguments) < 1 || port(arguments) > 65_535)) {
      throw arguments.usage("--port needs a number from 1 to 65535");
    }
  }

  private static long port(ParsedCommand arguments) {
    return Text.number(arguments.options().getOrDefault(PORT.name(), ""));
  }

  private static String action(ParsedCommand arguments) {
    List<String> words = arguments.operands();
    return words.isEmpty() ? "" : words.getFirst().toLowerCase(Locale.ROOT);
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    Settings server = Settings.read(context.settings().serverFile());
    boolean force = dialog.arguments.force();
    switch (action(dialog.arguments)) {
      case "add" -> add(dialog, admin, server);
      case "remove" -> remove(dialog, admin, server);
      case "confirm" -> become(Kind.CONFIRM, dialog, admin, server);
      case "demote" -> become(force ? Kind.DEMOTE_BY_FORCE : Kind.DEMOTE, dialog, admin, server);
      default -> become(force ? Kind.PROMOTE_BY_FORCE : Kind.PROMOTE, dialog, admin, server);
    }
  }

  private static void add(Dialog dialog, ClusterAdmin admin, Settings server)
      throws Failure, InterruptedException {
    ClusterState before = admin.state();
    SitePairingChange.requireWriting(before, "Run rale-pg site add at the writing site.");
    SecretCipher secret = SitePasswordSetup.source(server, before);
    SitePairingChange change = new SitePairingChange(admin, dialog::warn);
    boolean changed = change.add(before, dialog.arguments.has(NEW_PASSWORD));
    Pairing pairing = admin.state().site().pairing();
    SiteToken token = change.issue(pairing, secret.sitePassword(pairing.salt()));
    String command = "rale-pg setup --follow - <<<'" + token.encode() + "'";
    dialog.json.field("changed", changed).field("token", token.encode()).field("command", command);
    dialog.say(
        changed && before.site().isPaired()
            ? "The password has changed, and the other site cannot log in again until it has the"
                + " new one. On one of its servers, run:"
            : "On each server of the other site, after ralectrl INIT or JOIN there, run:");
    dialog.say("");
    dialog.say(command);
    dialog.say("");
    dialog.say("Keep this line secret: whoever has it can copy the whole database.");
    dialog.say("If it gets out, run rale-pg site add --new-password.");
  }

  private static void remove(Dialog dialog, ClusterAdmin admin, Settings server)
      throws Failure, InterruptedException {
    ClusterState state = admin.state();
    boolean paired = state.site().isPaired();
    if (!state.site().pairing().id().isEmpty()) {
      requireRemovable(state);
      String password = SitePasswordSetup.find(server, state);
      if (paired) {
        var _ = dialog.agree("End the pairing?", SiteDialog.removal(state));
        ClusterState now = admin.state();
        requireRemovable(now);
        if (!now.site().equals(state.site())) {
          throw Failure.failed(
              "the site has changed since the plan, so nothing was done", "Try again.");
        }
        state = now;
      }
      new SitePairingChange(admin, dialog::warn).remove(state, password);
    }
    dialog.json.field("changed", paired).field("role", "unpaired");
    dialog.say(
        paired
            ? "The pairing has ended, and the other site can no longer log in."
            : "This cluster has no other site.");
  }

  private static void requireRemovable(ClusterState state) throws Failure {
    SitePairingChange.requireWriting(
        state,
        "Run rale-pg site remove at the writing site, and then stop the agents here. If that site"
            + " is lost for good, run rale-pg site promote --force here, and repeat this command.");
  }

  private static void become(Kind kind, Dialog dialog, ClusterAdmin admin, Settings server)
      throws Failure, InterruptedException {
    ClusterState state = admin.state();
    if (!state.site().isPaired()) {
      throw Failure.failed(
          "this cluster has no other site",
          state.isRestored() || state.knowsNoDatabase()
              ? "If raled was restored or emptied, start all agents, and see rale-pg list."
              : "To make one, run rale-pg site add.");
    }
    String password = SitePasswordSetup.find(server, state);
    // The plan must be that of the drill's end, and the command must not demote a real primary.
    boolean endsDrill = !kind.promotes() && state.site().state().isDrill();
    if (endsDrill || dialog.arguments.has(DRILL)) {
      changeDrill(
          kind.promotes() ? Kind.BEGIN_DRILL : Kind.END_DRILL,
          dialog,
          admin,
          server,
          state,
          password);
      return;
    }
    SiteDialog questions =
        new SiteDialog(
            dialog, kind, dialog.terminal.isInteractive(), () -> PlannedLosses.survey(admin));
    if (kind == Kind.DEMOTE) {
      new OtherSiteProfile(admin, password).awaitReceipt(state);
    }
    try (SiteRoleChange change =
        new SiteRoleChange(admin, kind, state.site().pairing(), password)) {
      questions.report(change.run(questions));
    }
  }

  private static void changeDrill(
      Kind kind,
      Dialog dialog,
      ClusterAdmin admin,
      Settings server,
      ClusterState state,
      String password)
      throws Failure, InterruptedException {
    int portShift =
        dialog.arguments.has(PORT)
            ? (int) port(dialog.arguments) - server.address().port()
            : DrillSwitch.DEFAULT_PORT_SHIFT;
    try (DrillDialog questions = new DrillDialog(dialog, admin, server, password, portShift);
        SiteRoleChange change = new SiteRoleChange(admin, kind, state.site().pairing(), password)) {
      questions.report(change.run(questions));
    }
  }
}
