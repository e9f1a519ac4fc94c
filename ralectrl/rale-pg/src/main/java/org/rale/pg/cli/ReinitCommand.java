package org.rale.pg.cli;

import java.util.List;
import java.util.stream.Stream;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.Syntax;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Reinit;
import org.rale.pg.admin.SiteRefusal;
import org.rale.pg.config.Settings;
import org.rale.pg.host.ReinitRequest;

/** Asks for a new clone of the local standby. */
final class ReinitCommand extends ChangeCommand {
  private static final Option FORCE =
      Option.flag("Go on although the primary has counted bad pages.", "--force");

  @Override
  public Syntax syntax() {
    return describe(
        "reinit",
        "replace this standby's data with a new clone",
        "Its agent must be running. The standby stays in service unless the clone has room. Run it"
            + " on that standby.",
        CommonOptions.IN_PLACE,
        CommonOptions.DRY_RUN,
        FORCE);
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin)
      throws Failure, InterruptedException {
    Settings local = Settings.read(context.settings().serverFile());
    ClusterState state = admin.state();
    Reinit reinit = new Reinit(local, state, dialog::warn);
    if (dialog.arguments.has(CommonOptions.IN_PLACE)) {
      Reinit.Plan plan = reinit.planInPlace(dialog.arguments.has(FORCE));
      if (!dialog.agree("Overwrite the data?", steps(local, state, plan))) {
        return;
      }
      reinit.request(plan, admin.state());
    } else if (dialog.arguments.has(CommonOptions.DRY_RUN)) {
      // A trial copy would cost the primary a checkpoint.
      reinit.checkBeside(/* force= */ true);
      dialog.show(stepsBeside(local));
      return;
    } else {
      reinit.request(dialog.arguments.has(FORCE));
      if (!local.cloneCommand().isEmpty()) {
        dialog.show(stepsBeside(local));
      }
    }
    dialog.json.field("changed", true).field("server", context.settings().node());
    String when =
        state.member(context.settings().node()) == null
            ? " when its agent runs"
            : state.has(Key.PAUSE)
                ? " after rale-pg resume"
                : SiteRefusal.staysOut(state) ? " after rale-pg site demote" : "";
    context.note(
        context.settings().node() + " will be cloned" + when + "; rale-pg list shows the progress");
  }

  static List<String> stepsBeside(Settings local) {
    String first =
        local.cloneCommand().isEmpty()
            ? "Stop %s, and clone the primary beside its data, which stay until the clone works."
                .formatted(local.node())
            : "Stop %s, and run clone_command beside its data, which stay until the clone works."
                .formatted(local.node());
    return Stream.concat(Stream.of(first), aboutCommand(local)).toList();
  }

  /** What the command restores shows only when it has ended, and only for pgBackRest. */
  private static Stream<String> aboutCommand(Settings local) {
    return local.cloneCommand().isEmpty()
        ? Stream.empty()
        : Stream.of(
            "If clone_command restores a pgBackRest backup that is not known to be of the present"
                + " primary's files or their origin, or that is damaged, discard it and clone the"
                + " primary instead, with pg_basebackup.",
            "rale-pg cannot know what else clone_command restores. Another kind of backup, or a"
                + " snapshot, can bring back bad pages that the primary does not have.");
  }

  static List<String> steps(Settings local, ClusterState state, Reinit.Plan plan) {
    String node = local.node();
    String primary = Reinit.sourceName(state);
    String source =
        local.cloneCommand().isEmpty()
            ? "a clone of " + primary
            : "the copy that clone_command makes";
    if (!plan.terms().source().equals(ReinitRequest.Terms.PRIMARY)) {
      source =
          "the backup %s and the later WAL or, if that backup can't be restored, with %s"
              .formatted(plan.terms().source(), source);
    }
    boolean hasOther =
        state.members().stream().anyMatch(each -> each.streaming() && !each.name().equals(node));
    Stream<String> steps =
        Stream.of(
            "Stop %s, and overwrite its data with %s. NO COPY OF THEM IS KEPT."
                .formatted(node, source),
            plan.consent().discards()
                ? "%s MAY HAVE COMMITS THAT EXIST NOWHERE ELSE, AND THOSE ARE LOST.".formatted(node)
                : "%s has every commit of %s, which is checked again just before."
                    .formatted(primary.replaceFirst("^the ", "The "), node),
            hasOther
                ? "Until the clone is complete, %s can neither start nor take over.".formatted(node)
                : state.site().state().follows()
                    ? aboutLastCopy(state)
                    : "Until the clone is complete, ONLY %s HAS THE DATABASE. There is no failover, and in mode strict commits wait."
                        .formatted(state.holder()));
    return Stream.concat(steps, aboutCommand(local)).toList();
  }

  private static String aboutLastCopy(ClusterState state) {
    return "Until the clone is complete, THIS SITE MAY HAVE NO SERVER THAT COULD BE PROMOTED."
        + (state.servers().size() > 1
            ? " The clone waits until another server here has a copy."
            : "");
  }
}
