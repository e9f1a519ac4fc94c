package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.process.Until;

/** Machines with raled, rale-pg and PostgreSQL, under a light load that is judged. */
public sealed class PgCluster implements Fixture permits PatroniCluster {
  /** The default lifetime of the primary's lock. */
  public static final Duration TTL = Duration.ofSeconds(10);

  /** The time in which writes must resume after a fault, with either kind of failover. */
  public static final Duration FAILOVER = TTL.plusSeconds(10);

  static final Duration RECOVERY = Duration.ofSeconds(120);

  final Site site;

  /** Null while this cluster is being made into a template. */
  @Nullable Template template;

  private final ClusterSpec spec;
  private final List<Machine> machines = new CopyOnWriteArrayList<>();
  private final Store store = new Store(machines);
  private final boolean secondSite;
  private final Load load;
  private final Map<Integer, Machine> clients = new ConcurrentHashMap<>();
  private @Nullable Baseline beginning;
  private boolean loopDevices;

  /** Outside a test, call {@link #start}, {@link #judge} and {@link #close} yourself. */
  public PgCluster(ClusterSpec spec) {
    this(spec, new Site(null), false);
  }

  /** Makes the second of two sites. */
  PgCluster(ClusterSpec spec, PgCluster first) {
    this(spec, new Site(first.site), true);
  }

  PgCluster(ClusterSpec spec, Site site, boolean secondSite) {
    this.spec = spec;
    this.site = site;
    this.secondSite = secondSite;
    load = new Load(this);
  }

  boolean isSecondSite() {
    return secondSite;
  }

  /** See {@link WithCluster#loopDevices}. Call it before the start. */
  void useLoopDevices() {
    try {
      Image.requireDevices(spec.releases().size() + spec.servers());
      loopDevices = true;
    } catch (IllegalStateException e) {
      if (Boolean.getBoolean("rale.lab.needLoopDevices")) {
        throw new IllegalStateException("this run needs loop devices and mkfs.ext4", e);
      }
      System.out.println(
          "skipped: the loss of unsynced writes in a power cut, which needs loop devices and"
              + " mkfs.ext4: "
              + e.getMessage().lines().reduce("", (earlier, last) -> last));
    }
  }

  boolean hasLoopDevices() {
    return loopDevices;
  }

  void createMachines(@Nullable Template source) {
    template = source;
    for (Release release : spec.releases()) {
      int number = machines.size() + 1;
      machines.add(
          number <= spec.servers()
              ? new Server(this, number, release)
              : new Machine(this, number, release));
    }
  }

  /** Boots a copy of the template, and waits until it is healthy and the judges see all of it. */
  @Override
  public void start() {
    start(server -> {});
  }

  /** The same, with a change to each server before its agent starts. */
  void start(Consumer<Server> preparation) {
    Template source = Template.of(spec);
    createMachines(source);
    bootStore(source);
    startServers(preparation);
  }

  void bootStore(Template disks) {
    disks.copyTo(site);
    machines.forEach(Machine::powerOn);
    machines.forEach(Machine::startRaled);
  }

  void startServers(Consumer<Server> preparation) {
    servers().forEach(this::configure);
    servers().forEach(preparation);
    Until.holds("the store answers", Site.PATIENCE, () -> !store.get("system").isEmpty());
    DatabaseFiles.prepare(this);
    new LateAddress(this).prepare();
    new UnequalServers(this).prepare();
    // What the laboratory has written is not under test.
    machines.forEach(machine -> machine.disks().forEach(Disk::writeBack));
    servers().forEach(Server::startAgent);
    servers().forEach(load::attach);
    load.awaitEnoughSamples(Site.PATIENCE);
    awaitReplication(Site.PATIENCE);
    beginning = baseline();
    note("the test begins, after " + cost());
  }

  void configure(Server server) {
    server.configure(spec.settings().toArray(String[]::new));
    configureAgent(server);
  }

  void configureAgent(Server server) {
    server.configureAgent(
        Machine.concat(
            List.of("synchronous_mode = " + spec.mode(), "failover = " + spec.failover()),
            spec.agentSettings().toArray(String[]::new)));
  }

  String[] storeCommand(Machine machine) {
    return new String[] {
      machine.release().script("raled"),
      "--config",
      Machine.RALED_CONF,
      "--pid-file",
      Machine.HOME + "/store/raled.pid"
    };
  }

  String[] agentCommand(Server server) {
    return server.ralePgCommand("run");
  }

  private String cost() {
    return machines.stream()
            .map(Machine::processorTime)
            .reduce(Duration.ZERO, Duration::plus)
            .toSeconds()
        + " s of processor time";
  }

  public ClusterSpec spec() {
    return spec;
  }

  public Store store() {
    return store;
  }

  public Load load() {
    return load;
  }

  /** Returns the machines that run raled: the servers, and then any witness. */
  public List<Machine> machines() {
    return List.copyOf(machines);
  }

  /** Counts from 1. */
  public Machine machine(int number) {
    return machines.get(number - 1);
  }

  public List<Server> servers() {
    return machines.stream().filter(Server.class::isInstance).map(Server.class::cast).toList();
  }

  public Server server(String name) {
    return servers().stream()
        .filter(server -> server.name().equals(name))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("there is no server \"" + name + "\""));
  }

  /** Returns a server on which to run a command, whether or not the site has a primary. */
  public Server runningServer() {
    return servers().stream().filter(Server::isOn).findFirst().orElseThrow();
  }

  public Machine witness() {
    return machines.get(spec.servers());
  }

  /** Returns a further machine without daemons, at 10.0.0.200, for clients and poolers. */
  public Machine client() {
    return client(200);
  }

  /** Returns another such machine, at 10.0.0.201. */
  public Machine secondClient() {
    return client(201);
  }

  /** Returns such a machine at 10.0.0.NUMBER, from 200 on. */
  public Machine client(int number) {
    return clients.computeIfAbsent(
        number,
        unused -> {
          Machine client = new Machine(this, number, Release.CURRENT);
          client.powerOn();
          return client;
        });
  }

  /** Returns a URL that finds the primary, for {@link Session#remote}. */
  public String jdbcUrl() {
    return servers().stream()
        .map(Server::address)
        .collect(
            Collectors.joining(
                ",",
                "jdbc:postgresql://",
                "/postgres?targetServerType=primary&sslmode=require&connectTimeout=2&socketTimeout=5&hostRecheckSeconds=0"));
  }

  /**
   * Returns the holder of the lock, and throws if there is none. After a fault, await one instead.
   */
  public Server primary() {
    return server(store.state().holder());
  }

  /** Returns the other servers, the synchronous ones first. */
  public List<Server> standbys() {
    ClusterState state = store.state();
    return servers().stream()
        .filter(server -> !server.name().equals(state.holder()))
        .sorted(Comparator.comparing(server -> !state.quorum().contains(server.name())))
        .toList();
  }

  public Server standby() {
    return standbys().get(0);
  }

  /** Returns the standbys that the key sync names, and that can therefore take over. */
  public List<Server> synchronousStandbys() {
    return store.state().quorum().standbys().stream().map(this::server).toList();
  }

  /** Waits until no standby is synchronous and, except in mode strict, commits succeed. */
  public void awaitAlone() {
    Until.holds(
        "the primary is alone",
        () ->
            synchronousStandbys().isEmpty() && standbys().stream().noneMatch(primary()::waitsFor));
    if (!spec.mode().equals("strict")) {
      awaitWrites();
    }
  }

  /** Waits until another server is writable. In mode strict its commits may still wait. */
  public Server awaitNewPrimary(Server former) {
    List<Server> found = new ArrayList<>();
    Until.holds(
        "another server has replaced " + former,
        () ->
            found.addAll(
                servers().stream()
                    .filter(server -> server != former && server.isPrimary())
                    .toList()));
    return found.get(0);
  }

  /**
   * Waits up to {@link #FAILOVER} for a commit that begins after this call, and returns its server.
   */
  public Server awaitWrites() {
    return awaitWritesAfter(Duration.ZERO);
  }

  /** Lets the load run that long, and then waits for a commit. */
  public Server awaitWritesAfter(Duration duration) {
    long from = System.nanoTime() + duration.toNanos();
    return server(
        Load.awaitCommitIn(load.history, FAILOVER.plus(duration), commit -> commit.sent() > from)
            .instance()
            .server());
  }

  /**
   * Waits until all standbys stream, failover is possible and commits succeed. Returns the primary.
   */
  public Server awaitHealthy() {
    awaitReplication(RECOVERY);
    return awaitWrites();
  }

  /** Like {@link #awaitHealthy}, but it needs no commit, and a standby need not admit sessions. */
  public Server awaitProtection() {
    awaitReplication(RECOVERY, /* mayBeWarm= */ true);
    return primary();
  }

  void awaitReplication(Duration limit) {
    awaitReplication(limit, /* mayBeWarm= */ false);
  }

  private void awaitReplication(Duration limit, boolean mayBeWarm) {
    Until.holds(
        "the cluster is healthy",
        limit,
        () -> {
          ClusterState state = store.state();
          Server primary = server(state.holder());
          require(state.hasPrimary(), primary + " is not yet primary");
          List<String> warm =
              state.members().stream()
                  .filter(member -> mayBeWarm && member.streaming() && !member.isHotStandby())
                  .map(AgentReport::name)
                  .toList();
          if (spec.isSynchronous()) {
            long eligible = state.members().stream().filter(AgentReport::mayLead).count() - 1;
            long grantors = spec.isFast() ? eligible - warm.size() : 0;
            require(
                state.syncPrimary().equals(primary.name())
                    && state.quorum().standbys().size()
                        >= (grantors > 0 ? grantors : Math.min(1, eligible))
                    && (grantors > 0 ? state.term() != 0 : warm.isEmpty() || state.term() == 0),
                "the key sync is " + state.get(Key.SYNC));
          }
          for (Server server : servers()) {
            AgentReport member = state.member(server.name());
            require(
                member != null && (server == primary || member.streaming()),
                server + " does not report that it streams");
          }
          // The store may still describe the time before a fault.
          return primary.isPrimary()
              && servers().stream()
                  .allMatch(server ->
                      server == primary
                          || ((warm.contains(server.name()) || server.isStreaming())
                              && primary.yields(
                                  "select bool_or(state = 'streaming') from pg_stat_replication"
                                      + " where application_name = '"
                                      + server
                                      + "'",
                                  "t")));
        });
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new IllegalStateException(otherwise);
    }
  }

  /** Whether a standby could take over now, according to that machine's node of the store. */
  public boolean isProtected(Machine observer) {
    ClusterState state = store.prefer(observer).state();
    // The reports of a lost server outlast it.
    return state.hasPrimary()
        && state.syncPrimary().equals(state.holder())
        && !Successors.ready(state).isEmpty()
        && state.quorum().standbys().stream().allMatch(name -> server(name).isOn());
  }

  public void switchOver() {
    standby().ralePg("switchover", "--yes").require();
  }

  public void moveStoreLeader(Machine target) {
    String id = target.askRaled("STATUS").replaceFirst(".*?node_id=(\\d+).*", "$1");
    Until.holds(
        target + " leads the store", () -> target.askRaled("TRANSFER " + id).startsWith("OK"));
  }

  public Baseline baseline() {
    return new Baseline(this);
  }

  /** Declares a fault that the harness can't recognize, such as one caused by SQL or by a file. */
  public void expectDisruption(String cause) {
    site.disrupt("disruption: " + cause);
  }

  /** Adds a line to test.log. */
  public void note(String event) {
    site.note(event);
  }

  /** Heals all faults and shapes, starts what is not running, and returns the healthy primary. */
  public Server recover() {
    healAll();
    return awaitHealthy();
  }

  /** The part of {@link #recover} that does not wait for PostgreSQL. */
  public void healAll() {
    site.healAll();
    machines.forEach(Machine::boot);
    awaitStore();
  }

  /** Unlike {@link #healAll}, leaves a cut between the sites, which is a fault of the first. */
  public void awaitStore() {
    Until.holds(
        "every raled serves requests",
        RECOVERY,
        () -> machines.stream().allMatch(Machine::servesRequests));
  }

  @Override
  public String judge() {
    note("the verdict begins");
    Baseline since = Objects.requireNonNull(beginning, "the cluster was not started");
    assertThat(load.history.overlaps()).isEmpty();
    if (site.isDisrupted()) {
      recover();
    }
    load.awaitEnoughSamples(Until.PATIENCE);
    if (!site.isDisrupted()) {
      since.assertUndisturbed();
      site.healAll();
    }
    Server primary = awaitWrites();
    String summary = load.summary() + ", longest gap " + since.longestGap().toMillis() + " ms";
    load.stop();
    assertThat(load.history.overlaps()).isEmpty();
    assertThat(lostOn(primary)).isEmpty();
    awaitSameRows(primary);
    return summary + ", " + cost();
  }

  void awaitSameRows(Server primary) {
    String rows = "select md5(string_agg(id::text, ',' order by id)) from public.load";
    for (Server server : servers()) {
      Until.holds(
          server + " has the same rows as " + primary,
          () -> server.sql(rows).equals(primary.sql(rows)));
    }
  }

  Optional<String> lostOn(Server primary) {
    List<Long> lost = load.missingOn(primary, !spec.isSynchronous());
    return lost.stream()
        .findFirst()
        .map(first ->
            "lost commits: %s lacks %d acknowledged rows, such as %d"
                .formatted(primary, lost.size(), first));
  }

  @Override
  public String violations() {
    List<String> found = new ArrayList<>(load.history.overlaps());
    for (Server server : servers()) {
      try {
        if (server.isPrimary()) {
          lostOn(server).ifPresent(found::add);
        }
      } catch (IllegalStateException e) {
        note("could not judge " + server + ": " + e.getMessage());
      }
    }
    return found.stream().map(line -> line + "\n").collect(Collectors.joining());
  }

  @Override
  public Path keepLogs(String name) {
    return site.keepLogs(name);
  }

  @Override
  public String toString() {
    return secondSite ? "the second site" : "the first site";
  }

  @Override
  public void close() {
    try (site) {
      load.stop();
      machines.forEach(Machine::destroy);
      clients.values().forEach(Machine::destroy);
    }
  }
}
