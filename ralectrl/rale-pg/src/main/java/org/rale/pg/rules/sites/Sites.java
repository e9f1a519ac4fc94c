package org.rale.pg.rules.sites;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.List;
import java.util.Optional;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteHints;
import org.rale.agentkeys.SiteSplit;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.model.Wal;

/**
 * What an agent does in every role while its cluster is one of two sites (P-17, P-20). It keeps the
 * two keys, the server's {@link SiteMark} and the other site's answers in agreement, and says
 * whether the site may elect a primary. The model {@code src/test/promela/sites.pml} must agree
 * with this class. In a cluster that has never been paired, it does nothing.
 */
public final class Sites {

  /** An election that follows a primary within this time is an ordinary failover. */
  private static final long FAILOVER_MS = 60_000;

  /** A primary's position counts for this long, which outlasts a switch and a fast failover. */
  private static final long LAG_KNOWN_MS = 10_000;

  /** Any failover at the other site has ended within this time. */
  private static final long PRIMARY_LOST_MS = 60_000;

  /** Bounds the writes to the store if the answers keep changing. */
  private static final long RECORD_AGAIN_MS = 200;

  /** Why a site that was replaced stops its primary, and releases the lock. */
  public static final String REPLACED = "the other site has replaced this one";

  public final RemoteServers remote;
  public final Drill drill;

  private final Outbox out;
  private final PrimaryLock lock;
  private final ServerHealth health;
  private final SiteFiles files;
  private final ColdBoot coldBoot;
  private final SiteLag lag = new SiteLag();

  /** The newest of all that this agent has read in the store, on its disk and in answers. */
  private SiteMark known;

  /** The WAL of the other site's servers as they have last shown it, however long ago. */
  private List<Wal> remoteWal = List.of();

  private Position remotePrimary = Position.ZERO;
  private long remotePrimaryAt = LONG_AGO;
  private long primaryAt = LONG_AGO;
  private long recordedAt = LONG_AGO;

  /** Since when this site has followed without a primary; {@link Long#MAX_VALUE} if it has one. */
  private long orphanedAt = Long.MAX_VALUE;

  /** Since when an election has waited for the other site; {@link Long#MAX_VALUE} if none does. */
  private long askingSince = Long.MAX_VALUE;

  public Sites(
      Outbox out, PrimaryLock lock, ServerHealth health, SiteMark mark, Confinement inherited) {
    this.out = out;
    this.lock = lock;
    this.health = health;
    remote = new RemoteServers(out);
    drill = new Drill(this::site, inherited);
    files = new SiteFiles(out, health, drill, mark);
    coldBoot = new ColdBoot(out);
    known = mark;
  }

  /** Runs in every step, because neither the store nor a poll may hold up a question. */
  public void ask(Observation seen) {
    SiteMark before = known;
    if (seen.fresh()) {
      SiteMark stored = SiteMark.of(seen.cluster());
      known = mayOverrule(seen.cluster()) ? stored.merge(known) : stored;
      coldBoot.noteRead(seen.cluster());
    }
    if (!known.site().state().equals(before.site().state())) {
      lag.forget();
      remoteWal = List.of();
      remotePrimary = Position.ZERO;
    }
    if (known.site().isPaired()) {
      boolean waits = known.site().state().follows() && !isStreamingFromPrimary(seen);
      remote.ask(seen, known, waits);
      orphanedAt = waits && lacksPrimary(seen) ? Math.min(orphanedAt, seen.now()) : Long.MAX_VALUE;
      known = new SiteMark(known.site(), remote.learn(seen, known.other(), isEditor(seen)));
      known = Takeover.learn(seen, known, remote);
      if (!lock.held() && staysOut(seen) && isNews(known, before)) {
        // A request for the lock may still be waiting behind a slow read of the store.
        out.takeWrite();
      }
    } else {
      // Questions may still be open when the pairing ends.
      remote.ask(seen, known, false);
    }
  }

  private static boolean isNews(SiteMark mark, SiteMark before) {
    return !mark.other().state().equals(before.other().state())
        || mark.isReplaced() != before.isReplaced();
  }

  /** A mark that is left from another pairing, or from its other side, must demote no site. */
  private boolean mayOverrule(ClusterState cluster) {
    Pairing own = known.site().pairing();
    Pairing stored = cluster.site().pairing();
    return (own.id().equals(stored.id()) && own.first() == stored.first())
        || cluster.isRestored()
        || cluster.knowsNoDatabase();
  }

  /** Returns whether the site follows, and this server streams from the other site's primary. */
  public boolean isFollowingPrimary(Observation seen) {
    return known.site().state().follows() && isStreamingFromPrimary(seen);
  }

  private boolean isStreamingFromPrimary(Observation seen) {
    return seen.server() instanceof Server.Standby standby
        && standby.streaming()
        && primary(seen)
            .filter(each -> each.address().equals(standby.vitals().source()))
            .isPresent();
  }

  /** A stream outlasts a shortage of connections, and a change of the password. */
  private boolean lacksPrimary(Observation seen) {
    return primary(seen).isEmpty()
        && !(seen.server() instanceof Server.Standby standby
            && standby.streaming()
            && remote.replies(seen).errors().stream()
                .anyMatch(each -> each.address().equals(standby.vitals().source())));
  }

  private static boolean isEditor(Observation seen) {
    ClusterState cluster = seen.cluster();
    String first = cluster.members().stream().map(AgentReport::name).findFirst().orElse("");
    return seen.node().equals(cluster.holder().isEmpty() ? first : cluster.holder());
  }

  public void replied(SiteReply reply) {
    long askedAt = remote.replied(reply);
    if (reply instanceof SiteReply.Answer answer
        && answer.isPrimary()
        && known.site().state().follows()) {
      remotePrimary = answer.wal().end();
      remotePrimaryAt = askedAt;
      lag.written(askedAt, remotePrimary);
    }
  }

  public void published(AgentInput.SitePublished result) {
    files.published(result);
  }

  /** Takes a new report of the local server. */
  public void observe(Observation seen) {
    // A store that has restarted shows its last primary for another ttl, so that proves nothing.
    boolean streamsLocally =
        seen.server() instanceof Server.Standby standby
            && standby.streaming()
            && seen.fresh()
            && seen.cluster().hasPrimary()
            && !known.site().hasNoLeader();
    if (streamsLocally || isServing(seen)) {
      primaryAt = seen.reportedAt();
      coldBoot.notePrimary();
      askingSince = Long.MAX_VALUE;
    }
    if (known.site().isPaired() && isServing(seen)) {
      lag.written(seen.reportedAt(), seen.position());
    } else if (known.site().state().writes()) {
      lag.forget();
    }
  }

  private boolean isServing(Observation seen) {
    return health.isServing(seen) && seen.writable();
  }

  /**
   * Writes what the store lacks: a higher number or new servers of the other site, or a state that
   * only this server's mark has kept through a restore of the store.
   */
  public void record(Observation seen) {
    SiteMark stored = SiteMark.of(seen.cluster());
    boolean urgent = !known.site().equals(stored.site()) || isNews(known, stored);
    if (!known.equals(stored) && (urgent || seen.since(recordedAt) >= RECORD_AGAIN_MS)) {
      recordedAt = seen.now();
      ClusterState cluster = seen.cluster();
      Update update = known.replacing(cluster);
      if (cluster.isRestored() && !known.site().equals(stored.site())) {
        // What the servers report after a restore depends on the site's role, so they start over.
        update = update.put(Key.RESTORED, cluster.get(Key.RESTORED).value());
      }
      out.write(seen, update);
    } else if (known.site().isPaired() && lock.held() && isServing(seen)) {
      recordSplit(seen);
    }
    if (!out.hasActed()) {
      coldBoot.record(seen);
    }
  }

  /** Keeps the time from which a demotion would give up commits, for the next primary too. */
  private void recordSplit(Observation seen) {
    ClusterState cluster = seen.cluster();
    SiteSplit split = SiteSplit.of(cluster);
    Update update = Update.NONE.ifUnchanged(cluster, Key.SITE, Key.OTHER_SITE, Key.SITE_SPLIT);
    if (!cluster.otherSite().state().writes()) {
      if (cluster.has(Key.SITE_SPLIT)) {
        out.write(seen, update.delete(Key.SITE_SPLIT));
      }
    } else if (split.sinceMs() == 0 && cluster.site().state().writes()) {
      long since = Math.max(1, seen.epochMs() - lag.unreachedMs(seen.now()));
      String value = new SiteSplit(split.bothWrite(), since).encode(cluster.site().state());
      out.write(seen, update.put(Key.SITE_SPLIT, value));
    }
  }

  /** Returns whether the store must catch up with the server's mark before anything else. */
  public boolean isStoreBehind(Observation seen) {
    ClusterState cluster = seen.cluster();
    return known.site().isNewerThan(cluster.site())
        || hasUnrecordedTakeover(seen)
        || (cluster.isRestored()
            && known.other().state().number() > cluster.otherSite().state().number());
  }

  /** Returns whether the other agents may not know yet that the site was replaced. */
  public boolean hasUnrecordedTakeover(Observation seen) {
    return known.isReplaced() && !SiteMark.of(seen.cluster()).isReplaced();
  }

  /** Returns whether the other site has replaced this one, so that no primary may start (P-20). */
  public boolean isReplaced() {
    return known.isReplaced();
  }

  /** Returns whether a primary that runs here must stop for the other site's (P-20). */
  public boolean stopsPrimary(Observation seen) {
    return Takeover.stopsPrimary(seen, known, remote);
  }

  /** Brings the mark and the report for the other site up to date. */
  public void publish(Observation seen, AgentReport.State state) {
    if (known.equals(SiteMark.NONE) && files.mark().equals(SiteMark.NONE)) {
      return;
    }
    // The other site takes the answer "following" as proof that this server writes nothing more,
    // except for a drill.
    boolean mayWrite = lock.armed() || seen.writable();
    SiteState own = known.site().state();
    boolean promises = own.follows() || (own.isDrill() && !drill.isConfined());
    Site site = promises && mayWrite ? files.intended() : known.site();
    files.publish(seen, new SiteMark(site, known.other()), state);
  }

  /** Returns the site, even while the store is unreachable. */
  public Site site() {
    return known.site();
  }

  public OtherSite other() {
    return known.other();
  }

  /** Returns whether the disk and the report have the site's present state. */
  public boolean isMarked() {
    return !known.site().isPaired() || files.has(known.site().state());
  }

  /** Returns whether the server still says that its site follows, although that has changed. */
  public boolean isMarkedAsFollowing() {
    return files.mark().site().state().follows();
  }

  /**
   * Returns whether the site holds a drill whose WAL this server must not get yet. The mark is what
   * confines a server that starts without the store (P-24).
   */
  public boolean isOutsideDrill(Observation seen) {
    return known.site().state().isDrill() && (!isMarked() || drill.isExposed(seen));
  }

  /**
   * Returns whether the store and the mark know that the other site has reached this state. A
   * promotion here then takes a higher number than that of any WAL which this server receives.
   */
  public boolean hasRecorded(Observation seen, SiteState other) {
    return seen.cluster().otherSite().state().number() >= other.number()
        && files.mark().other().state().number() >= other.number();
  }

  public Optional<SiteReply.Answer> primary(Observation seen) {
    return remote.primary(seen, known.other());
  }

  /** Returns the last known position of the primary, at whichever site it runs. */
  public Position primaryPosition(Observation seen) {
    return known.site().state().follows() ? remotePrimary : seen.cluster().position();
  }

  /** Returns whether the site follows, and the other one may have written any amount of WAL. */
  public boolean isLagUnknown(Observation seen) {
    return known.site().state().follows()
        && seen.since(Math.max(remotePrimaryAt, primaryAt)) >= LAG_KNOWN_MS;
  }

  /** Returns whether this server may take the lock, and otherwise reports why not. */
  public boolean mayElect(Observation seen) {
    if (!isMarked()) {
      // A server that still answers "following" would let the other site promote too.
      out.reportQuietly(files.failure());
      return false;
    }
    if (drill.needsRestart(seen)) {
      return false;
    }
    if (!known.site().isPaired()
        || known.site().state().isDrill()
        || (seen.since(primaryAt) < FAILOVER_MS && !known.isReplaced())) {
      return true;
    }
    if (staysOut(seen)) {
      out.report(superseded());
      return false;
    }
    askingSince = remote.haveReplied(seen) ? Long.MAX_VALUE : Math.min(askingSince, seen.now());
    if (askingSince != Long.MAX_VALUE && seen.since(askingSince) < SiteReply.TIMEOUT_MS) {
      return false;
    }
    Optional<Problem> obstacle = coldBoot.obstacle(seen, known, remote.replies(seen));
    obstacle.ifPresent(out::report);
    return obstacle.isEmpty();
  }

  /** Returns whether the other site has replaced this one, or was promoted in its absence. */
  public boolean staysOut(Observation seen) {
    return (known.isReplaced() || seen.since(primaryAt) >= FAILOVER_MS)
        && known.other().state().supersedes(known.site().state());
  }

  private Problem superseded() {
    return Problem.of(
        ProblemCode.SITE_SUPERSEDED,
        "the other site was promoted after this one, so no primary is elected here",
        known.isReplaced() ? SiteHints.REPLACED : SiteHints.SUPERSEDED);
  }

  public List<Problem> warnings() {
    Problem failure = files.failure();
    return failure == null ? List.of() : List.of(failure);
  }

  /**
   * @param received see {@link AgentSiteView#received}
   */
  public AgentSiteView status(Observation seen, Position received) {
    if (!known.site().isPaired()) {
      return AgentSiteView.NONE;
    }
    return new AgentSiteView(
        files.mark().site().state().number(),
        remote.describe(seen, known.other()),
        lossSeconds(seen),
        received,
        orphanedAt <= seen.now() - PRIMARY_LOST_MS,
        !remote.hasCallers());
  }

  private long lossSeconds(Observation seen) {
    if (known.site().state().follows()) {
      lag.received(seen.data().wal());
      return lag.seconds(seen.now());
    }
    List<Wal> shown =
        remote.answers(seen).stream()
            .filter(answer -> answer.report().system().equals(seen.data().system()))
            .map(SiteReply.Answer::wal)
            .toList();
    // A quiet primary has nothing to lose, even while the link is down.
    remoteWal = shown.isEmpty() ? remoteWal : shown;
    remoteWal.forEach(lag::received);
    return isServing(seen) ? lag.seconds(seen.reportedAt()) : Text.UNKNOWN;
  }
}
