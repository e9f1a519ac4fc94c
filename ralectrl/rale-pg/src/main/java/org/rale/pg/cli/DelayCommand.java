package org.rale.pg.cli;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.rale.agentkeys.Phrases;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.DelayOverride;
import org.rale.pg.config.Setting;
import org.rale.pg.config.Settings;
import org.rale.text.Shell;

/** Lifts or changes the delay of the local standby for a while. */
final class DelayCommand extends ChangeCommand {
  private static final String RESET = "reset";

  @Override
  public Syntax syntax() {
    return new Syntax(
        "delay",
        "override this standby's delay",
        List.of("rale-pg delay TIME", "rale-pg delay " + RESET),
        List.of(
            "Override this standby's delay, however that was set. With 0, the standby replays all"
                + " its WAL at once, which cannot be undone. So the command asks before it shortens"
                + " a delay. Run it on that standby."),
        new Syntax.Positions("TIME", "Such as 0 or 30min; reset returns to the configured delay."),
        List.of(CommonOptions.YES, CommonOptions.OUTPUT));
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    var _ = delayMs(arguments);
  }

  /** Returns empty for a reset. */
  private static OptionalLong delayMs(ParsedCommand arguments) throws Failure {
    if (arguments.operands().size() != 1) {
      throw arguments.usage("delay needs one time, such as 0 or 30min, or " + RESET);
    }
    String text = arguments.operands().getFirst();
    return text.equals(RESET)
        ? OptionalLong.empty()
        : OptionalLong.of(ValueParser.parse("the delay", text, Setting.APPLY_DELAY.kind()));
  }

  private static void confirm(Dialog dialog, String node, long fromMs, long toMs) throws Failure {
    dialog.confirm(
        "Shorten the delay?",
        List.of(
            "%s has a delay of %s, and will have %s."
                .formatted(
                    node,
                    Phrases.duration(fromMs),
                    toMs == 0 ? "none" : "one of " + Phrases.duration(toMs)),
            "It will replay %s at once, which cannot be undone."
                .formatted(toMs == 0 ? "all its WAL" : "the older commits")));
  }

  @Override
  void change(Dialog dialog, CommandContext context, ClusterAdmin admin) throws Failure {
    Settings local = Settings.read(context.settings().serverFile());
    OptionalLong ms = delayMs(context.arguments());
    Optional<String> before =
        DelayOverride.run(local, ms, (fromMs, toMs) -> confirm(dialog, local.node(), fromMs, toMs));
    dialog
        .json
        .field("changed", ms.isPresent() || before.isPresent())
        .field("server", local.node());
    if (ms.isEmpty()) {
      context.note(local.node() + " has its configured delay, if any");
      return;
    }
    context.note(
        "%s has %s; to go back, run: rale-pg delay %s"
            .formatted(
                local.node(),
                ms.getAsLong() == 0
                    ? "no delay"
                    : "a delay of " + context.arguments().operands().getFirst(),
                Shell.word(before.orElse(RESET))));
  }
}
