package org.rale.pg.loop;

import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.rale.InstalledFiles;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.SharedSettings;
import org.rale.client.os.Preloader;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.health.HealthPort;
import org.rale.pg.host.Uptime;
import org.rale.pg.rules.Agent;
import org.rale.pg.rules.RoleStatus;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Inheritance;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Report;
import org.rale.pg.server.fencing.CaretakerProcess;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.StoreChannel;
import org.rale.pg.supervisor.LocalServer;
import org.rale.proc.SignalHandlers;
import org.rale.settings.ReloadRequests;
import org.slf4j.Logger;

/**
 * The command run: passes each input to the {@link Agent}, and hands its actions to the workers.
 */
public final class AgentLoop {
  /** Set by the launcher: the directory of the guard. */
  private static final String SCRIPTS = "rale.pg.scripts";

  /** Java's clock stops while the machine is suspended, so no wait relies on it for longer. */
  private static final long MAX_WAIT_MS = 1000;

  private final Inbox inbox;
  private final AgentLog output;
  private final Logger log;
  private final StoreThreads store;
  private final LocalServer server;
  private final HealthPort health;
  private final RosterFile roster;
  private final ConfigurationWatcher shared;
  private final SettingsKeeper keeper;

  /** What the caretaker has answered to health checks; null if there was none. */
  private final @Nullable RoleStatus inheritedStatus;

  /** Whether the caretaker has become ready; null unless a restart was requested. */
  private @Nullable CompletableFuture<Boolean> caretaker;

  private boolean stopping;
  private boolean restartPostponed;
  private boolean restarting;
  private boolean leavesCaretaker;

  /** The callers of the reloads that are under way. */
  private final Queue<ReloadRequests> reloads = new ConcurrentLinkedQueue<>();

  /** The inputs that wait for the loop. */
  private static final class Inbox {
    final BlockingQueue<AgentInput> queue = new LinkedBlockingQueue<>();
    final AtomicBoolean restart = new AtomicBoolean();

    /** Adds an input without a result, unless an equal one is already waiting. */
    void addOnce(AgentInput input) {
      if (!queue.contains(input)) {
        queue.add(input);
      }
    }
  }

  private AgentLoop(Settings settings, Inbox inbox, AgentLog output) throws Failure {
    this.inbox = inbox;
    this.output = output;
    log = output.logger();
    keeper = new SettingsKeeper(settings, log);
    store = new StoreThreads(settings, log);
    // A caretaker keeps the lock until it is relieved, so all that is slow comes before that.
    boolean relieves = CaretakerProcess.find(settings) != 0;
    ClusterState reported = relieves ? store.connect() : null;
    server = LocalServer.open(settings, scripts(), log, inbox.queue::add, this::cluster);
    roster = new RosterFile(settings.dataDirectory(), log);
    shared =
        new ConfigurationWatcher(
            settings,
            server.sharedFiles(),
            new OrderWatcher(server.host()),
            server.newSiteSharing(),
            log);
    health = new HealthPort(Uptime::now, server::frozen, log);
    Inheritance inheritance = relieves ? server.inheritance() : null;
    inheritedStatus =
        inheritance == null
            ? null
            : RoleStatus.asReported(reported, 0, settings.policy(), inheritance);
    if (inheritedStatus != null) {
      var _ = newAgent().step(new AgentInput.Tick(), Uptime.now(), 0);
      health.prepare(settings);
      health.publish(inheritedStatus, reported, List.of());
    }
    server.relieveCaretaker();
    try {
      health.configure(settings);
    } catch (Failure e) {
      server.close();
      throw e;
    }
  }

  /**
   * Runs the agent until it ends, and returns the exit code.
   *
   * @throws Failure if the settings are invalid
   */
  public static int run(Path config, PrintStream out) throws Failure, InterruptedException {
    Inbox inbox = new Inbox();
    SignalHandlers signals = new SignalHandlers();
    signals.on("TERM", () -> inbox.addOnce(new AgentInput.StopRequested()));
    signals.on("INT", () -> inbox.addOnce(new AgentInput.StopRequested()));
    signals.on("HUP", () -> inbox.addOnce(new AgentInput.ReloadRequested()));
    signals.on(
        "USR1",
        () -> {
          inbox.restart.set(true);
          inbox.addOnce(new AgentInput.Tick());
        });
    Thread.setDefaultUncaughtExceptionHandler(AgentLoop::crash);
    InstalledFiles.pin();
    InstalledFiles.pinCryptography();
    // Loads the native libraries for sockets now, even if no raled is there to connect to.
    Preloader.SOCKETS.run();
    Settings settings = Settings.read(config);
    try (AgentLog log =
        new AgentLog(
            out, AgentLog.Destination.ofDescriptor(1), settings.node(), settings.logLevel())) {
      return run(settings, inbox, log);
    }
  }

  private static int run(Settings settings, Inbox inbox, AgentLog output)
      throws InterruptedException {
    Logger log = output.logger();
    Policy policy = settings.policy();
    log.info(
        "the agent has started for cluster "
            + settings.cluster()
            + ", ttl "
            + policy.ttlMs() / 1000
            + " s, synchronous_mode "
            + policy.mode().word());
    if (!settings.sharing().applied().values().isEmpty()) {
      log.info(
          "the last shared settings are: " + SettingsKeeper.describe(settings.sharing().applied()));
    }
    settings.sharingProblems().forEach(problem -> log.warn(problem.text()));
    settings.ofCluster().warnings().forEach(log::warn);
    AgentLoop loop;
    try {
      loop = new AgentLoop(settings, inbox, output);
    } catch (Failure e) {
      log.error(e.sentence());
      return e.exitCode();
    }
    int code = loop.loop();
    loop.health.close();
    if (loop.restarting) {
      loop.server.handOver(loop.leavesCaretaker);
    } else {
      loop.server.close();
    }
    return code;
  }

  public static Path scripts() {
    return Path.of(System.getProperty(SCRIPTS, "."));
  }

  /**
   * Ends the process after an internal error. The guard stops a primary at its deadline, unless the
   * next agent takes over before.
   */
  static void crash(Thread thread, Throwable error) {
    try {
      System.err.println("rale-pg: internal error in thread " + thread.getName());
      error.printStackTrace(System.err);
    } finally {
      Runtime.getRuntime().halt(ExitCode.FAILED);
    }
  }

  private Agent newAgent() {
    Roster kept = roster.read();
    // The previous agent may have written the file since the settings were read.
    var _ = keeper.share(kept.settings());
    server.host().configure(keeper.get());
    return new Agent(
        keeper.get().policy(),
        server.instance(),
        server.formerInstance(),
        server.inheritance(),
        kept,
        server.host().remote().mark());
  }

  private int loop() throws InterruptedException {
    Agent agent = newAgent();
    store.start(() -> inbox.addOnce(new AgentInput.StoreChanged()));
    AgentInput input = new AgentInput.Tick();
    while (true) {
      for (Action action : agent.step(input, Uptime.now(), System.currentTimeMillis())) {
        perform(action);
        if (action instanceof Action.Exit exit) {
          return exit.code();
        }
      }
      RoleStatus status =
          inheritedStatus != null && agent.isTakingOver() ? inheritedStatus : agent.roleStatus();
      health.publish(status, agent.cluster(), store.history());
      input = receive(next(agent.wakeAt()));
      if (!stopping && isReadyToRestart(agent)) {
        log.info("exiting for a restart of the agent; PostgreSQL keeps running");
        restarting = true;
        return ExitCode.DONE;
      }
    }
  }

  /** Begins a restart that was requested, and returns whether the agent may exit for it now. */
  private boolean isReadyToRestart(Agent agent) {
    if (inbox.restart.get() && server.isRewriting()) {
      if (!restartPostponed) {
        log.info("the restart of the agent waits for pg_rewind, which is changing the data");
      }
      restartPostponed = true;
      return false;
    }
    if (inbox.restart.getAndSet(false) && caretaker == null) {
      if (!canRestart()) {
        inbox.addOnce(new AgentInput.StopRequested());
        return false;
      }
      if (!agent.keepsServer()) {
        return true;
      }
      caretaker = server.startCaretaker();
      var _ = caretaker.thenRun(() -> inbox.addOnce(new AgentInput.Tick()));
    }
    if (caretaker == null || !caretaker.isDone()) {
      return false;
    }
    if (!caretaker.join()) {
      log.warn("no caretaker has started, so health checks fail until the next agent runs");
    }
    leavesCaretaker = caretaker.join() && agent.keepsServer();
    return true;
  }

  private AgentInput next(long wakeAt) throws InterruptedException {
    while (true) {
      long waitMs = wakeAt - Uptime.now();
      AgentInput input = inbox.queue.poll(Math.min(waitMs, MAX_WAIT_MS), TimeUnit.MILLISECONDS);
      if (input != null) {
        return input;
      } else if (waitMs <= 0) {
        return new AgentInput.Tick();
      }
    }
  }

  /** Tells the workers what an input means for them, and returns the input for the rules. */
  private AgentInput receive(AgentInput input) {
    return switch (input) {
      case AgentInput.Exchanged exchanged -> {
        server.rememberLease(exchanged.lease());
        shared.useLease(exchanged.lease());
        shared.observe(exchanged.cluster());
        server.observe(exchanged.cluster());
        server.host().observe(exchanged.cluster());
        store.observe(exchanged.cluster());
        yield input;
      }
      case AgentInput.Polled(Report report) -> new AgentInput.Polled(withStoreWarnings(report));
      case AgentInput.Reloaded(_, Answer answer) -> {
        Policy policy = latestPolicy();
        roster.rewrite(keeper.get().sharing());
        reloads.remove().answer(answer.outcome() == Answer.Outcome.DONE, List.of(answer.message()));
        yield new AgentInput.Reloaded(policy, answer);
      }
      case AgentInput.Reconfigured(_, SharedSettings known) ->
          new AgentInput.Reconfigured(latestPolicy(), known);
      case AgentInput.StopRequested _ -> {
        stopping = true;
        yield input;
      }
      case AgentInput.Tick _,
          AgentInput.LeaseEnded _,
          AgentInput.StoreFailed _,
          AgentInput.StoreChanged _,
          AgentInput.ServerChanged _,
          AgentInput.Drained _,
          AgentInput.JobAdvanced _,
          AgentInput.JobEnded _,
          AgentInput.DiskProbed _,
          AgentInput.Witnessed _,
          AgentInput.PoolersAnswered _,
          AgentInput.SiteReplied _,
          AgentInput.SiteCalled _,
          AgentInput.SitePublished _,
          AgentInput.ReloadRequested _ ->
          input;
    };
  }

  /**
   * Returns the current policy, since a reload and a change of the shared settings can overtake
   * each other.
   */
  private Policy latestPolicy() {
    Settings settings = keeper.get();
    server.host().configure(settings);
    return settings.policy();
  }

  private Report withStoreWarnings(Report report) {
    Settings settings = keeper.get();
    Report.Notes notes = report.notes();
    List<Problem> warnings = new ArrayList<>(notes.warnings());
    warnings.addAll(server.diskWarnings());
    warnings.addAll(store.warnings());
    warnings.addAll(shared.warnings());
    warnings.addAll(settings.sharingProblems());
    return new Report(
        report.server(),
        report.data(),
        report.sessions(),
        report.reinit(),
        report.consent(),
        report.scanningArchive(),
        report.examined(),
        report.failure(),
        new Report.Notes(
            notes.pendingRestart(),
            notes.settings(),
            notes.effective(),
            notes.archived(),
            warnings,
            notes.durabilityRisks(),
            notes.mayAwaitReplay(),
            notes.slots(),
            notes.crowding(),
            notes
                .inventory()
                .withSettings(settings.ofCluster().values())
                .withSharing(settings.sharingReport()),
            notes.freezes()));
  }

  private void perform(Action action) throws InterruptedException {
    switch (action) {
      case Action.Exchange exchange ->
          store.exchange(exchange, keeper.get().policy().ttlMs(), inbox.queue::add);
      case Action.AskWitnesses _ -> store.askWitnesses(inbox.queue::add);
      case Action.Poll(List<Command> commands) -> poll(commands);
      case Action.Deadline(long at) -> server.deadline(at);
      case Action.ShortLease lease -> server.shortLease(lease);
      case Action.Fence _ -> server.fence();
      case Action.ProbeDisk _ -> server.probeDisk();
      case Action.PausePoolers(long notAfter) -> server.pausePoolers(notAfter);
      case Action.ResumePoolers _ -> server.resumePoolers();
      case Action.AskSite ask -> server.sites().ask(ask.server());
      case Action.PublishSite publish -> server.sites().publish(publish.mark(), publish.report());
      case Action.Run run -> server.run(run.job());
      case Action.Cancel _ -> server.cancel();
      case Action.Promoted(long token) -> server.promoted(token);
      case Action.RememberSync(boolean obeyed) -> server.rememberSync(obeyed);
      case Action.Remember(Roster known) -> remember(known);
      case Action.Transition transition -> log.debug(transition.message());
      case Action.Log entry -> log.atLevel(entry.level()).log(entry.message());
      case Action.Exit(_, long lease) -> {
        if (lease != 0) {
          store.revoke(lease);
        }
      }
    }
  }

  private void poll(List<Command> commands) {
    for (Command command : commands) {
      if (command instanceof Command.Reload) {
        reloads.add(ReloadRequests.find(System.getenv(), keeper.get().stateDirectory()));
      }
    }
    server.poll(commands, objection -> keeper.reload(objection, this::reloaded));
  }

  private void remember(Roster known) {
    if (keeper.share(known.settings())) {
      inbox.queue.add(new AgentInput.Reconfigured(keeper.get().policy(), known.settings()));
    }
    roster.write(known, keeper.get().sharing());
  }

  /** Reads the cluster for the checks at the start; returns null if no raled answers. */
  private @Nullable ClusterState cluster() {
    Settings settings = keeper.get();
    try (StoreChannel channel = new StoreChannel(settings.storeWithMembers(), log::warn)) {
      return new ClusterStore(channel, settings.cluster()).read();
    } catch (Failure e) {
      return null;
    }
  }

  private void reloaded(Settings read) throws Failure {
    health.configure(read);
    output.setLevel(read.logLevel());
    store.configure(read);
    shared.configure(read);
  }

  /** Returns whether the next agent will be able to take over the running PostgreSQL. */
  private boolean canRestart() {
    Settings settings = keeper.get();
    try {
      Settings next = Settings.read(settings.file());
      if (next.fixed().equals(settings.fixed())) {
        return true;
      }
      log.warn(settings.file() + " has a change that needs a restart of PostgreSQL too");
    } catch (Failure e) {
      log.warn("stopping PostgreSQL too, because the next agent would not start: " + e.sentence());
    }
    return false;
  }
}
