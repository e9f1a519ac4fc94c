package org.rale.pg.setup;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.pg.config.Settings;
import org.rale.pg.server.host.Disk;
import org.rale.pg.server.host.Processes;
import org.rale.postgres.Text;
import org.rale.ralectrl.os.Subprocess;
import org.rale.ralectrl.output.Failure;

/** The agent's process: the unit rale-pg, or without systemd a process in the background. */
final class Service {
  private static final String UNIT = "rale-pg.service";
  private static final String LOG_LINES = "3";

  private final DraftSettings draft;
  private final Account postgres;
  private final SetupListener listener;
  private @Nullable Process started;

  Service(DraftSettings draft, Account postgres, SetupListener listener) {
    this.draft = draft;
    this.postgres = postgres;
    this.listener = listener;
  }

  /** Returns whether systemd runs the agent that has this configuration. */
  static boolean isUnit(Path config) {
    return Account.isRoot()
        && config.equals(Path.of(Settings.DEFAULT_FILE))
        && Files.isDirectory(Path.of("/run/systemd/system"));
  }

  /** Returns the file in which an agent leaves its process ID. */
  static Path lockFile(Path data) {
    return Disk.withSuffix(data, ".lock");
  }

  private Path logFile() {
    return Disk.withSuffix(draft.path("data_directory"), ".log");
  }

  boolean isRunning() throws Failure {
    long pid = Text.number(postgres.readIfPresent(lockFile(draft.path("data_directory"))).strip());
    return Processes.commandLine(pid).matches(".* org\\.rale\\.pg\\.Main( .*)? (?i:run)( .*)?");
  }

  /** Starts the agent unless it runs. */
  void start(Path launcher) throws Failure {
    if (!postgres.test("-r", draft.file)) {
      throw Failure.failed(
          "the user %s can't read %s".formatted(postgres.name(), draft.file),
          "Change the permissions of that file, or of the directories above it.");
    }
    if (isUnit(draft.file)) {
      startUnit();
      return;
    }
    if (!isRunning()) {
      String logged = "log=$1; shift; umask 077; exec \"$@\" >>\"$log\" 2>&1";
      ProcessBuilder agent =
          postgres.process(
              List.of(
                  "sh",
                  "-c",
                  logged,
                  "sh",
                  logFile().toString(),
                  launcher.toString(),
                  "--config",
                  draft.file.toString(),
                  "run"));
      try {
        Process process =
            agent
                .redirectInput(new File("/dev/null"))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectErrorStream(true)
                .start();
        started = process;
        listener.changed(
            "started the agent as process %d, which logs to %s"
                .formatted(process.pid(), logFile()));
      } catch (IOException e) {
        throw Failure.failed("could not start the agent: " + e.getMessage(), "Install util-linux.");
      }
    }
    listener.warn(
        "systemd does not run this agent, so start it after each boot, as %s: %s --config %s run"
            .formatted(postgres.name(), launcher, draft.file));
  }

  private void startUnit() throws Failure {
    Account root = Account.SELF;
    Path data = draft.path("data_directory");
    Path dropIn = Path.of("/etc/systemd/system", UNIT + ".d", "data.conf");
    if (!data.startsWith("/var/lib/postgresql/rale") && !Disk.exists(dropIn)) {
      root.require("install", "-d", Disk.parent(dropIn).toString());
      root.write(dropIn, "[Unit]\nRequiresMountsFor=" + data + "\n", /* secret= */ false);
      root.require("systemctl", "daemon-reload");
      listener.changed("wrote " + dropIn);
    }
    if (!root.run("systemctl", "is-enabled", UNIT).out().strip().equals("enabled")) {
      root.require("systemctl", "enable", UNIT);
      listener.changed("enabled " + UNIT);
    }
    if (!isRunning() && !unitRuns()) {
      root.require("systemctl", "restart", UNIT);
      listener.changed("started " + UNIT);
    }
  }

  private static boolean unitRuns() throws Failure {
    return Account.SELF.run("systemctl", "is-active", "--quiet", UNIT).succeeded();
  }

  /** Fails, with the end of its log, if the agent has ended. */
  void requireAlive() throws Failure {
    boolean unit = isUnit(draft.file);
    if ((started != null && started.isAlive()) || isRunning() || (unit && unitRuns())) {
      return;
    }
    Subprocess.Result log =
        unit
            ? Account.SELF.run(
                "journalctl", "-q", "-o", "cat", "-n", LOG_LINES, "_SYSTEMD_UNIT=" + UNIT)
            : postgres.run("tail", "-n", LOG_LINES, logFile().toString());
    throw Failure.failed(
        "the agent has ended: " + String.join("; ", log.out().lines().toList()), hint());
  }

  String hint() {
    return "See %s, correct the cause, and run rale-pg setup again."
        .formatted(isUnit(draft.file) ? "journalctl -u rale-pg" : logFile());
  }
}
