package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.pg.archive.Archive;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.jobs.JobRun;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Inheritance;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.configuration.SharedFiles;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.fencing.CaretakerProcess;
import org.rale.pg.server.fencing.DirectoryLocks;
import org.rale.pg.server.fencing.Guard;
import org.rale.pg.server.fencing.InstanceFile;
import org.rale.pg.server.fencing.RoleHooks;
import org.rale.pg.server.poolers.PgBouncers;
import org.rale.pg.server.reload.SettingsReload;
import org.rale.pg.site.SiteDirectory;
import org.rale.pg.site.SiteSharing;
import org.rale.pg.site.SiteWork;
import org.rale.request.ErrorCode;
import org.slf4j.Logger;

/**
 * The local PostgreSQL server. One thread calls its methods. Only those that open and close it
 * block; results arrive as {@link AgentInput}s from other threads.
 */
public final class LocalServer implements AutoCloseable {
  private static final long CLOSE_MS = 5000;

  private final Host host;
  private final Consumer<AgentInput> inputs;
  private final DirectoryLocks locks;
  private final String instance;
  private final String formerInstance;
  private final DiskProbe probe;
  private final RoleHooks hooks;
  private final Guard guard;
  private final Path launcher;
  private final Archive archive;
  private final SiteWork sites;
  private final Replacement replacement;
  private final ConfigurationKeeper configuration;
  private final ServerPoller poller;
  private final PgBouncers pgbouncers;
  private final SharedFiles sharedFiles;
  private final Executor polls = worker("poll");
  private final Executor fences = worker("fence");
  private final Executor probes = worker("probe");
  private final Executor jobs = worker("job");
  private final Executor poolers = worker("poolers");
  private final Executor background = pool("background");
  private final Thread priority;
  private volatile @Nullable JobRun job;
  private volatile boolean replacingData;
  private volatile ClusterState cluster = ClusterState.EMPTY;
  private long lease = -1;
  private @Nullable Inheritance inheritance;
  private boolean syncObeyed;

  private LocalServer(Host host, DirectoryLocks locks, Path scripts, Consumer<AgentInput> inputs)
      throws IOException, OperationException {
    this.host = host;
    this.inputs = inputs;
    this.locks = locks;
    this.instance = locks.acquire();
    host.remote().setMark(new SiteDirectory(host.settings().dataDirectory()).readMark());
    this.hooks = new RoleHooks(host);
    hooks.publish();
    this.guard = new Guard(host, scripts.resolve("guard"), hooks, background, this::serverChanged);
    this.inheritance = guard.adopt(locks.wasSyncObeyed());
    this.syncObeyed = inheritance != null && inheritance.syncObeyed();
    if (CaretakerProcess.find(host.settings()) == 0) {
      locks.appoint(DirectoryLocks.SELF, syncObeyed);
    }
    this.launcher = scripts.resolve("rale-pg");
    this.archive = new Archive(host, scripts.resolve("restore"));
    this.replacement = new Replacement(host);
    replacement.recover();
    this.configuration = new ConfigurationKeeper(host);
    this.pgbouncers = new PgBouncers(host, background, () -> cluster);
    this.sharedFiles = new SharedFiles(host, configuration, () -> replacingData);
    this.sites = new SiteWork(host, background, inputs, () -> cluster);
    SessionPriority sessions = new SessionPriority(host, guard);
    this.poller =
        new ServerPoller(
            host, guard, archive, sites, replacement, configuration, sessions, background, inputs);
    this.priority = threads("priority").newThread(sessions);
    priority.start();
    this.probe = new DiskProbe(host.data().path());
    String recorded = inheritance == null ? instanceFile().read() : "";
    boolean ended =
        !recorded.isEmpty()
            && !recorded.equals(instance)
            && Processes.killPostgres(host.data().path());
    this.formerInstance = ended ? recorded : "";
    background.execute(() -> instanceFile().write(instance));
  }

  private InstanceFile instanceFile() {
    return new InstanceFile(host, InstanceFile.machine(host.settings().address().host()));
  }

  /**
   * Checks the installation and locks its directories. It adopts the guard of a previous agent if
   * the settings allow it; otherwise it kills what is left and runs on_demote.
   *
   * @param scripts the directory with the scripts guard and restore
   * @param cluster reads the cluster, or returns null. It is called only if a PostgreSQL that
   *     rale-pg did not start accepts writes in the data directory
   * @throws Failure with exit code 1 if the agent can't run here
   */
  public static LocalServer open(
      Settings settings,
      Path scripts,
      Logger log,
      Consumer<AgentInput> inputs,
      Supplier<@Nullable ClusterState> cluster)
      throws Failure {
    DirectoryLocks locks = null;
    OperationException problem;
    try {
      if (Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0)) {
        throw new OperationException(
            "PostgreSQL does not run as root",
            "start rale-pg as the owner of the data (User=postgres in a unit, runuser -u postgres"
                + " -- by hand)");
      }
      Host host = new Host(settings, log);
      // A server that pg_upgrade has left behind is killed once the locks are held.
      boolean converting = !new Staging(host).undecided().isEmpty();
      // The previous agent has checked, and a running primary's deadline leaves little time.
      if (!converting && !Guard.isGuard(settings, Disk.readNumber(host.state("guard")))) {
        try {
          new OtherStarters(host).requireNone(cluster);
        } finally {
          // This takes precedence, because it can be answered before a running server is stopped.
          ModeQuestion.requireAnswer(host);
        }
      }
      Path parent = Disk.parent(settings.dataDirectory());
      if (!Disk.provide(parent)) {
        throw new OperationException(
            "%s, the parent of data_directory, is missing or not writable by %s"
                .formatted(parent, Host.user()),
            "install -d -o %s -m 700 %s".formatted(Host.user(), parent));
      }
      Disk.createPrivate(settings.stateDirectory());
      if (settings.policy().fast() && !isInMemory(settings.stateDirectory())) {
        log.warn(
            "state_directory is on a disk, whose stalls can cause a needless failover: put it in"
                + " /run");
      }
      MovedDirectory.adoptMarks(host);
      locks = new DirectoryLocks(host);
      return new LocalServer(host, locks, scripts.toAbsolutePath(), inputs);
    } catch (IOException e) {
      problem = OperationException.of(e);
    } catch (OperationException e) {
      problem = e;
    }
    if (locks != null) {
      locks.release();
    }
    throw Failure.of(ExitCode.FAILED, ErrorCode.INTERNAL, problem.text(), List.of(), null);
  }

  private static boolean isInMemory(Path directory) {
    try {
      return Files.getFileStore(directory).type().equals("tmpfs");
    } catch (IOException e) {
      return true; // A container may hide its mounts, and this is only advice.
    }
  }

  /** See {@link AgentReport#instance}. */
  public String instance() {
    return instance;
  }

  /** Returns the instance from before a reboot, if it is certainly dead; otherwise empty. */
  public String formerInstance() {
    return formerInstance;
  }

  /** Returns what was taken over from the previous agent; null if no PostgreSQL was running. */
  public @Nullable Inheritance inheritance() {
    return inheritance;
  }

  /** Ends any caretaker, and updates {@link #inheritance}. It must precede every action. */
  public void relieveCaretaker() {
    CaretakerProcess.stop(host.settings());
    locks.appoint(DirectoryLocks.SELF, syncObeyed);
    Inheritance renewed = guard.inherit(syncObeyed);
    if (renewed != null) {
      inheritance = renewed;
    }
  }

  /** Starts a caretaker. The result completes with whether it is ready for {@link #handOver}. */
  public CompletableFuture<Boolean> startCaretaker() {
    return CaretakerProcess.start(host, launcher, background);
  }

  /** Records the lease for the next agent. */
  public void rememberLease(long current) {
    if (current != lease) {
      lease = current;
      try {
        Disk.overwrite(host.state("lease"), current + "\n");
      } catch (IOException e) {
        host.log()
            .warn("a restart of rale-pg would lose the lease: " + OperationException.of(e).text());
      }
    }
  }

  /** See {@link Action.RememberSync}. */
  public void rememberSync(boolean obeyed) {
    syncObeyed = obeyed;
    locks.rememberSync(obeyed);
  }

  /** Takes the latest state of the cluster. */
  public void observe(ClusterState state) {
    boolean asked = state.get(Key.SURVEY).revision() > cluster.get(Key.SURVEY).revision();
    cluster = state;
    if (asked) {
      // A command is waiting for the next report.
      serverChanged();
    }
    archive.observe(state);
    guard.grantors().observe(state);
  }

  /** Takes reloaded settings, whose {@link Settings#fixed} is unchanged. Any thread may call it. */
  public synchronized void configure(Settings settings) {
    host.configure(settings);
    try {
      hooks.publish();
    } catch (IOException e) {
      host.log().warn("the guard keeps the previous on_demote: " + OperationException.of(e).text());
    }
  }

  /**
   * See {@link Action.Poll}.
   *
   * @param reader is called in the background for {@link Command.Reload}, one call at a time. The
   *     settings that it returns take effect at once
   */
  public void poll(List<Command> commands, SettingsReload.Reader reader) {
    long fencesSeen = guard.fences();
    ClusterState state = cluster;
    SettingsReload.Reader applying =
        objection -> {
          SettingsReload reloaded = reader.read(objection);
          configure(reloaded.settings());
          return reloaded;
        };
    polls.execute(() -> poller.poll(commands, applying, fencesSeen, state));
  }

  /** See {@link Action.Deadline}. The guard can read it when this method returns. */
  public void deadline(long at) {
    guard.setDeadline(at);
  }

  /** See {@link Action.ShortLease}. The guard can read it when this method returns. */
  public void shortLease(Action.ShortLease shortLease) {
    if (!guard.setShortLease(shortLease)) {
      fence();
    }
  }

  /** Returns whether the guard keeps PostgreSQL frozen. Any thread may call it. */
  public boolean frozen() {
    return guard.isFrozen();
  }

  /** See {@link Action.Fence}. */
  public void fence() {
    long number = guard.requestFence();
    fences.execute(() -> {
      guard.fence(number);
      serverChanged();
    });
  }

  /** See {@link Action.ProbeDisk}. */
  public void probeDisk() {
    probes.execute(() -> inputs.accept(probe.run(replacingData)));
  }

  /** Returns what the last {@link #probeDisk} has found that is no fault of the disk. */
  public List<Problem> diskWarnings() {
    return probe.warnings();
  }

  /** See {@link Action.PausePoolers}. */
  public void pausePoolers(long notAfter) {
    poolers.execute(() -> inputs.accept(pgbouncers.pause(notAfter)));
  }

  /** See {@link Action.ResumePoolers}. */
  public void resumePoolers() {
    poolers.execute(() -> inputs.accept(pgbouncers.resume()));
  }

  /** Returns what carries out the actions that concern the other site. */
  public SiteWork sites() {
    return sites;
  }

  /** Returns the files that hold the shared configuration. Their methods block. */
  public SharedFiles sharedFiles() {
    return sharedFiles;
  }

  /** Returns the exchange of the configuration with the other site. Its methods block. */
  public SiteSharing newSiteSharing() {
    return new SiteSharing(host, sites::read, sharedFiles);
  }

  public Host host() {
    return host;
  }

  /** See {@link Action.Run}. */
  public void run(Job wanted) {
    JobRun run =
        new JobRun(
            host,
            replacement,
            configuration,
            progress -> inputs.accept(new AgentInput.JobAdvanced(progress)));
    job = run;
    boolean changesData = wanted.changesData();
    replacingData = changesData;
    ClusterState state = cluster;
    long fencesSeen = guard.fences();
    // A job begins and ends on the poll thread, so that no poll sees half of its changes.
    polls.execute(() -> {
      guard.fence(fencesSeen);
      Data data = poller.data();
      if (changesData) {
        poller.freeze();
      }
      jobs.execute(() -> {
        Job.Result result = run.run(wanted, data, state);
        if (wanted instanceof Job.Clone clone && result instanceof Job.Result.Done) {
          run.awaitSlot(clone, () -> cluster);
        }
        polls.execute(() -> finishJob(result, changesData));
      });
    });
  }

  /** See {@link JobRun#isRewriting}. */
  public boolean isRewriting() {
    JobRun run = job;
    return run != null && run.isRewriting();
  }

  /** See {@link Action.Cancel}. */
  public void cancel() {
    JobRun run = job;
    if (run != null) {
      background.execute(run::cancel);
    }
  }

  /** See {@link Action.Promoted}. */
  public void promoted(long token) {
    hooks.promoted(token);
  }

  /** Cancels the job, and waits for it, for a fence and for the hooks. A guard keeps running. */
  @Override
  public void close() {
    finishWork();
    hooks.await();
    locks.release();
  }

  /**
   * Closes for a restart of the agent. Hooks are left to finish by themselves.
   *
   * @param toCaretaker whether a caretaker is to renew the lock until the next agent runs
   */
  public void handOver(boolean toCaretaker) {
    long caretaker = CaretakerProcess.find(host.settings());
    if (toCaretaker && caretaker != 0) {
      locks.appoint(caretaker, syncObeyed);
    }
    finishWork();
    locks.release();
  }

  private void finishWork() {
    priority.interrupt();
    cancel();
    CompletableFuture<?> idle =
        CompletableFuture.allOf(
            CompletableFuture.runAsync(poller::disconnect, polls),
            CompletableFuture.runAsync(() -> {}, fences));
    Processes.await(CLOSE_MS, 5, () -> job == null && idle.isDone());
  }

  private void finishJob(Job.Result result, boolean changedData) {
    if (changedData) {
      poller.thaw();
    }
    replacingData = false;
    job = null;
    inputs.accept(new AgentInput.JobEnded(result));
  }

  private void serverChanged() {
    inputs.accept(new AgentInput.ServerChanged());
  }

  /**
   * Starts the thread now, since sessions may have used up the limit of tasks when it is needed.
   */
  private static Executor worker(String name) {
    Executor worker = Executors.newSingleThreadExecutor(threads(name));
    worker.execute(() -> {});
    return worker;
  }

  /** Runs tasks concurrently, or one after another while no thread can be created. */
  private static Executor pool(String name) {
    Executor pool = Executors.newCachedThreadPool(threads(name));
    Executor reserve = worker(name);
    return task -> {
      try {
        pool.execute(task);
      } catch (OutOfMemoryError e) {
        reserve.execute(task);
      }
    };
  }

  /**
   * Makes threads whose unexpected exceptions go to the default handler, which must end the
   * process.
   */
  private static ThreadFactory threads(String name) {
    return Thread.ofPlatform().name("server-" + name).daemon().factory();
  }
}
