package org.rale.pg.setup;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Text;
import org.rale.client.os.Subprocess;
import org.rale.client.os.Systemd;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Processes;

/** The agent's process: the unit rale-pg, or without systemd a process in the background. */
final class Service {
  private static final Duration STOP = Duration.ofHours(1);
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

  /**
   * Returns the unit for the agent that has this configuration; empty if systemd does not run it.
   */
  static Optional<String> unitOf(Path config) {
    Path standard = Path.of(Settings.DEFAULT_FILE);
    String name = Disk.name(config);
    if (!Account.isRoot()
        || !Systemd.isPresent()
        || !config.equals(standard.resolveSibling(name))
        || !name.matches("[\\w-]+\\.conf")) {
      return Optional.empty();
    }
    return Optional.of(
        config.equals(standard)
            ? "rale-pg.service"
            : "rale-pg@" + name.replace(".conf", ".service"));
  }

  /** Stops and disables an agent, and with it PostgreSQL. Returns whether it was running. */
  static boolean stop(Path config, Path data, Account postgres) throws Failure {
    boolean running = agentOf(data, postgres) > 0;
    Optional<String> unit = unitOf(config);
    if (unit.isPresent()) {
      Account.SYSTEMD.changeLinks("disable", "--now", unit.get());
    }
    long pid = agentOf(data, postgres);
    if (pid > 0) {
      postgres.require("sh", "-c", "kill \"$1\"", "sh", Long.toString(pid));
      if (!Processes.await(STOP.toMillis(), 20, () -> !isAgent(pid))) {
        throw Failure.failed("the agent, process " + pid + ", has not stopped", "See its log.");
      }
    }
    return running;
  }

  /** Returns the process ID of the agent of these data; 0 if none is running. */
  private static long agentOf(Path data, Account postgres) throws Failure {
    long pid = Text.number(postgres.readIfPresent(lockFile(data)).strip());
    // After a boot, the ID may be that of another cluster's agent.
    return Processes.isProcess(pid) && isAgent(pid) && !Processes.lacks(pid, lockFile(data))
        ? pid
        : 0;
  }

  private static boolean isAgent(long pid) {
    return Processes.commandLine(pid).matches(".* org\\.rale\\.pg\\.Main( .*)? (?i:run)( .*)?");
  }

  /** Returns the file in which an agent leaves its process ID. */
  static Path lockFile(Path data) {
    return Sibling.LOCK.of(data);
  }

  private Path logFile() {
    return Sibling.AGENT_LOG.of(draft.path("data_directory"));
  }

  boolean isRunning() throws Failure {
    return agentOf(draft.path("data_directory"), postgres) > 0;
  }

  /** Does the part of a start that is possible while another PostgreSQL is still running. */
  void prepare() throws Failure {
    if (!postgres.test("-r", draft.file)) {
      throw Failure.failed(
          "the user %s can't read %s".formatted(postgres.name(), draft.file),
          "Change the permissions of that file, or of the directories above it.");
    }
    Optional<String> unit = unitOf(draft.file);
    if (unit.isPresent()) {
      configureUnit(unit.get());
    }
  }

  /** Starts the agent unless it runs. Call {@link #prepare} first. */
  void start(Path launcher) throws Failure {
    Optional<String> unit = unitOf(draft.file);
    if (unit.isPresent()) {
      startUnit(unit.get());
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

  private void configureUnit(String unit) throws Failure {
    Path data = draft.path("data_directory");
    if (unit.contains("@") || !data.startsWith("/var/lib/postgresql/rale")) {
      addDropIn(unit, "data.conf", "[Unit]\nRequiresMountsFor=" + data + "\n");
    }
    // Only a file that was written by hand names the socket.
    if (draft.get("rale").contains("unix:/run/rale/")) {
      addDropIn(unit, "groups.conf", "[Service]\nSupplementaryGroups=rale\n");
      listener.warn(
          "the agent needs the group rale for raled's control socket, so PostgreSQL's superusers"
              + " can administer the store; ralectrl DOCTOR says how to end that");
    }
  }

  /** Enabling comes last, because it waits for systemd to reload all units. */
  private void startUnit(String unit) throws Failure {

    if (!isRunning() && !Account.SYSTEMD.isActive(unit)) {
      Account.SYSTEMD.require("restart", unit);
      listener.changed("started " + unit);
    }
    if (!Account.SYSTEMD.isEnabled(unit)) {
      Account.SYSTEMD.changeLinks("enable", unit);
      listener.changed("enabled " + unit);
    }
  }

  private void addDropIn(String unit, String name, String text) throws Failure {
    Path file = Systemd.UNITS.resolve(unit + ".d").resolve(name);
    if (!Disk.exists(file)) {
      Account.SELF.change(Disk.parent(file), "install", "-d", Disk.parent(file).toString());
      Account.SELF.write(file, text, /* secret= */ false);
      Account.SYSTEMD.require("daemon-reload");
      listener.changed("wrote " + file);
    }
  }

  /** Fails, with the end of its log, if the agent has ended. */
  void requireAlive() throws Failure {
    Optional<String> unit = unitOf(draft.file);
    if ((started != null && started.isAlive())
        || isRunning()
        || (unit.isPresent() && Account.SYSTEMD.isActive(unit.get()))) {
      return;
    }
    Subprocess.Result log =
        unit.isPresent()
            ? Account.SELF.run(
                "journalctl", "-q", "-o", "cat", "-n", LOG_LINES, "_SYSTEMD_UNIT=" + unit.get())
            : postgres.run("tail", "-n", LOG_LINES, logFile().toString());
    throw Failure.failed(
        "the agent has ended: " + String.join("; ", log.out().lines().toList()), hint());
  }

  String hint() {
    return "See %s, correct the cause, and run rale-pg setup again."
        .formatted(
            unitOf(draft.file)
                .map(unit -> "journalctl -u " + unit.replace(".service", ""))
                .orElse(logFile().toString()));
  }
}
