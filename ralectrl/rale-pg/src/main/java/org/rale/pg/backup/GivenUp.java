package org.rale.pg.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Site;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.rules.model.Wal;

/**
 * Tells which histories in a cluster's own repository were given up (B-01, B-03). That is decided
 * after their backups were taken, and at a site that then changes its repository no more, so it is
 * derived from the history that the cluster has now.
 *
 * @param system the cluster's database system
 * @param present that history; empty if this server cannot tell
 */
public record GivenUp(Site site, String system, Optional<Wal> present) {
  /** For a repository that the cluster does not archive to. */
  static final GivenUp UNKNOWN = new GivenUp(Site.NONE, "", Optional.empty());

  private static final String HISTORY = "rale-pg-history";

  /** The annotation of a backup that is taken while both sites write. It is stored. */
  static final Map<String, String> BOTH_WRITE = Map.of(HISTORY, "both-write");

  /** How long a forced promotion may yet turn out to be a rehearsal, if nobody has said so. */
  static final Duration PROBATION = Duration.ofDays(14);

  /** Like {@link #of}, for a repository that need not be the cluster's own. */
  public static GivenUp in(BackupPolicy policy, Host host, ClusterState cluster) {
    return Branches.archivesTo(policy, host) ? of(host, cluster) : UNKNOWN;
  }

  static GivenUp of(Host host, ClusterState cluster) {
    long timeline = presentTimeline(cluster, host.settings().node());
    List<Position> forks =
        TimelineHistory.parse(
            Disk.read(host.data().file("pg_wal").resolve(TimelineHistory.fileName(timeline))));
    return new GivenUp(
        cluster.site(),
        cluster.system(),
        timeline == 1 || !forks.isEmpty()
            ? Optional.of(new Wal(new Position(timeline, Long.MAX_VALUE), forks))
            : Optional.empty());
  }

  /** At a following site, only a server that has reached the other site's timeline can tell. */
  private static long presentTimeline(ClusterState cluster, String node) {
    Site site = cluster.site();
    if (site.keepsBackups()) {
      return cluster.position().timeline();
    }
    AgentReport self = cluster.member(node);
    return self == null || !site.followed() || site.pairing().ownsTimeline(self.timeline())
        ? 0
        : self.timeline();
  }

  /** Returns the labels of the backups that lie outside the present history of their database. */
  public Set<String> backups(Catalog catalog) {
    return catalog.backups().stream()
        .filter(each -> present.isPresent() && isOwn(each) && !isPresent(each))
        .map(Catalog.Backup::label)
        .collect(Collectors.toSet());
  }

  /** Like {@link #backups}, and after an upgrade also those that were taken beside production. */
  Set<String> uncounted(Catalog catalog) {
    Set<String> labels = new TreeSet<>(backups(catalog));
    catalog.backups().stream()
        .filter(each -> isDoubtful(catalog, each))
        .forEach(each -> labels.add(each.label()));
    return labels;
  }

  /** Returns whether a backup was taken beside production, and nothing shows that it has won. */
  boolean isDoubtful(Catalog catalog, Catalog.Backup backup) {
    return catalog.annotation(backup.label(), HISTORY).equals(BOTH_WRITE.get(HISTORY))
        && !isPresent(backup);
  }

  private boolean isOwn(Catalog.Backup backup) {
    return backup.database().system().equals(system);
  }

  private boolean isPresent(Catalog.Backup backup) {
    return isOwn(backup) && present.filter(wal -> wal.includes(backup.end())).isPresent();
  }

  /** Returns whether the other site has written this timeline. */
  boolean isForeign(long timeline) {
    return site.isPaired() && timeline > 0 && !site.pairing().ownsTimeline(timeline);
  }

  /** Returns whether a history was a drill's, as the present one shows. */
  boolean isDrill(Wal history) {
    return present.filter(real -> isDrill(history, real)).isPresent();
  }

  /**
   * Returns whether this site began a history on a timeline of the other site, on which the real
   * history went on. What a disaster cuts off parts from the real history on this site's own
   * timeline, and what a restore undoes is the later of the two to leave theirs.
   */
  boolean isDrill(Wal history, Wal real) {
    Position fork = history.forkFrom(real);
    return isForeign(fork.timeline())
        && !isForeign(history.end().timeline())
        && history.endOn(fork.timeline()) < real.endOn(fork.timeline());
  }

  /**
   * Returns the backups since this site's promotion, if they could displace earlier ones and may
   * yet be given up. It applies while the other site has not been demoted.
   *
   * @param bothWrite whether the other site has gone on writing
   */
  Set<String> onProbation(Catalog catalog, boolean bothWrite, Instant now) {
    long foreign =
        present.stream()
            .flatMap(wal -> wal.forks().stream())
            .mapToLong(Position::timeline)
            .filter(this::isForeign)
            .max()
            .orElse(0);
    List<Catalog.Backup> since =
        catalog.backups().stream()
            .filter(each -> isPresent(each) && each.end().timeline() > foreign)
            .toList();
    boolean open =
        bothWrite || since.stream().allMatch(each -> each.ended().plus(PROBATION).isAfter(now));
    return foreign > 0 && open && since.size() < catalog.backups().size()
        ? since.stream().map(Catalog.Backup::label).collect(Collectors.toSet())
        : Set.of();
  }
}
