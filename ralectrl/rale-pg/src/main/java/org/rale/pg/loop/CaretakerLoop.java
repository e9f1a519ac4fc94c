package org.rale.pg.loop;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.InstalledFiles;
import org.rale.agentkeys.ClusterState;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.pg.cli.Terminal;
import org.rale.pg.config.Settings;
import org.rale.pg.health.HealthPort;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Uptime;
import org.rale.pg.rules.Caretaker;
import org.rale.pg.rules.RoleStatus;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Inheritance;
import org.rale.pg.server.fencing.CaretakerProcess;
import org.rale.pg.server.fencing.ServerInCare;
import org.slf4j.Logger;

/**
 * The process that {@link CaretakerProcess} describes: passes each input to the {@link Caretaker},
 * and answers health checks from the last report of the agent that has left.
 */
public final class CaretakerLoop {
  /** The next agent needs the port soon after it has taken the file {@code lock}. */
  private static final long CHECK_MS = 20;

  private final Settings settings;
  private final Logger log;
  private final ServerInCare server;
  private final StoreThreads store;
  private final HealthPort health;
  private final BlockingQueue<AgentInput> inbox = new LinkedBlockingQueue<>();
  private @Nullable ClusterState cluster;
  private long readAt = Uptime.now();

  private CaretakerLoop(Settings settings, Logger log) throws IOException, OperationException {
    this.settings = settings;
    this.log = log;
    server = new ServerInCare(settings, AgentLoop.scripts(), log);
    store = new StoreThreads(settings, log);
    health = new HealthPort(Uptime::now, server::frozen, log);
  }

  /**
   * Returns the exit code. The log goes to standard error, because the agent reads the output.
   *
   * @throws Failure if the settings are invalid
   */
  public static int run(Path config, Terminal terminal) throws Failure, InterruptedException {
    Thread.setDefaultUncaughtExceptionHandler(AgentLoop::crash);
    InstalledFiles.pin();
    Settings settings = Settings.read(config);
    try (AgentLog output =
        new AgentLog(
            terminal.err(),
            AgentLog.Destination.ofDescriptor(2),
            settings.node(),
            settings.logLevel())) {
      try {
        CaretakerLoop loop = new CaretakerLoop(settings, output.logger());
        loop.prepare();
        terminal.out().println();
        loop.serve();
        return ExitCode.DONE;
      } catch (IOException e) {
        output.logger().warn(OperationException.of(e).text());
      } catch (OperationException e) {
        output.logger().warn(e.text());
      }
      return ExitCode.FAILED;
    }
  }

  /** Does all that is slow in a new process while the agent still works. */
  private void prepare() {
    cluster = store.connect();
    store.startExchanges();
    health.prepare(settings);
    Inheritance present = server.inheritance();
    if (present != null) {
      var _ = caretaker(present).step(new AgentInput.Tick(), Uptime.now(), 0);
      publish(present);
    }
  }

  private Caretaker caretaker(Inheritance inheritance) {
    return new Caretaker(settings.policy(), server.instance(), inheritance);
  }

  private void serve() throws InterruptedException {
    Inheritance inheritance = server.awaitAppointment() ? server.inheritance() : null;
    if (inheritance == null) {
      return;
    }
    publish(inheritance);
    try (health) {
      listen();
      Caretaker caretaker = caretaker(inheritance);
      for (AgentInput input = new AgentInput.Tick();
          server.isNeeded();
          input = next(caretaker.wakeAt())) {
        if (input instanceof AgentInput.Exchanged exchanged) {
          cluster = exchanged.cluster();
          readAt = Uptime.now();
        }
        List<Action> actions = caretaker.step(input, Uptime.now(), System.currentTimeMillis());
        if (caretaker.hasFenced()) {
          health.close();
        }
        actions.forEach(this::perform);
        publish(inheritance);
      }
    }
  }

  /** Opens the health port if possible. The lock must be renewed even without it. */
  private void listen() {
    try {
      health.configure(settings);
    } catch (Failure e) {
      log.warn(e.sentence());
    }
  }

  private AgentInput next(long wakeAt) throws InterruptedException {
    AgentInput input = inbox.poll(Math.min(CHECK_MS, wakeAt - Uptime.now()), TimeUnit.MILLISECONDS);
    return input == null ? new AgentInput.Tick() : input;
  }

  private void publish(Inheritance inheritance) {
    health.publish(
        RoleStatus.asReported(cluster, Uptime.now() - readAt, settings.policy(), inheritance),
        cluster,
        List.of());
  }

  private void perform(Action action) {
    switch (action) {
      case Action.Exchange exchange ->
          store.exchange(exchange, settings.policy().ttlMs(), inbox::add);
      case Action.Deadline(long at) -> server.deadline(at);
      case Action.ShortLease lease -> server.shortLease(lease);
      case Action.Fence _ -> server.fence();
      case Action.Log entry -> log.atLevel(entry.level()).log(entry.message());
      case Action.Poll _,
          Action.ProbeDisk _,
          Action.AskWitnesses _,
          Action.PausePoolers _,
          Action.ResumePoolers _,
          Action.AskSite _,
          Action.PublishSite _,
          Action.Run _,
          Action.Cancel _,
          Action.Promoted _,
          Action.Remember _,
          Action.RememberSync _,
          Action.Transition _,
          Action.Exit _ ->
          throw new IllegalStateException(
              "a caretaker only keeps the lock, and cannot do " + action);
    }
  }
}
