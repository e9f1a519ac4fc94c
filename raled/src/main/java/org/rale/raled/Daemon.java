package org.rale.raled;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Lack;
import org.rale.owner.Owner;
import org.rale.proc.SignalHandlers;
import org.rale.raled.config.AuthoredConfig;
import org.rale.raled.config.CertificateRenewal;
import org.rale.raled.config.ForeignConfig;
import org.rale.raled.config.Loaded;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.config.Reload;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.log.Logs;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.PidFile;
import org.rale.raled.process.QuitSignal;
import org.rale.raled.process.ServiceManager;
import org.rale.raled.process.StartException;
import org.rale.raled.startup.Preflight;
import org.rale.raled.startup.rejoin.Rejoin;
import org.rale.settings.ConfigProblem;
import org.rale.settings.ReloadRequests;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs the process around its node: the PID file, the signals, the ready line and the exit code.
 */
final class Daemon {
  /**
   * The system property that scripts/raled sets when it has put this process into the background. A
   * Java process can't fork, so {@code --daemon} is refused without it.
   */
  static final String DETACHED_PROPERTY = "rale.detached";

  private static final Logger log = LoggerFactory.getLogger(Daemon.class);

  /** How often the TLS files are checked for a renewal. */
  private static final int RENEWAL_CHECK_S = 1;

  private static final String NOT_RELOADED =
      "the configuration was not reloaded, the old one stays in force";

  private final Path file;
  private final Map<String, String> environment;
  private final NodeLifecycle node;
  private final @Nullable Rejoin rejoin;
  private final Logs logs;
  private final ServiceManager manager;
  private final AtomicBoolean stopping = new AtomicBoolean();
  private final CertificateRenewal renewal = new CertificateRenewal();

  /**
   * Has its own thread, since a file system may hang. The thread starts when TLS is first enabled.
   */
  private final ScheduledExecutorService renewals =
      Executors.newSingleThreadScheduledExecutor(
          new DefaultThreadFactory("rale-certificates", /* daemon= */ true));

  private boolean watchesCertificates;
  private volatile NodeConfig config;

  /** Stays set until a restart, because the user could make the file appear to be root's. */
  private @Nullable ForeignConfig foreign;

  /**
   * @param file the configuration file, which a reload reads again
   * @param foreign null unless root has started the node with a file of postgres or rale, and it
   *     runs as another user
   * @param rejoin null without {@code --rejoin}
   * @param logs already set up for the configuration
   */
  Daemon(
      Path file,
      @Nullable ForeignConfig foreign,
      Map<String, String> environment,
      NodeConfig config,
      NodeLifecycle node,
      @Nullable Rejoin rejoin,
      Logs logs) {
    this.rejoin = rejoin;
    this.file = file;
    this.foreign = foreign;
    this.environment = environment;
    this.config = config;
    this.node = node;
    this.logs = logs;
    this.manager = ServiceManager.of(environment, ProcessHandle.current().pid());
  }

  /** Runs the node until it ends. Returns one of {@link ExitCode}. */
  int run(Path pidFile, PrintStream out, PrintStream err) {
    @Nullable PidFile pid = null;
    try {
      pid = PidFile.create(pidFile, ProcessHandle.current().pid());
    } catch (StartException e) {
      return failed(e.exitCode(), e.getMessage(), err);
    } catch (IOException e) {
      String problem = PidFile.explain(pidFile, e);
      boolean isDefault = pidFile.equals(PidFile.defaultPath(config.ralePort()));
      if (!isDefault && Lack.toldBy(e.toString()).isEmpty()) {
        return failed(ExitCode.FAILED, problem, err);
      }
      // The PID file is only for the convenience of scripts, and the cluster may need this node.
      log.warn("{}; continuing without it", problem);
    }
    try {
      // The handlers are never closed: a second signal during the exit must not end the process.
      SignalHandlers signals = new SignalHandlers();
      actions(pidFile.toAbsolutePath().resolve("..").normalize()).forEach(signals::on);
      QuitSignal.restoreDefault();
      node.reloadKeysWith(this::reloadKeys);
      watchCertificates();
      out.println(rejoin == null ? node.start(/* mayFound= */ true) : rejoinAndStart(rejoin));
      out.flush();
      manager.ready(node::turns);
      node.awaitStop();
      manager.stopping();
      return node.awaitEnd();
    } catch (StartException e) {
      log.debug("the start failed", e);
      return failed(e.exitCode(), e.getMessage(), err);
    } catch (InterruptedException e) {
      throw new IllegalStateException("the main thread is never interrupted", e);
    } catch (RuntimeException e) {
      // This is a bug. Log it here: UncaughtErrors would run after the logs are closed.
      log.error("raled failed", e);
      return failed(ExitCode.FAILED, "failed: " + e, err);
    } finally {
      renewals.shutdown();
      remove(pid);
    }
  }

  private String rejoinAndStart(Rejoin steps) throws StartException {
    // A node that left its cluster, deleted its data and then can't listen would be lost to it.
    Preflight.requireFreePorts(config);
    boolean mustEnter = steps.prepare();
    String ready = node.start(/* mayFound= */ !mustEnter);
    if (mustEnter) {
      Thread.ofPlatform().name("rale-rejoin").daemon().start(steps::enter);
    }
    return ready;
  }

  /**
   * @param runtimeDirectory see {@link ReloadRequests#find}
   */
  Map<String, Runnable> actions(Path runtimeDirectory) {
    Map<String, Runnable> actions = new LinkedHashMap<>();
    actions.put("TERM", () -> stop("SIGTERM"));
    actions.put("INT", () -> stop("SIGINT"));
    actions.put("HUP", () -> reload(runtimeDirectory));
    actions.put("USR1", () -> log.info("status: {}", node.status()));
    actions.put("USR2", () -> log.info("health: {}", node.health()));
    // If the reader of our output is gone, only that write must fail, not the process.
    actions.put("PIPE", () -> {});
    return actions;
  }

  private void stop(String signal) {
    boolean first = stopping.compareAndSet(false, true);
    log.info("{}: {}", signal, first ? "stopping" : "stopping at once");
    if (rejoin != null) {
      rejoin.stop();
    }
    node.requestStop(first);
  }

  /** Each signal has its own thread, so two reloads may come at the same time. */
  private synchronized void reload(Path runtimeDirectory) {
    // First, even if the configuration is invalid: logrotate has renamed the files and is waiting.
    logs.reopen();
    log.info("SIGHUP: reloading {}", file);
    ReloadRequests callers = ReloadRequests.find(environment, runtimeDirectory);
    List<String> lines = new ArrayList<>();
    boolean accepted =
        reload((level, line) -> {
          log.atLevel(level).log("{}", line);
          lines.add(line);
        });
    callers.answer(accepted, lines);
  }

  /** Returns whether the new configuration is in force. */
  private boolean reload(BiConsumer<Level, String> report) {
    AuthoredConfig read = AuthoredConfig.read(file, environment);
    Loaded loaded = read.loaded();
    Consumer<ConfigProblem> problems = problem -> report.accept(level(problem), problem.render());
    loaded.shown().forEach(problems);
    if (loaded.config().isEmpty()) {
      report.accept(Level.ERROR, NOT_RELOADED);
      return false;
    }
    Optional<String> objection = Reload.objection(config, loaded.config().get(), Instant.now());
    if (objection.isPresent()) {
      report.accept(
          Level.ERROR,
          NOT_RELOADED
              + ": the new certificate "
              + objection.get()
              + ". Replace it, because a restart would use it");
      return false;
    }
    Reload reload;
    try {
      reload = Reload.between(config, confined(loaded.config().get(), read.author(), problems));
      reload.needRestart().forEach(problems);
      logs.apply(reload.config());
    } catch (IOException e) {
      report.accept(Level.ERROR, NOT_RELOADED + ": " + e.getMessage());
      return false;
    }
    apply(reload.config());
    watchCertificates();
    List<String> changed = reload.changed();
    report.accept(
        Level.INFO,
        "reloaded: " + (changed.isEmpty() ? "nothing changed" : String.join(", ", changed)));
    return true;
  }

  /** The file may have been given to postgres or rale since the start. */
  private NodeConfig confined(
      NodeConfig next, Optional<Owner> author, Consumer<ConfigProblem> warnings)
      throws IOException {
    if (foreign == null) {
      boolean detached = Boolean.getBoolean(DETACHED_PROPERTY);
      foreign = author.map(user -> new ForeignConfig(user, detached)).orElse(null);
    } else if (author.isPresent() && author.get().uid() != foreign.author().uid()) {
      throw new IOException(
          "the file now belongs to user " + author.get().name() + ": restart raled");
    }
    return foreign == null ? next : foreign.confine(next, warnings);
  }

  private synchronized Optional<String> reloadKeys() {
    List<ConfigProblem> problems = new ArrayList<>();
    config.withPresentKeys(problems).ifPresent(this::apply);
    return problems.stream().filter(ConfigProblem::isError).map(ConfigProblem::render).findFirst();
  }

  private void apply(NodeConfig next) {
    config = next;
    if (rejoin != null) {
      rejoin.configure(next.security());
    }
    node.reload(next);
  }

  private void warnOfExpiry() {
    config.security().tls().flatMap(tls -> tls.expiry(Instant.now())).ifPresent(log::warn);
  }

  private synchronized void watchCertificates() {
    if (!watchesCertificates && config.security().tls().isPresent() && !renewals.isShutdown()) {
      watchesCertificates = true;
      renewals.scheduleAtFixedRate(FatalErrors.guarded(this::warnOfExpiry), 0, 1, TimeUnit.DAYS);
      renewals.scheduleWithFixedDelay(
          FatalErrors.guarded(this::renewCertificates),
          RENEWAL_CHECK_S,
          RENEWAL_CHECK_S,
          TimeUnit.SECONDS);
    }
  }

  private synchronized void renewCertificates() {
    CertificateRenewal.Result result = renewal.poll(config, Instant.now());
    if (result.config().isPresent()) {
      apply(result.config().get());
      result.problems().forEach(Daemon::log);
      log.info("read new certificates: {}", config.security().tls().orElseThrow());
    } else {
      result
          .problems()
          .forEach(problem ->
              log.warn(
                  "the TLS files have changed, but the old ones stay in force: {}",
                  problem.render()));
    }
  }

  static void log(ConfigProblem problem) {
    log.atLevel(level(problem)).log("{}", problem.render());
  }

  private static Level level(ConfigProblem problem) {
    return problem.isError() ? Level.ERROR : Level.WARN;
  }

  /** Prints the message, and also logs it unless the log goes to standard error too. */
  private int failed(int exitCode, @Nullable String message, PrintStream err) {
    if (!logs.isOnStandardError()) {
      log.error("{}", message);
    }
    err.println("raled: " + message);
    return exitCode;
  }

  private static void remove(@Nullable PidFile pid) {
    try {
      if (pid != null) {
        pid.remove();
      }
    } catch (IOException e) {
      log.warn("could not remove the PID file: {}", e.toString());
    }
  }
}
