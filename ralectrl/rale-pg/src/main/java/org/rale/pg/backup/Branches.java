package org.rale.pg.backup;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.managers.ServerConfiguration;

/**
 * Finds the timelines of an archive that may be the database's present one. A number proves
 * nothing, because any copy that was opened can have archived. A timeline is ruled out only if a
 * failover or a restore by rale-pg has followed its last commit, or if it was a drill's.
 */
public final class Branches {
  /** The record of a promotion is among the first few of its timeline. */
  private static final int PROMOTION_WITHIN_BYTES = 1024;

  final ArchivedWal archive;
  final WalEvents events;
  private final GivenUp givenUp;
  private final List<Lineage> candidates = new ArrayList<>();
  private final List<Lineage> overtaken = new ArrayList<>();

  /** The timeline of a cluster that archives here, with its own history file. */
  record Own(long timeline, String history) {}

  Branches(ArchivedWal archive, WalEvents events, Optional<Own> own)
      throws IOException, OperationException {
    this(archive, events, own, GivenUp.UNKNOWN);
  }

  Branches(ArchivedWal archive, WalEvents events, Optional<Own> own, GivenUp givenUp)
      throws IOException, OperationException {
    this.givenUp = givenUp;
    this.archive = archive;
    this.events = events;
    if (own.isPresent() && isOwn(own.get())) {
      candidates.add(archive.lineage(own.get().timeline()));
    } else {
      search();
    }
  }

  /** Trusts the cluster's timeline only if the local server archives to this repository. */
  public static Branches of(
      ArchivedWal archive, WalDump events, BackupPolicy policy, Host host, ClusterState cluster)
      throws IOException, OperationException {
    // The timeline of a drill is not in the archive.
    long timeline = cluster.site().state().isDrill() ? 0 : cluster.position().timeline();
    String history =
        Disk.read(host.data().file("pg_wal").resolve(TimelineHistory.fileName(timeline)));
    boolean own = archive.system().equals(cluster.system()) && archivesTo(policy, host);
    return new Branches(
        archive,
        events,
        own && timeline > 0 ? Optional.of(new Own(timeline, history)) : Optional.empty(),
        own ? GivenUp.of(host, cluster) : GivenUp.UNKNOWN);
  }

  /** Returns whether this is the repository in the server's archive_command. */
  static boolean archivesTo(BackupPolicy policy, Host host) {
    String command = ServerConfiguration.ofData(host.data().path()).unescaped("archive_command");
    return List.of(command.split(" ")).containsAll(policy.options());
  }

  /**
   * Returns whether a backup that leads to this timeline was a drill's, or may have been. A later
   * one without the annotation shows that the other site has been demoted in its favor.
   */
  boolean mayBeOfDrill(Catalog.Backup backup, Lineage lineage)
      throws IOException, OperationException {
    List<Catalog.Backup> all = lineage.backups();
    return givenUp.isDrill(archive.lineage(backup.end().timeline()).wal())
        || all.subList(all.indexOf(backup), all.size()).stream()
            .allMatch(each -> givenUp.isDoubtful(archive.catalog(), each));
  }

  /** A copy may have taken the same number. */
  private boolean isOwn(Own own) throws IOException, OperationException {
    archive.supplement(own.timeline(), own.history());
    return own.history().isEmpty()
        ? archive.timelines().contains(own.timeline())
        : TimelineHistory.parse(own.history())
            .equals(TimelineHistory.parse(archive.history(own.timeline())));
  }

  private void search() throws IOException, OperationException {
    for (long number : archive.timelines()) {
      archive.supplement(number, archive.history(number));
    }
    List<Lineage> later = new ArrayList<>();
    for (long number : archive.timelines().descendingSet()) {
      Lineage lineage = archive.lineage(number);
      if (givenUp.isDrill(lineage.wal())) {
        continue;
      }
      // A history file alone is from a promotion that came to nothing, or keeps a number free.
      if (lineage.end() > lineage.fork().lsn()
          || restore(lineage).isPresent()
          || later.stream().anyMatch(each -> each.wal().endOn(number) > 0)) {
        if (!isSuperseded(lineage, later)) {
          candidates.addFirst(lineage);
        }
        later.addFirst(lineage);
      }
    }
    // One whose backups have expired matters only while it has the latest commit.
    List<Lineage> usable = candidates.stream().filter(each -> !each.backups().isEmpty()).toList();
    for (Lineage each : List.copyOf(candidates)) {
      if (each.backups().isEmpty()
          && usable.size() == 1
          && lastCommit(each).time().isBefore(lastCommit(usable.getFirst()).time())) {
        candidates.remove(each);
      }
    }
    if (candidates.isEmpty()) {
      candidates.add(archive.lineage(archive.timelines().last()));
    }
  }

  private boolean isSuperseded(Lineage former, List<Lineage> later)
      throws IOException, OperationException {
    for (Lineage next : later) {
      Optional<TimelineHistory.Restore> restore = restore(next);
      if (restore.isPresent()
          ? restore.get().formerTimeline() == former.timeline()
              && !lastCommit(former).time().isAfter(restore.get().at())
          : hasFailedOver(former, next)) {
        return true;
      }
    }
    return false;
  }

  private boolean hasFailedOver(Lineage former, Lineage next)
      throws IOException, OperationException {
    boolean isParent = next.fork().timeline() == former.timeline();
    // The former one may also have been promoted or restored from the same ancestor, and then lost.
    if (beganAtTarget(next)
        || !(isParent
            || (former.wal().endOn(next.fork().timeline()) > 0
                && (restore(former).isPresent() || promotion(former).isPresent())))) {
      return false;
    }
    long fork = former.wal().forkFrom(next.wal()).lsn();
    Optional<WalEvents.Event> promotion = promotion(next);
    WalEvents.Found beyond = beyond(former, next);
    if (promotion.isEmpty()) {
      // Without the timeline's first segment, the WAL can't tell how it began.
      return beyond.equals(WalEvents.Found.NOTHING)
          && (!next.fileAt(fork).equals(Optional.of(next.segments().nameAt(fork)))
              || !events.lastCommit(next, fork, fork + 1).fault().isEmpty());
    }
    boolean superseded = beyond.fault().isEmpty() && !beyond.time().isAfter(promotion.get().time());
    if (superseded && beyond.last().isPresent()) {
      overtaken.add(former);
    }
    return superseded;
  }

  /**
   * Returns the timeline that was in use until a failover to this one, if the archive has commits
   * of it that the failover has left behind, or unreadable WAL that may have some.
   */
  Optional<TimelineHistory.Restore> leftBehindBy(Lineage next)
      throws IOException, OperationException {
    Lineage former = archive.lineage(next.fork().timeline());
    // A server that is promoted by force may have missed whole timelines.
    for (long number : archive.timelines().tailSet(former.timeline(), false)) {
      if (number >= next.timeline()) {
        break;
      }
      Lineage other = archive.lineage(number);
      Optional<Instant> began = began(other);
      if (began.isPresent()
          && !givenUp.isDrill(other.wal(), next.wal())
          && !beyond(former, other).time().isAfter(began.get())
          && began.get().isBefore(began(next).orElse(Instant.MAX))
          // The parent's last segment may be archived only as the beginning of the next timeline.
          && !events
              .lastCommit(next, next.wal().forkFrom(other.wal()).lsn(), next.fork().lsn())
              .time()
              .isAfter(began.get())) {
        former = other;
      }
    }
    WalEvents.Found left = beyond(former, next);
    if (left.equals(WalEvents.Found.NOTHING)) {
      return Optional.empty();
    }
    // The other site has written for an unknown time before this one was promoted.
    Optional<Instant> at =
        givenUp.isForeign(next.fork().timeline()) ? Optional.empty() : began(next);
    if (at.isEmpty() && left.last().isPresent()) {
      at =
          Optional.of(
              Collections.min(
                  List.of(left.time().plus(1, ChronoUnit.MICROS), inUseBy(next, next))));
    }
    return at.isEmpty()
        ? Optional.empty()
        : Optional.of(new TimelineHistory.Restore(former.timeline(), at.get(), former.end()));
  }

  /** Returns the last commit of one history that another lacks. */
  private WalEvents.Found beyond(Lineage one, Lineage other)
      throws IOException, OperationException {
    long fork = one.wal().forkFrom(other.wal()).lsn();
    WalEvents.Found found = events.lastCommit(one, fork, one.end());
    // A standby may have archived its unfinished copy of the segment with the fork.
    boolean unfinished =
        found.last().isEmpty()
            && !found.fault().isEmpty()
            && one.end() - one.segments().size() == one.segments().floor(fork)
            && events.endsBy(one, fork);
    return unfinished ? WalEvents.Found.NOTHING : found;
  }

  /**
   * Returns when a promotion or a restore by rale-pg began a timeline, if the archive shows that.
   */
  private Optional<Instant> began(Lineage lineage) throws IOException, OperationException {
    Optional<Instant> restored = restore(lineage).map(TimelineHistory.Restore::at);
    return restored.isPresent() ? restored : promotion(lineage).map(WalEvents.Event::time);
  }

  /**
   * Returns the earliest time at which a timeline of a branch is known to have existed; {@link
   * Instant#MAX} if there is none.
   */
  Instant inUseBy(Lineage lineage, Lineage branch) throws IOException, OperationException {
    return Stream.concat(
            events
                .firstOnTimeline(lineage, WalEvents.Kind.COMMIT, Long.MAX_VALUE)
                .map(WalEvents.Event::time)
                .stream(),
            branch.backups().stream()
                .filter(backup -> backup.end().timeline() >= lineage.timeline())
                .map(Catalog.Backup::began))
        .min(Comparator.naturalOrder())
        .orElse(Instant.MAX);
  }

  /** Returns one branch if the archive is unambiguous, and otherwise all that compete. */
  public List<Lineage> candidates() {
    return candidates;
  }

  /** Returns a branch that does not come from this restore, and yet has a commit after it. */
  Optional<Lineage> continuedAfter(TimelineHistory.Restore restore)
      throws IOException, OperationException {
    for (Lineage each : candidates) {
      if (!TimelineHistory.restores(archive.history(each.timeline())).contains(restore)
          && lastCommit(each).time().isAfter(restore.at())) {
        return Optional.of(each);
      }
    }
    return Optional.empty();
  }

  /** Returns the timelines with commits that a failover has left behind. */
  List<Lineage> overtaken() {
    return overtaken;
  }

  Optional<TimelineHistory.Restore> restore(Lineage lineage)
      throws IOException, OperationException {
    return TimelineHistory.restore(archive.history(lineage.timeline()));
  }

  boolean beganAtTarget(Lineage lineage) throws IOException, OperationException {
    return TimelineHistory.beganAtTarget(archive.history(lineage.timeline()));
  }

  /** A recovery that ends by itself, as that of a restored copy does, writes no such record. */
  private Optional<WalEvents.Event> promotion(Lineage lineage)
      throws IOException, OperationException {
    return beganAtTarget(lineage)
        ? Optional.empty()
        : events.firstOnTimeline(
            lineage, WalEvents.Kind.PROMOTION, lineage.fork().lsn() + PROMOTION_WITHIN_BYTES);
  }

  WalEvents.Found lastCommit(Lineage lineage) throws IOException, OperationException {
    return events.lastCommit(lineage, lineage.firstSegment(), lineage.end());
  }

  /** Returns a phrase with the fork, the last commit and the backups. */
  public String describe(Lineage lineage) throws IOException, OperationException {
    List<Catalog.Backup> backups = lineage.backups();
    return "timeline %d (%s, %s, %s)"
        .formatted(
            lineage.timeline(),
            lineage.fork().timeline() == 0
                ? "no known fork"
                : "forked from %d at %s"
                    .formatted(lineage.fork().timeline(), Position.format(lineage.fork().lsn())),
            lastCommit(lineage)
                .last()
                .map(commit -> "last commit at " + Period.format(commit.time()))
                .orElse("no known commit"),
            backups.isEmpty()
                ? "no backup"
                : "backup "
                    + backups.getLast().label()
                    + (backups.size() == 1 ? "" : " and %d earlier".formatted(backups.size() - 1)));
  }
}
