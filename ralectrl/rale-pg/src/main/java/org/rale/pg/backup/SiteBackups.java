package org.rale.pg.backup;

import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Site;
import org.rale.pg.host.OperationException;

/**
 * Decides what a second site means for the backups. Each site has its own repository, and archives
 * only while it writes (P-19). The number of a timeline shows which site has written it. It is
 * pure.
 */
public final class SiteBackups {
  /** What is reported from the promotion of a site until its first backup has ended (B-04). */
  public static final Problem NEEDED =
      Problem.of(
          ProblemCode.ARCHIVE_GAP,
          "no backup leads to the present yet, because nothing was archived while this site"
              + " followed",
          "wait for the full backup that the agent takes by itself");

  private SiteBackups() {}

  /** Returns whether no backup has been taken since the other site last wrote. */
  static boolean isNeeded(Site site, Lineage lineage) {
    long foreign =
        lineage.wal().forks().stream()
            .mapToLong(Position::timeline)
            .filter(timeline -> !site.pairing().ownsTimeline(timeline))
            .max()
            .orElse(0);
    return site.isPaired()
        && lineage.backups().stream().noneMatch(each -> each.end().timeline() > foreign);
  }

  /**
   * Returns whether the repository may be one that was only recorded while the site followed. At
   * any other time, a missing stanza suggests a missing mount, and creating it would hide that.
   */
  static boolean isUnused(ClusterState cluster) {
    return cluster.site().isPaired() && cluster.get(Key.LAST_BACKUP).number() <= 0;
  }

  /** Returns whether a stanza has backups, and all of them were taken at the other site. */
  static boolean isOfOtherSite(Site site, Catalog catalog) {
    return site.isPaired()
        && !catalog.backups().isEmpty()
        && catalog.backups().stream()
            .noneMatch(each -> site.pairing().ownsTimeline(each.end().timeline()));
  }

  /**
   * Returns the refusal of a restore from this site's repository. It points to the other site's if
   * this one may have followed at the target.
   */
  static OperationException pointingToOtherSite(
      OperationException refusal, Site site, Catalog catalog, RestorePlan.Target target) {
    boolean hasFollowed = site.isPaired() && (!site.pairing().first() || site.demotedOn() > 0);
    boolean sincePromotion =
        site.keepsBackups()
            && catalog.backups().stream()
                .filter(target::admits)
                .anyMatch(each -> each.end().timeline() > site.demotedOn());
    return hasFollowed && !sincePromotion && target.label().isEmpty()
        ? new OperationException(
            refusal.text()
                + "; nothing is archived here while this site follows, so for such a time name the"
                + " other site's repository with --repository")
        : refusal;
  }

  static OperationException refusal() {
    return new OperationException(
        "the stanza is in use for this database at the other site, and each site needs its own",
        "run rale-pg backup enable with another repository or --stanza");
  }
}
