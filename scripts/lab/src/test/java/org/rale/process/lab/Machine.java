package org.rale.process.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.rale.process.lab.Unchecked.unchecked;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.pg.server.session.UnixSocketFactory;
import org.rale.process.Until;

/**
 * A machine with its own processes, network, /run, /dev/shm and {@link #HOME}. Other directories
 * are the host's, so a test must not change them. File names are absolute, as the machine sees
 * them.
 */
public sealed class Machine permits Server {
  public static final String HOME = "/var/lib/postgresql";
  public static final String RALED_CONF = HOME + "/store.conf";
  public static final String RALED_SOCKET = HOME + "/store/raled.sock";

  /** A directory of postgres that all machines share, as for a WAL archive. */
  public static final String SHARED = Site.ROOT + "/shared";

  final PgCluster cluster;
  final Site site;
  final String storage;
  private final int number;
  private final Link link;
  private final Disk storeDisk;
  private final Map<String, String> archives = new java.util.concurrent.ConcurrentHashMap<>();
  private Release release;
  private boolean optimizing;
  private String preloaded = "";
  private Duration earlierBoots = Duration.ZERO;
  private volatile @Nullable Namespace namespace;
  @Nullable Job raled;

  Machine(PgCluster cluster, int number, Release release) {
    this.cluster = cluster;
    this.number = number;
    this.release = release;
    site = cluster.site;
    storage = Site.ROOT + "/" + name() + "/home";
    link = new Link(site, name(), host());
    storeDisk = new Disk(site, storage, cluster.hasLoopDevices());
    site.hub.script("install -d -o postgres " + logs());
  }

  /** Returns m1, m2 and so on, which is also the name of its raled and its agent. */
  public final String name() {
    return "m" + number;
  }

  /**
   * Returns 10.0.0.1 and so on, as in the example configurations. A second site begins at
   * 10.0.0.11.
   */
  public String address() {
    return "10.0.0." + host();
  }

  /** Unlike its name, this differs between two sites. */
  private int host() {
    return cluster.isSecondSite() ? number + 10 : number;
  }

  public Link link() {
    return link;
  }

  /** Returns the disk with raled's files. */
  public Disk storeDisk() {
    return storeDisk;
  }

  /** Returns its disks, each before any that is mounted inside it. */
  List<Disk> disks() {
    return List.of(storeDisk);
  }

  public Release release() {
    return release;
  }

  /** Chooses the release of the programs that are started from now on. */
  public void install(Release other) {
    release = other;
    archives.clear();
  }

  /**
   * Gives raled the optimizing compiler from its next start on, as in an installation. Without it,
   * the check of a password takes several seconds of processor time.
   */
  public void useOptimizingCompiler() {
    optimizing = true;
  }

  public boolean isOn() {
    return namespace != null;
  }

  private Namespace namespace() {
    Namespace current = namespace;
    if (current == null) {
      throw new IllegalStateException(this + " has no power");
    }
    return current;
  }

  /** Starts the machine, but no daemon. */
  public void powerOn() {
    if (isOn()) {
      return;
    }
    site.note(this + " is powered on");
    Namespace booting = new Namespace(site.hub);
    namespace = booting;
    link.plug(booting, address());
    booting.script(
        """
        mount -t proc proc /proc
        mount -t sysfs sysfs /sys
        mount -t tmpfs lab /dev/shm
        mount --rbind %s /var/lib/postgresql
        mount -t tmpfs -o mode=755 lab /run/next
        mount --rbind -o X-mount.mkdir /run/lab /run/next/lab
        mount --rbind /run/next /run
        install -d -o postgres -g postgres /run/postgresql /run/rale-pg
        hostname %s
        echo %s >/run/boot-id
        mount --bind /run/boot-id /proc/sys/kernel/random/boot_id
        echo %032d >/run/machine-id
        [ ! -f /etc/machine-id ] || mount --bind /run/machine-id /etc/machine-id
        """
            .formatted(storage, name(), UUID.randomUUID(), host()));
  }

  /** Starts the machine and those of its daemons that are not running, without waiting for them. */
  public void boot() {
    powerOn();
    startRaled();
  }

  /**
   * The machine falls silent, and closes no connection. With {@link WithCluster#loopDevices}, its
   * disks lose what was not synced.
   */
  public Fault powerOff() {
    site.disrupt(this + " loses power");
    earlierBoots = processorTime();
    link.unplug();
    destroy();
    Disk.cutPower(disks());
    return this::boot;
  }

  Duration processorTime() {
    return isOn() ? earlierBoots.plus(namespace().processorTime()) : earlierBoots;
  }

  void destroy() {
    Namespace ending = namespace;
    namespace = null;
    if (ending != null) {
      ending.close();
    }
  }

  /** Stops all processes and holds the packets, as a hypervisor does. The clock goes on. */
  public Fault pause() {
    List<Fault> parts = new ArrayList<>(List.of(link.hold()));
    // The guard goes first, so that whatever it has frozen stays frozen afterwards.
    for (Predicate<Long> turn : List.<Predicate<Long>>of(pid -> !isPostgres(pid), pid -> true)) {
      Set<Long> seen = new HashSet<>();
      while (true) {
        Processes running =
            select(
                "processes", turn.and(pid -> !proc(pid, "stat").contains(") T ") && seen.add(pid)));
        if (!running.trySignal("STOP")) {
          break;
        }
        parts.add(1, () -> running.trySignal("CONT"));
      }
    }
    return site.fault(this + " is paused", Fault.all(parts)::heal);
  }

  /** Starts raled unless it runs. Nothing restarts a daemon that has ended. */
  public void startRaled() {
    if (raled == null || !raled.isRunning()) {
      raled = daemon("raled", storeDisk, cluster.storeCommand(this));
    }
  }

  public void stopRaled() {
    end(raled(), "TERM", raled);
  }

  /** Stops and starts raled, and waits until it serves requests. */
  public void restartRaled() {
    stopRaled();
    startRaled();
    Until.holds("raled serves requests on " + this, PgCluster.RECOVERY, this::servesRequests);
  }

  boolean servesRequests() {
    // A second site has no database before its set-up.
    return askRaled("KEYS pg/main/system").startsWith("{\"keys\"");
  }

  public Fault killRaled() {
    end(raled(), "KILL", raled);
    return this::startRaled;
  }

  static void end(Processes processes, String signal, @Nullable Job job) {
    processes.signal(signal);
    if (job == null) {
      processes.awaitExit();
    } else {
      job.await();
    }
  }

  public Processes raled() {
    return processes("org.rale.raled.Main");
  }

  /**
   * Sends a line to raled's control socket, and returns the reply. Throws after 3 s without one.
   */
  public String askRaled(String line) {
    return unchecked(() -> {
      try (Socket socket = new UnixSocketFactory(path(RALED_SOCKET).toString()).createSocket()) {
        return firstLine(socket, line + "\n");
      }
    });
  }

  static String firstLine(Socket socket, String request) throws IOException {
    socket.setSoTimeout(3000);
    socket.getOutputStream().write(request.getBytes(UTF_8));
    String reply =
        new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
    if (reply == null) {
      throw new IOException("the connection was closed without a reply");
    }
    return reply;
  }

  public Result ralectrl(String... arguments) {
    return run(concat(List.of(release.script("ralectrl"), "--config", RALED_CONF), arguments));
  }

  /** Finds the processes in whose command line the regular expression occurs. */
  public Processes processes(String regex) {
    Pattern pattern = Pattern.compile(regex);
    return select(regex, pid -> pattern.matcher(proc(pid, "cmdline").replace('\0', ' ')).find());
  }

  public Processes process(long pid) {
    return select("process", other -> other == pid);
  }

  Processes select(String title, Predicate<Long> filter) {
    List<Long> pids =
        Stream.of(path("/proc").toFile().list())
            .filter(name -> Character.isDigit(name.charAt(0)) && !name.equals("1"))
            .map(Long::valueOf)
            .filter(filter)
            .toList();
    return new Processes(site, namespace(), title + " on " + this, pids);
  }

  boolean isPostgres(long pid) {
    return proc(pid, "comm").equals("postgres\n");
  }

  private String proc(long pid, String file) {
    return Unchecked.textOf(path("/proc/" + pid + "/" + file));
  }

  /**
   * Starts a program as postgres, in its home. PostgreSQL's and RALE's programs are on the PATH.
   */
  public Job start(String... command) {
    return launch("postgres", List.of(), "", command);
  }

  public Result run(String... command) {
    return start(command).await();
  }

  public Result runAsRoot(String... command) {
    return startAsRoot(command).await();
  }

  public Job startAsRoot(String... command) {
    return launch("root", List.of(), "", command);
  }

  /** Makes the daemons load a shared library from their next start on. */
  public void preload(String library) {
    preloaded = ":" + library;
  }

  /** Runs a bash script as postgres, and returns its output. Throws if any command fails. */
  public String shell(String script) {
    return run("bash", "-ec", script).require();
  }

  public String shellAsRoot(String script) {
    return runAsRoot("bash", "-ec", script).require();
  }

  Job daemon(String log, Disk disk, String... command) {
    Job job =
        launch("postgres", disk.environment(), " >>" + logs() + "/" + log + ".log 2>&1", command);
    if (Boolean.getBoolean("rale.lab.cpuWeight")) {
      // About the CPUWeight=1000 of the package's units, where Linux schedules by session.
      Result raised = namespace().evaluate("echo -10 >/proc/" + job.pid() + "/autogroup");
      if (!raised.succeeded()) {
        site.note(log + " keeps the normal weight: " + raised.output());
      }
    }
    return job;
  }

  private Job launch(String user, List<String> variables, String redirection, String... command) {
    List<String> words =
        new ArrayList<>(
            List.of(
                "setpriv", "--reuid", user, "--regid", user, "--clear-groups", "env", "-C", HOME));
    // INIT and JOIN pass their options on to the raled whose classes a template records.
    boolean startsRaled = cluster.template == null || command[0].endsWith("raled");
    words.addAll(
        List.of(
            "HOME=" + HOME,
            "TMPDIR=/dev/shm",
            "LANG=C.UTF-8",
            "PGHOST=/run/postgresql",
            "LOGS_DIRECTORY=" + logs(),
            "JAVA_HOME=" + System.getProperty("java.home"),
            "PATH="
                + String.join(
                    ":",
                    cluster.spec().postgresql().toString(),
                    System.getProperty("rale.lab.path", Namespace.PATH),
                    release.script(""),
                    release.script("postgresql")),
            "RALE_JAVA_OPTS=-Xmx256m -Drale.skipWarmup=true "
                + javaOptions(startsRaled ? "raled" : "ralectrl")
                + (startsRaled && optimizing ? " -XX:TieredStopAtLevel=4" : ""),
            "RALE_PG_JAVA_OPTS=" + javaOptions("ralectrl")));
    variables.forEach(each -> words.add(each.startsWith("LD_PRELOAD=") ? each + preloaded : each));
    String line =
        Stream.of(concat(words, command)).map(Namespace::quote).collect(Collectors.joining(" "));
    return new Job(site, namespace(), this + ": " + String.join(" ", command), line + redirection);
  }

  private String javaOptions(String module) {
    Template template = cluster.template;
    return "-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=/dev/shm "
        + System.getProperty("rale.lab.javaOptions", "")
        + " "
        + (template == null
            ? "-XX:DumpLoadedClassList=" + SHARED + "/" + module + "." + this + ".%p.classes"
            : archives.computeIfAbsent(
                module,
                unused -> "-XX:SharedArchiveFile=" + template.archive(site, release, module)));
  }

  static String[] concat(List<String> first, String... rest) {
    return Stream.concat(first.stream(), Stream.of(rest)).toArray(String[]::new);
  }

  /** Calls an action whose new sockets belong to this machine. */
  public <T> T inNetwork(Callable<T> action) {
    return namespace().inNetwork(action);
  }

  /**
   * Returns the name under which this JVM can read a file. An absolute symbolic link would lead to
   * the host's files: use a command to follow one, and to change anything.
   */
  public Path path(String file) {
    return namespace().path(file);
  }

  public boolean exists(String file) {
    return Files.exists(path(file), java.nio.file.LinkOption.NOFOLLOW_LINKS);
  }

  public String read(String file) {
    return new String(unchecked(() -> Files.readAllBytes(path(file))), UTF_8);
  }

  /** Creates or overwrites a file, as postgres. */
  public void write(String file, String text) {
    run("sh", "-c", "printf %s \"$1\" >\"$0\"", file, text).require();
  }

  public void append(String file, String... lines) {
    run(concat(List.of("sh", "-c", "printf '%s\\n' \"$@\" >>\"$0\"", file), lines)).require();
  }

  /** Returns a directory whose files are kept if the test fails. */
  public final String logs() {
    return Site.LOGS + "/" + name();
  }

  /**
   * Returns NAME.log in {@link #logs}: "agent", "postgresql", "raled", or one of the test's own.
   */
  public Log log(String name) {
    return new Log(site.path(logs() + "/" + name + ".log"), 0);
  }

  @Override
  public String toString() {
    return name();
  }
}
