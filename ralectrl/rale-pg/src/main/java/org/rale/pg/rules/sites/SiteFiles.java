package org.rale.pg.rules.sites;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteState;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.health.ServerHealth;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.Wal;

/** Has the server's {@link SiteMark} and {@link ServerReport} written, and knows what they say. */
final class SiteFiles {

  private static final long RETRY_MS = 1000;

  private final Outbox out;
  private final ServerHealth health;
  private final Drill drill;

  /** The mark that is known to be on the disk. */
  private SiteMark mark;

  /** Whether the report is known to agree with it. An earlier agent may have written only one. */
  private boolean agreed;

  private Action.@Nullable PublishSite last;
  private boolean writing;
  private long sentAt = LONG_AGO;

  /** A start removes the report; see {@link ServerHealth#starts}. */
  private int sentForStart;

  private @Nullable Problem failure;

  SiteFiles(Outbox out, ServerHealth health, Drill drill, SiteMark mark) {
    this.out = out;
    this.health = health;
    this.drill = drill;
    this.mark = mark;
  }

  SiteMark mark() {
    return mark;
  }

  /** Returns the site as the disk has it, or will have it after the last write. */
  Site intended() {
    return last == null ? mark.site() : last.mark().site();
  }

  /** Returns whether both files have this state, and no write with another one is under way. */
  boolean has(SiteState state) {
    return agreed && mark.site().state().equals(state) && intended().state().equals(state);
  }

  @Nullable Problem failure() {
    return failure;
  }

  void publish(Observation seen, SiteMark wanted, AgentReport.State state) {
    if (writing || (failure != null && seen.since(sentAt) < RETRY_MS)) {
      return;
    }
    ServerReport report =
        wanted.site().isPaired() && seen.running() && !seen.data().system().isEmpty()
            ? report(seen, wanted.site(), state)
            : null;
    boolean refresh =
        report != null
            && (seen.since(sentAt) >= ServerReport.INTERVAL_MS || sentForStart != health.starts());
    if (last == null || failure != null || refresh || differs(last, wanted, report)) {
      last = new Action.PublishSite(wanted, report);
      writing = true;
      sentAt = seen.now();
      sentForStart = health.starts();
      out.emit(last);
    }
  }

  private static boolean differs(
      Action.PublishSite sent, SiteMark wanted, @Nullable ServerReport report) {
    ServerReport before = sent.report();
    return !sent.mark().equals(wanted)
        || !Objects.equals(
            before == null ? null : before.withoutProgress(),
            report == null ? null : report.withoutProgress());
  }

  void published(AgentInput.SitePublished result) {
    writing = false;
    Action.PublishSite sent = Objects.requireNonNull(last);
    if (result.error().isEmpty()) {
      mark = sent.mark();
      agreed = true;
      failure = null;
      return;
    }
    // A full disk must not keep a server from a failover if its files have the state already.
    agreed &= mark.site().state().equals(sent.mark().site().state());
    if (failure == null) {
      out.warn("could not record the state of the site: " + result.error());
    }
    failure = Problem.taskFailed("record the state of the site", result.error());
  }

  private ServerReport report(Observation seen, Site site, AgentReport.State state) {
    ClusterState cluster = seen.cluster();
    Map<String, Address> servers = new TreeMap<>();
    for (KnownServer server : cluster.servers()) {
      if (server.address() != null) {
        servers.put(server.name(), server.address());
      }
    }
    servers.put(seen.node(), seen.policy().address());
    Server.Standby standby = seen.server() instanceof Server.Standby each ? each : null;
    Wal wal = seen.data().wal();
    if (standby != null && standby.upstream().detached()) {
      // What lies beyond is part of a record, which no server can replay.
      wal = new Wal(new Position(wal.end().timeline(), standby.replayed()), wal.forks());
    }
    boolean real = !drill.covers(seen) && !site.state().isDrill();
    boolean primary =
        real
            && seen.writable()
            && cluster.holder().equals(seen.node())
            && (state == AgentReport.State.PRIMARY
                || state == AgentReport.State.PROMOTED
                || state == AgentReport.State.BUSY);
    return new ServerReport(
        site.pairing().id(),
        site.pairing().first(),
        site.state().shown(),
        // Before its first read of the store, an agent would hide the other servers.
        cluster.servers().isEmpty() ? Map.of() : servers,
        seen.node(),
        state,
        seen.data().system(),
        wal,
        real && standby != null && site.state().follows() && isSettled(seen, standby),
        real && standby != null && standby.streaming(),
        seen.fresh() && seen.policy().mayLead() && !seen.paused() && !cluster.isRestored(),
        primary ? seen.token() : 0,
        primary ? abandoned(seen) : 0,
        wal.endOn(site.restoredOn()) > 0 ? site.restoredOn() : 0,
        seen.report().notes().slots().names(),
        !real,
        site.replaces());
  }

  /**
   * A standby that is still replaying reports less WAL than it has. The other site would accept
   * that as the end, and be promoted without the rest (P-18). PostgreSQL asks a source for WAL only
   * when it has replayed all of its own.
   */
  private static boolean isSettled(Observation seen, Server.Standby standby) {
    Address source = standby.vitals().source();
    boolean complete =
        source == null
            ? standby.upstream().detached() && !standby.upstream().sourceInFile()
            : seen.cluster().otherSite().has(source)
                && (standby.streaming() || standby.replay() == Server.Replay.IDLE);
    // The other site must not follow a timeline that someone has begun by hand.
    return complete && seen.data().role() != Data.Role.UNMANAGED;
  }

  /** A remote server that is ahead may have the only copy of acknowledged commits (P-07). */
  private static long abandoned(Observation seen) {
    ClusterState cluster = seen.cluster();
    long highest = cluster.get(Key.ABANDONED).number();
    if (seen.policy().mode() == Policy.Mode.OFF) {
      // Every commit that was sent to the other site had been acknowledged.
      highest = Math.max(highest, seen.position().timeline() - 1);
    }
    for (KnownServer server : cluster.servers()) {
      Position acknowledged = server.acknowledged();
      if (acknowledged.timeline() < seen.position().timeline()
          && !seen.data().wal().includes(acknowledged)) {
        highest = Math.max(highest, acknowledged.timeline());
      }
    }
    return highest;
  }
}
