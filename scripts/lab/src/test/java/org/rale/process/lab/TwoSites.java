package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.Unchecked.unchecked;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.Severity;
import org.rale.process.Until;

/**
 * Two sites with the same names of machines, and a {@link Trunk} between them. The first begins as
 * a healthy cluster. The second has only its store until the test calls {@link #pair}, unless it
 * declares {@link WithCluster#paired}.
 *
 * <p>The judges of a {@link PgCluster} apply within each site. Besides, the sites must never both
 * be writable outside {@link #allowBothToWrite}. In the end each server must have every commit that
 * either site has acknowledged, except those that {@link #requireLostCommitsKept} has found.
 */
public final class TwoSites implements Fixture {
  private static final Pattern TOKEN = Pattern.compile("rale-pg setup --follow - <<<'([^']+)'");

  private final PgCluster first;
  private final PgCluster second;
  private final Trunk trunk;
  private final boolean paired;

  /** The sites that {@link #giveUp} has left. */
  private final List<PgCluster> sites = new CopyOnWriteArrayList<>();

  private final List<History.Period> forced = new CopyOnWriteArrayList<>();
  private int keptCommits;

  /** Outside a test, call {@link #start}, {@link #judge} and {@link #close} yourself. */
  public TwoSites(ClusterSpec spec, boolean paired) {
    this.paired = paired;
    first = new PgCluster(spec);
    second = new PgCluster(spec.withCurrentRelease(), first);
    trunk = new Trunk(first.site, second.site);
    sites.addAll(List.of(first, second));
  }

  @Override
  public void start() {
    Template single = Template.of(first.spec());
    Template both = paired ? Template.ofPairedSites(first.spec()) : null;
    // Only the classes that the first site's template has loaded include those of the agent.
    first.createMachines(single);
    second.createMachines(single);
    first.bootStore(both == null ? single : both.part("first"));
    second.bootStore(both == null ? Template.ofSecondSite(second.spec()) : both.part("second"));
    Until.holds(
        "the second store answers",
        Site.PATIENCE,
        () -> second.machines().stream().allMatch(Machine::servesRequests));
    second.servers().forEach(second.load()::attach);
    if (paired) {
      second.servers().forEach(second::configure);
      second.servers().forEach(Server::startAgent);
    }
    // A paired site that boots elects no primary until the other has answered (P-20).
    first.startServers(server -> {});
    if (paired) {
      awaitFollowing(second);
    }
  }

  public PgCluster first() {
    return first;
  }

  public PgCluster second() {
    return second;
  }

  public PgCluster other(PgCluster site) {
    return site == first ? second : first;
  }

  public Trunk trunk() {
    return trunk;
  }

  /** Adds a line to the first site's test.log, which has the events of both. */
  public void note(String event) {
    first.note(event);
  }

  /** Runs {@code site add} and {@code setup --follow}, and waits until the second site follows. */
  public void pair() {
    String token = tokenIn(first.standby().ralePg("site", "add"));
    second.servers().forEach(server -> setUp(server, token));
    awaitFollowing(second);
  }

  /** Returns the token that {@code site add} has printed. */
  public static String tokenIn(Result added) {
    Matcher line = TOKEN.matcher(added.require());
    assertThat(line.find()).as("a token in: " + added.output()).isTrue();
    return line.group(1);
  }

  /** Makes a new server follow. Its agent then runs as the laboratory's other agents do. */
  public void setUp(Server server, String token) {
    server.setupToFollow(token).require();
    server.stopAgent();
    server.configureAgent("state_directory = " + Server.STATE);
    server.cluster.configureAgent(server);
    server.startAgent();
  }

  /** Runs {@code site demote} there, and {@code site promote} at the other site. */
  public void switchTo(PgCluster target) {
    other(target).runningServer().ralePg("site", "demote", "--yes").require();
    target.runningServer().ralePg("site", "promote", "--yes").require();
  }

  /**
   * Waits until the other site is healthy, all servers of this one stream from its primary and have
   * a new commit, and neither site reports a critical problem. Returns that primary.
   */
  public Server awaitFollowing(PgCluster follower) {
    PgCluster writer = other(follower);
    writer.awaitHealthy();
    follower.servers().forEach(server -> awaitCommitOn(server, writer));
    Until.holds(
        "the agents of " + follower + " report that they stream",
        () -> {
          ClusterState state = follower.store().state();
          return state.holder().isEmpty()
              && state.members().stream().filter(AgentReport::streaming).count()
                  == follower.servers().size();
        });
    sites.forEach(TwoSites::awaitNoCriticalProblem);
    return writer.primary();
  }

  /** Waits until the server has a commit that the site acknowledges after this call. */
  public static void awaitCommitOn(Server server, PgCluster writer) {
    long id = Load.awaitCommitIn(writer.load().history, PgCluster.RECOVERY, any -> true).id();
    Until.holds(
        server + " of " + server.cluster + " has a new commit of " + writer,
        PgCluster.RECOVERY,
        () -> server.yields("select count(*) from public.load where id = " + id, "1"));
  }

  private static void awaitNoCriticalProblem(PgCluster site) {
    Until.holds(
        site + " has no critical problem",
        () -> {
          List<String> critical =
              site.store().diagnosis().problems().stream()
                  .filter(problem -> problem.severity() == Severity.CRITICAL)
                  .map(Problem::text)
                  .toList();
          if (!critical.isEmpty()) {
            throw new IllegalStateException(critical.toString());
          }
          return true;
        });
  }

  /** For a promotion that is forced while the other site runs. It lasts until it is healed. */
  public Fault allowBothToWrite() {
    History.Period open = new History.Period(System.nanoTime(), Long.MAX_VALUE);
    note("both sites may write");
    forced.add(open);
    return () -> {
      forced.set(forced.indexOf(open), new History.Period(open.from(), System.nanoTime()));
      note("only one site may write");
    };
  }

  /**
   * For a site that follows again after a forced promotion. Requires that its kept data have each
   * acknowledged commit that the other site's primary lacks. Then deletes those data, and no longer
   * expects those commits. Returns their number.
   */
  public int requireLostCommitsKept(PgCluster returned) {
    Set<Long> lost = new HashSet<>(returned.load().missingOn(other(returned).primary()));
    Set<Long> kept = new HashSet<>();
    returned.servers().forEach(server -> kept.addAll(takeKeptRows(server)));
    assertThat(lost.stream().filter(id -> !kept.contains(id)))
        .as("lost commits that " + returned + " has not kept")
        .isEmpty();
    History history = returned.load().history;
    history.forget(history.commits().stream().filter(each -> lost.contains(each.id())).toList());
    keptCommits += lost.size();
    note(returned + " has kept " + lost.size() + " commits that the other lacks");
    return lost.size();
  }

  private static List<Long> takeKeptRows(Server server) {
    return server
        .shell(
            """
            shopt -s nullglob
            for kept in %s.kept-*/; do
              rm -f $kept/standby.signal
              postgres --single -D $kept -c synchronous_standby_names= -c archive_mode=off postgres \\
                <<<"copy public.load to '/dev/shm/kept'" >>%s/kept.log 2>&1
              cat /dev/shm/kept
              rm -r /dev/shm/kept $kept
            done
            """
                .formatted(Server.DATA, server.logs()))
        .lines()
        .map(Long::valueOf)
        .toList();
  }

  /** All machines of the site lose power at one moment. */
  public Fault powerOff(PgCluster site) {
    Fault silence = site.machine(1).link().cutAll();
    site.machines().forEach(Machine::powerOff);
    silence.heal();
    return () -> site.machines().forEach(Machine::boot);
  }

  /** The site loses power for good. The other one must still have its commits. */
  public void giveUp(PgCluster site) {
    powerOff(site);
    sites.remove(site);
  }

  /** Heals all faults and shapes at both sites, and starts what is not running. */
  public void healAll() {
    sites.forEach(PgCluster::healAll);
  }

  @Override
  public String judge() {
    note("the verdict begins");
    assertThat(overlaps()).isEmpty();
    healAll();
    List<PgCluster> writers =
        sites.stream().filter(site -> !site.store().state().site().state().follows()).toList();
    assertThat(writers).as("the sites that write").hasSize(1);
    PgCluster writer = writers.get(0);
    if (sites.contains(other(writer))) {
      awaitFollowing(other(writer));
      other(writer).load().awaitEnoughPolls(Until.PATIENCE);
    }
    writer.awaitHealthy();
    writer.load().awaitEnoughSamples(Until.PATIENCE);
    Server primary = writer.awaitWrites();
    String summary =
        "%s; %s; %d commits only in kept data"
            .formatted(first.load().summary(), second.load().summary(), keptCommits);
    first.load().stop();
    second.load().stop();
    assertThat(overlaps()).isEmpty();
    assertThat(first.lostOn(primary)).isEmpty();
    assertThat(second.lostOn(primary)).isEmpty();
    sites.forEach(site -> site.awaitSameRows(primary));
    return summary;
  }

  /** Requires that the sites have not broken a guarantee so far, given that this one writes. */
  public void requireNoViolation(PgCluster writer) {
    assertThat(overlaps()).isEmpty();
    assertThat(first.lostOn(writer.primary())).isEmpty();
    assertThat(second.lostOn(writer.primary())).isEmpty();
  }

  private List<String> overlaps() {
    List<String> found = new ArrayList<>(first.load().history.overlaps());
    found.addAll(second.load().history.overlaps());
    found.addAll(first.load().history.overlapsWith(second.load().history, forced));
    return found;
  }

  /** In the middle of a test, a commit may rightly be at only one site. */
  @Override
  public String violations() {
    return overlaps().stream().map(line -> line + "\n").collect(Collectors.joining());
  }

  /** The second site's logs are in a subdirectory. */
  @Override
  public Path keepLogs(String name) {
    Path kept = first.keepLogs(name);
    unchecked(() -> Files.move(second.keepLogs(name), kept.resolve("second")));
    return kept;
  }

  @Override
  public void close() {
    // The second site writes to the first one's log.
    try (first) {
      second.close();
    }
  }
}
