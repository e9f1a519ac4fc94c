package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.DRY_RUN;
import static org.rale.pg.cli.CommonOptions.FORCE;
import static org.rale.pg.cli.CommonOptions.OUTPUT;
import static org.rale.pg.cli.CommonOptions.RALED_CONFIG;
import static org.rale.pg.cli.CommonOptions.SWITCHOVER;
import static org.rale.pg.cli.CommonOptions.YES;

import java.util.List;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;

/** Shows or changes the shared configuration. */
final class ConfigCommand extends ClusterCommand {
  static final Option RESTART =
      Option.flag("Restart the servers one by one if a setting needs that.", "--restart");

  static final Option THIS_SITE =
      Option.flag(
          "For a setting or a rule: change it only at this one of two sites.", "--this-site");

  @Override
  public Syntax syntax() {
    return new Syntax(
        "config",
        "show or change the shared settings and rules",
        List.of("rale-pg config ACTION [OPTIONS]"),
        List.of(
            "Show or change the PostgreSQL settings and access rules that all servers share."
                + " A change is shown first, and made only if every running server could"
                + " start with it. It needs an administrator: run it as root on a node."
                + " Of two sites, the following one takes what the writing one shares, once"
                + " unite or setup --follow has given them one configuration.",
            "set, reset and show also serve the agents' own settings that concern the whole"
                + " cluster, such as synchronous_mode and pause_tolerance. Each site has its own,"
                + " and they have no history. set accepted_warnings+=ENTRY adds one entry, and"
                + " -= removes one. A reset that weakens synchronous_mode needs --force."),
        new Syntax.Positions(
            "ACTION",
            "show [VERSION], set NAME=VALUE..., reset NAME..., add-rule RULE, remove-rule RULE,"
                + " edit, apply FILE|-, import, import-rules, discard-edits NODE..., unshare-rules,"
                + " history, rollback [VERSION], or unite."),
        List.of(YES, DRY_RUN, THIS_SITE, RESTART, SWITCHOVER, FORCE, OUTPUT, RALED_CONFIG));
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    if (arguments.has(SWITCHOVER) && !arguments.has(RESTART)) {
      throw arguments.usage("--switchover needs --restart");
    }
  }

  @Override
  int run(CommandContext context, ClusterAdmin admin) throws Failure, InterruptedException {
    new ConfigActions(
            context.arguments(),
            context.terminal(),
            context.settings(),
            context,
            ConfigCompletion.Overrides.WARN)
        .run(admin);
    return ExitCode.DONE;
  }

  @Override
  boolean connectsAsAgent() {
    return true;
  }
}
