package org.rale.pg.cli;

import java.io.PrintStream;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.TypedOrder;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ValueParser;
import org.rale.pg.admin.Turn;
import org.rale.protocol.JsonLine;

/** How a {@link ChangeCommand} shows a plan, asks, and reports in text or in one JSON object. */
final class Dialog {
  final ParsedCommand arguments;
  final Terminal terminal;
  private final List<String> plan = new ArrayList<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private @Nullable Turn turn;

  /** The command adds its own members. */
  final JsonLine json = JsonLine.object();

  interface Work {
    void run() throws Failure, InterruptedException;
  }

  Dialog(ParsedCommand arguments, Terminal terminal) {
    this.arguments = arguments;
    this.terminal = terminal;
  }

  void conduct(String cluster, Work work) throws Failure, InterruptedException {
    json.field("cluster", cluster).field("dry_run", arguments.has(CommonOptions.DRY_RUN));
    try {
      work.run();
    } catch (Failure e) {
      json.field("error", e.sentence());
      throw e;
    } finally {
      if (arguments.json()) {
        terminal
            .out()
            .println(json.strings("plan", plan).strings("warnings", List.copyOf(warnings)).end());
      }
    }
  }

  /** Takes the turn, and gives it up only while the administrator reads the plan. */
  void hold(Turn wanted) throws Failure, InterruptedException {
    wanted.take();
    turn = wanted;
  }

  /** Shows the plan, and returns false for a dry run. Fails if the administrator declines. */
  boolean agree(String question, List<String> steps) throws Failure, InterruptedException {
    boolean goesOn = show(steps);
    if (goesOn && turn != null && !arguments.yes()) {
      turn.close();
      confirm(question);
      turn.take();
    } else if (goesOn) {
      confirm(question);
    }
    return goesOn;
  }

  /** Like {@link #agree}, for work that needs no consent. */
  boolean show(List<String> steps) {
    plan.addAll(steps);
    boolean dryRun = arguments.has(CommonOptions.DRY_RUN);
    PrintStream stream = forPeople();
    stream.println("Plan:");
    steps.forEach(step -> stream.println("  - " + Output.printable(step)));
    if (dryRun) {
      say("Nothing was changed.");
    }
    return !dryRun;
  }

  /** Shows what follows from a yes, in sentences, and fails if the administrator declines. */
  void confirm(String question, List<String> consequences) throws Failure {
    plan.addAll(consequences);
    consequences.forEach(this::progress);
    confirm(question);
  }

  /** Adds a sentence to the plan that needs no answer. */
  void foretell(String consequence) {
    plan.add(consequence);
    progress(consequence);
  }

  private void confirm(String question) throws Failure {
    if (!arguments.yes()) {
      terminal.confirm(question);
    }
  }

  /** Shows a line for which the JSON object has no member. */
  void progress(String line) {
    forPeople().println(Output.printable(line));
  }

  private PrintStream forPeople() {
    return arguments.json() ? terminal.err() : terminal.out();
  }

  void say(String line) {
    if (!arguments.json()) {
      terminal.out().println(Output.printable(line));
    }
  }

  void warn(String warning) {
    if (warnings.add(warning)) {
      terminal.note("warning: " + warning);
    }
  }

  String value(Option option, String byDefault) {
    return arguments.options().getOrDefault(option.name(), byDefault).strip();
  }

  /** Returns a number from 1 on; 0 if the option is not given. */
  long number(Option option) throws Failure {
    long number = Text.number(value(option, "0"));
    if (arguments.has(option) && (number < 1 || number > 9_999_999)) {
      throw usage(option.name() + " needs a number from 1 to 9999999");
    }
    return number;
  }

  /** Returns an absolute path that needs no quoting. */
  String path(Option option) throws Failure {
    String path =
        ValueParser.path(option.name(), value(option, "")).toAbsolutePath().normalize().toString();
    if (!BackupPolicy.isValidPath(path)) {
      throw usage(option.name() + " needs a path of only letters, digits and / _ . + @ : , -");
    }
    return path;
  }

  /**
   * Returns the repository that the options name, or else the cluster's, with the schedule that
   * they give.
   */
  BackupPolicy parseBackupOptions(@Nullable BackupPolicy stored, String cluster) throws Failure {
    BackupPolicy base = stored;
    boolean directory = arguments.has(CommonOptions.REPOSITORY);
    if (directory && arguments.has(CommonOptions.PGBACKREST_CONFIG)) {
      throw usage("--repository and --pgbackrest-config exclude each other");
    } else if (directory || arguments.has(CommonOptions.PGBACKREST_CONFIG)) {
      String path = path(directory ? CommonOptions.REPOSITORY : CommonOptions.PGBACKREST_CONFIG);
      if (base == null || !base.path().equals(path)) {
        base =
            new BackupPolicy(
                directory ? BackupPolicy.Location.DIRECTORY : BackupPolicy.Location.CONFIGURATION,
                path,
                cluster,
                LocalTime.of(2, 0),
                directory ? 2 : 0);
      }
    }
    if (base == null) {
      throw Failure.failed(
          "backups are not enabled",
          "Run rale-pg backup enable --repository DIRECTORY. To list or restore the backups of"
              + " another cluster, name their --repository.");
    }
    String stanza = value(CommonOptions.STANZA, base.stanza());
    String at =
        value(BackupCommand.AT, base.dailyAt() == null ? "never" : base.dailyAt().toString());
    String reading = value(BackupCommand.READ, base.reading().name()).toUpperCase(Locale.ROOT);
    if (!Text.isName(stanza)) {
      throw usage("--stanza needs a name of letters, digits, _ and -");
    } else if (!at.matches("(?i)never|([01]?[0-9]|2[0-3]):[0-5][0-9]")) {
      throw usage("--at needs a time of day in UTC, such as 02:00, or never");
    } else if (!reading.matches("AUTO|YES|NO")) {
      throw usage("--read needs yes, no or auto");
    }
    return new BackupPolicy(
        base.location(),
        base.path(),
        stanza,
        at.contains(":") ? LocalTime.parse(at.length() == 4 ? "0" + at : at) : null,
        arguments.has(BackupCommand.KEEP) ? number(BackupCommand.KEEP) : base.keep(),
        BackupPolicy.Reading.valueOf(reading));
  }

  boolean namesRepository() {
    return arguments.has(CommonOptions.REPOSITORY)
        || arguments.has(CommonOptions.PGBACKREST_CONFIG);
  }

  /** Returns whether the options choose a stanza, or a repository other than the stored one. */
  boolean namesStanza(BackupPolicy stored) throws Failure {
    return arguments.has(CommonOptions.STANZA)
        || !parseBackupOptions(stored, stored.stanza()).path().equals(stored.path());
  }

  /** Returns how {@link #parseBackupOptions} comes by its stanza. */
  TypedOrder.Source source(@Nullable BackupPolicy stored, String cluster) throws Failure {
    if (stored != null && stored.options().equals(parseBackupOptions(stored, cluster).options())) {
      return TypedOrder.Source.STORED;
    }
    return arguments.has(CommonOptions.STANZA)
        ? TypedOrder.Source.NAMED
        : TypedOrder.Source.GUESSED;
  }

  Failure usage(String message) {
    return arguments.usage(message);
  }
}
