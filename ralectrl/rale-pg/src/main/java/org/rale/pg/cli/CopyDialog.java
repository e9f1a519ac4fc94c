package org.rale.pg.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.TypedReply.Verification;
import org.rale.client.connection.Deadline;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.output.ShutdownAction;
import org.rale.pg.backup.OrderContext;
import org.rale.pg.backup.SideCopy;
import org.rale.pg.backup.SideCopy.Purpose;
import org.rale.pg.backup.Stanzas;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;
import org.rale.pg.setup.CopyAccount;
import org.slf4j.helpers.NOPLogger;

/**
 * The option --into of restore and backup verify. The command does the work itself, so that a
 * machine needs no agent, and not even a cluster.
 */
final class CopyDialog {
  private static final Duration WATCH = Duration.ofMillis(100);
  private static final Duration BETWEEN_NOTES = Duration.ofSeconds(5);
  private static final long CLEANUP_MS = 60_000;

  private final Dialog dialog;
  private final Purpose purpose;
  private final Path directory;
  private final CopySource source;
  private volatile boolean working;
  private volatile String cancellation = "";

  private CopyDialog(Dialog dialog, Purpose purpose, CopySource source) throws Failure {
    this.dialog = dialog;
    this.purpose = purpose;
    this.source = source;
    directory = Path.of(dialog.path(CommonOptions.INTO));
  }

  static void check(ParsedCommand arguments) throws Failure {
    if (arguments.has(CommonOptions.BIN_DIRECTORY) && !arguments.has(CommonOptions.INTO)) {
      throw arguments.usage("--bin-directory needs --into");
    }
  }

  /** The process becomes the user who owns the copy. */
  static int execute(ParsedCommand arguments, Terminal terminal, Purpose purpose)
      throws Failure, InterruptedException {
    Dialog dialog = new Dialog(arguments, terminal);
    try (CopySource source = new CopySource(dialog)) {
      dialog.conduct(
          source.cluster(),
          () -> {
            try {
              new CopyDialog(dialog, purpose, source).run();
            } catch (IOException e) {
              throw OperationException.of(e).toFailure();
            } catch (OperationException e) {
              throw e.toFailure();
            }
          });
    }
    return ExitCode.DONE;
  }

  private void run() throws Failure, InterruptedException, IOException, OperationException {
    Optional<Settings> local = source.server();
    String node = local.map(Settings::node).orElse("");
    if (!dialog.value(CommonOptions.NODE, node).equals(node)) {
      throw dialog.usage(
          "--into names a directory on this machine: run the command on "
              + dialog.value(CommonOptions.NODE, ""));
    }
    BackupPolicy policy = source.connect();
    Optional<Instant> time = purpose == Purpose.VERIFY ? Optional.empty() : source.target();
    List<String> words = dialog.arguments.operands();
    String label = words.size() > 1 ? words.get(1) : dialog.value(RestoreCommand.BACKUP, "");
    long timeline = dialog.number(RestoreCommand.TIMELINE);

    Host host = enter(local, policy, time, label);
    Host server =
        local.isPresent()
            ? new Host(local.get(), NOPLogger.NOP_LOGGER).withPrograms(host.programs())
            : host;
    OrderContext run =
        new OrderContext(new Tools(host, new Runner(host)), source.state(), progress -> {});
    if (purpose == Purpose.OPEN && source.guessesStanza()) {
      Stanzas.requireOnlyChoice(run, policy);
    }
    try (SideCopy copy = new SideCopy(run, server, policy, time, label, timeline)) {
      if (source.archivesTo(policy)) {
        copy.completeArchive(() -> source.archiveLatestWal(policy));
      }
      make(run, copy, time);
    }
  }

  /** Checks and creates the directory, becomes its owner, and chooses the programs. */
  private Host enter(
      Optional<Settings> local, BackupPolicy policy, Optional<Instant> time, String label)
      throws Failure, IOException, OperationException {
    List<Path> reserved = new ArrayList<>(List.of(Path.of(policy.path())));
    local.ifPresent(
        server -> reserved.addAll(List.of(server.dataDirectory(), server.stateDirectory())));
    SideCopy.requireUsable(directory, reserved);
    CopyAccount account = new CopyAccount(local.map(Settings::dataDirectory));
    Optional<Path> named =
        dialog.arguments.has(CommonOptions.BIN_DIRECTORY)
            ? Optional.of(Path.of(dialog.path(CommonOptions.BIN_DIRECTORY)))
            : local.map(Settings::programs);
    NavigableMap<Integer, Path> installed =
        named.isPresent() ? new TreeMap<>() : account.programs();
    if (!dialog.arguments.has(CommonOptions.DRY_RUN)) {
      account.provide(directory);
    }
    account.assume(directory);
    Map<String, String> settings =
        SideCopy.settings(
            directory, named.orElseGet(() -> installed.lastEntry().getValue()), source.superuser());
    Host host =
        new Host(
            Settings.of(SettingsFile.of(dialog.arguments.config(), settings)),
            NOPLogger.NOP_LOGGER);
    if (installed.size() > 1) {
      int version = SideCopy.version(new Tools(host, new Runner(host)), policy, time, label);
      host.usePrograms(installed.getOrDefault(version, host.programs()));
    }
    return host;
  }

  private void make(OrderContext run, SideCopy copy, Optional<Instant> time)
      throws Failure, IOException, OperationException {
    Verification plan = copy.check(purpose);
    run.conclude().forEach(dialog::warn);
    dialog
        .json
        .field("directory", directory.toString())
        .field("timeline", plan.history().timeline())
        .field("target", time.map(Instant::toString).orElse("latest"));
    if (!dialog.show(
        List.of(
            "Recover the backup %s (%s) in %s, along timeline %d, up to %s."
                .formatted(
                    plan.recovery().backup(),
                    Text.size(plan.recovery().bytes()),
                    directory,
                    plan.history().timeline(),
                    time.map(RestoreTarget::format).orElse("the end of the archive")),
            purpose == Purpose.VERIFY
                ? "Open the database, and delete it again."
                : "Leave that copy running, with only a socket in that directory. The cluster is"
                    + " not changed."))) {
      dialog.json.field("backup", plan.recovery().backup());
      return;
    }
    working = true;
    ShutdownAction onSignal =
        new ShutdownAction(() -> {
          cancel(run, "the command was interrupted");
          Processes.await(CLEANUP_MS, 20, () -> !working);
        });
    Thread.ofPlatform().name("copy").daemon().start(() -> watch(run));
    Verification result;
    try {
      result = copy.make(purpose, dialog.arguments.force());
    } catch (OperationException e) {
      throw cancellation.isEmpty() ? e : new OperationException(cancellation);
    } finally {
      working = false;
      onSignal.cancel();
    }
    run.conclude().forEach(dialog::warn);
    dialog.json.field("backup", result.recovery().backup()).field("lsn", result.recovery().lsn());
    RestoreOutput.reportLastCommit(dialog, result.recovery());
    if (purpose == Purpose.VERIFY) {
      dialog.say(RestoreOutput.verified(result));
    } else {
      printCommands(run.host());
    }
  }

  private void watch(OrderContext run) {
    for (Deadline note = Deadline.in(BETWEEN_NOTES);
        working;
        LockSupport.parkNanos(WATCH.toNanos())) {
      if (run.staging().isShortOfRoom()) {
        cancel(
            run, "the disk is nearly full: free up space, or choose a directory on another disk");
      } else if (note.isOver()) {
        dialog.terminal.note(run.reply().message());
        note = Deadline.in(BETWEEN_NOTES);
      }
    }
  }

  private void cancel(OrderContext run, String reason) {
    cancellation = reason;
    run.tools().runner().cancel();
  }

  private void printCommands(Host host) {
    CopyCommands commands = new CopyCommands(host, source.primaryOptions(), source.wasRoot);
    dialog
        .json
        .field("data_directory", host.data().path().toString())
        .field("port", host.settings().address().port())
        .field("connect", commands.connect())
        .field("copy_table", commands.copyTable())
        .field("compare_table", commands.compareTable())
        .field("remove", commands.remove());
    List.of(
            "The copy is running. To connect to it:",
            "  " + Output.printable(commands.connect()),
            "To copy a table back into the cluster:",
            "  " + Output.printable(commands.copyTable()),
            "To compare the number of its rows, including those in partitions:",
            "  " + Output.printable(commands.compareTable()),
            "To remove the copy:",
            "  " + Output.printable(commands.remove()))
        .forEach(dialog::say);
  }
}
