package org.rale.pg.cli;

import static org.rale.pg.cli.CommonOptions.DRY_RUN;
import static org.rale.pg.cli.CommonOptions.OUTPUT;
import static org.rale.pg.cli.CommonOptions.RALED_CONFIG;
import static org.rale.pg.cli.CommonOptions.YES;

import java.io.FileInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.output.ShutdownAction;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.pg.admin.SiteToken;
import org.rale.pg.config.ClusterSettings;
import org.rale.pg.config.Setting;
import org.rale.pg.config.Settings;
import org.rale.pg.setup.Setup;
import org.rale.text.Shell;

/** Makes this machine a database server. */
public final class SetupCommand implements Subcommand {
  private static final Option ADOPT =
      Option.text("DIRECTORY", "The data directory of an existing database.", "--adopt");
  private static final Option SUPERUSER =
      Option.text("ROLE", "With --adopt: that database's superuser (postgres).", "--superuser");
  private static final Option REPLACE =
      Option.flag("With --adopt: replace the cluster's database with that one.", "--replace");
  private static final Option FROM_PATRONI =
      Option.text("FILE", "Take over from the Patroni with this configuration.", "--from-patroni");
  static final Option FOLLOW =
      Option.text(
          "TOKEN|-",
          "Follow the site whose rale-pg site add printed this token; - reads standard input.",
          "--follow");
  private static final Option DELAY =
      Option.text(
          "TIME", "Make a standby that replays this much later, and never leads.", "--delay");
  private static final Option CERTIFICATES =
      Option.text(
          "DIRECTORY",
          "The certificates to use if raled lacks its authority's key.",
          "--certificates");
  private static final Option PASSFILE =
      Option.text(
          "FILE",
          "Replicate with the password in this libpq file, not with certificates.",
          "--passfile");

  @Override
  public Syntax syntax() {
    return Subcommand.describe(
        "setup [--yes] [--adopt DIRECTORY] [OPTIONS]",
        "make this machine a database server",
        "Run it after ralectrl INIT or JOIN. The first server creates or adopts the database,"
            + " and the others clone it. It asks before it stops a PostgreSQL server, and can"
            + " be repeated.",
        YES,
        ADOPT,
        REPLACE,
        FOLLOW,
        OUTPUT,
        Option.flag(
            "Stop a local database that has data, and use its port. Its files are kept.",
            "--ignore-local"),
        Option.flag(
            "Set up the first server even if another cluster of raled claims this machine.",
            "--ignore-other-cluster"),
        FROM_PATRONI,
        DRY_RUN,
        Option.flag(
            "Adopt a database even if its commits become less safe.", "--allow-weaker-durability"),
        RALED_CONFIG,
        Option.text("NAME", "The database cluster (main).", "--cluster"),
        Option.text("NODE", "This server's name (that of its raled).", "--node"),
        Option.text(
            "ADDRESS", "Where the others reach this server (its raled's address).", "--host"),
        Option.text(
            "LIST",
            "Where PostgreSQL listens (in the primary's subnets; on the first server, *).",
            "--listen-addresses"),
        Option.text("NUMBER", "PostgreSQL's port (5432).", "--port"),
        Option.text(
            "TIME",
            "The longest pause that causes no failover (300ms, or 5s if one would lose data).",
            "--pause-tolerance"),
        DELAY,
        SUPERUSER,
        Option.text(
            "DIRECTORY", "Where to keep keys and data (/var/lib/postgresql/rale).", "--directory"),
        Option.text(
            "DIRECTORY",
            "PostgreSQL's programs (the cluster's version, or the newest).",
            "--bin-directory"),
        CERTIFICATES,
        PASSFILE);
  }

  @Override
  public void check(ParsedCommand arguments) throws Failure {
    if (arguments.has(REPLACE) && !arguments.has(ADOPT)) {
      throw arguments.usage("--replace needs --adopt DIRECTORY");
    }
    for (Option option : List.of(REPLACE, FROM_PATRONI)) {
      if (arguments.has(DELAY) && arguments.has(option)) {
        throw arguments.usage("--delay and " + option.name() + " exclude each other");
      }
    }
    if (arguments.has(DRY_RUN) && !arguments.has(FROM_PATRONI)) {
      throw arguments.usage("--dry-run needs --from-patroni FILE");
    }
    if (arguments.has(SUPERUSER) && !arguments.has(ADOPT) && !arguments.has(FROM_PATRONI)) {
      throw arguments.usage("--superuser needs --adopt DIRECTORY");
    }
    for (Option option : List.of(ADOPT, FROM_PATRONI)) {
      if (arguments.has(FOLLOW) && arguments.has(option)) {
        throw arguments.usage("--follow and " + option.name() + " exclude each other");
      }
    }
    for (Option option : List.of(ADOPT, PASSFILE, CERTIFICATES)) {
      if (arguments.has(FROM_PATRONI) && arguments.has(option)) {
        throw arguments.usage("--from-patroni and " + option.name() + " exclude each other");
      }
    }
  }

  @Override
  public boolean needsSettings() {
    return false;
  }

  /**
   * Runs the command.
   *
   * @param scripts the directory with the launcher of rale-pg
   */
  public void execute(ParsedCommand arguments, Terminal terminal, Path scripts)
      throws Failure, InterruptedException {
    boolean piped = "-".equals(arguments.options().get(FOLLOW.name())) && !terminal.isInteractive();
    SetupOutput output = new SetupOutput(arguments, piped ? withKeyboard(terminal) : terminal);
    try {
      if (arguments.has(DRY_RUN)) {
        output.print(Setup.planTakeover(arguments.config(), options(arguments), output, scripts));
      } else {
        SiteToken token = token(arguments, terminal);
        ShutdownAction onSignal = new ShutdownAction(() -> reportInterruption(arguments, terminal));
        try {
          output.print(Setup.run(arguments.config(), options(arguments), token, output, scripts));
        } finally {
          onSignal.cancel();
        }
      }
    } catch (Failure e) {
      output.print(e);
      throw e;
    }
  }

  /** Returns the token of --follow; null without that option. */
  static @Nullable SiteToken token(ParsedCommand arguments, Terminal terminal) throws Failure {
    String text = arguments.options().get(FOLLOW.name());
    if (text == null || !text.equals("-")) {
      return text == null ? null : SiteToken.parse(text);
    } else if (terminal.isInteractive()) {
      return SiteToken.parse(Objects.toString(terminal.ask("Token: "), ""));
    }
    try {
      byte[] bytes = terminal.in().readNBytes(SiteToken.MAX_CHARS + 1);
      return SiteToken.parse(new String(bytes, StandardCharsets.ISO_8859_1));
    } catch (IOException e) {
      throw arguments.usage("could not read the token from standard input: " + e.getMessage());
    }
  }

  /** The token takes all of standard input, so questions are answered at the terminal. */
  private static Terminal withKeyboard(Terminal terminal) {
    try {
      return new Terminal(new FileInputStream("/dev/tty"), terminal.out(), terminal.err());
    } catch (IOException e) {
      // A script has no terminal, and confirms with --yes.
      return terminal;
    }
  }

  /** A running agent is no proof of a complete set-up: its unit may not be enabled yet. */
  private void reportInterruption(ParsedCommand arguments, Terminal terminal) {
    StringBuilder command = new StringBuilder("rale-pg setup");
    if (!arguments.config().equals(Path.of(Settings.DEFAULT_FILE))) {
      command.append(" --config ").append(Shell.word(arguments.config().toString()));
    }
    for (Option option : syntax().options()) {
      String value = arguments.options().get(option.name());
      if (value != null && option.equals(FOLLOW)) {
        command.append(" --follow - <<<'TOKEN'");
      } else if (value != null) {
        command.append(' ').append(option.name());
        command.append(option.isFlag() ? "" : " " + Shell.word(value));
      }
    }
    terminal.note("interrupted; nothing is undone, and an agent that was started keeps running");
    terminal.note("to finish the set-up, run on this machine: " + command);
  }

  /** Returns the options with absolute paths, and with other values in their standard spelling. */
  static Map<String, String> options(ParsedCommand arguments) throws Failure {
    Map<String, String> options = new HashMap<>();
    for (Map.Entry<String, String> option : arguments.options().entrySet()) {
      String name = option.getKey();
      String text = option.getValue();
      Object value =
          switch (name) {
            case "--cluster" -> ValueParser.parse(name, text, Setting.CLUSTER.kind());
            case "--node" -> ValueParser.parse(name, text, Setting.NODE.kind());
            case "--host" -> ValueParser.parse(name, text, Setting.HOST.kind());
            case "--port" -> ValueParser.parse(name, text, Setting.PORT.kind());
            case "--superuser" -> ValueParser.parse(name, text, Setting.SUPERUSER.kind());
            case "--pause-tolerance" ->
                ClusterSettings.spelling(
                    ValueParser.parse(name, text, Setting.PAUSE_TOLERANCE.kind()));
            case "--delay" -> ValueParser.parse(name, text, Setting.APPLY_DELAY.kind());
            case "--adopt",
                "--raled-config",
                "--directory",
                "--bin-directory",
                "--certificates",
                "--passfile",
                "--from-patroni" ->
                ValueParser.path(name, text).toAbsolutePath().normalize();
            default -> text;
          };
      options.put(name, value.toString());
    }
    // The token has a password, and is passed on by itself.
    options.remove(FOLLOW.name());
    return options;
  }
}
