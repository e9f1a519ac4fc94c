package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.FORCE;
import static org.rale.pg.cli.CommonOptions.TO;

import java.util.function.Predicate;
import java.util.stream.Stream;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Diagnosis;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.SwitchoverRequest;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.syntax.Syntax;

/** Asks the primary to hand over to a standby. */
final class SwitchoverCommand extends ChangeCommand {

  @Override
  public Syntax syntax() {
    return describe(
        "switchover [--to NODE] [--force]",
        "change the primary without losing a commit",
        "By default, the agent chooses by zone, health and priority.",
        TO,
        FORCE);
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    String standby =
        context.arguments().to().equals(SwitchoverRequest.ANY) ? "" : context.arguments().to();
    warnOfRisks(dialog, admin);
    String primary =
        new ServerRequests(admin, dialog::say).switchOver(standby, context.arguments().force());
    dialog.json.field("changed", true).field("primary", primary);
  }

  /** Even an accepted warning names something that is about to stop working. */
  static void warnOfRisks(Dialog dialog, ClusterAdmin admin) throws Failure {
    ClusterState state = admin.state();
    Diagnosis diagnosis = Diagnosis.of(state);
    String named = dialog.arguments.to();
    Predicate<String> mayBeTarget =
        server ->
            state.member(named) == null ? !server.equals(state.holder()) : server.equals(named);
    Stream.concat(diagnosis.problems().stream(), diagnosis.accepted().stream())
        .filter(
            each ->
                each.code() == ProblemCode.SLOT_LOST_AT_FAILOVER
                    || each.code() == ProblemCode.AGENT_SETTING_DIFFERS
                    || (each.code().isDamage() && mayBeTarget.test(each.subject())))
        .forEach(each -> dialog.warn(each.summary()));
  }
}
