package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.RestoreGoal;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.TypedOrder.PlanExpiry.After;
import org.rale.client.output.Failure;

/**
 * Decides whether and how a restore or an upgrade replaces the database. It is pure.
 *
 * @param expiry the backups that are taken before the next expiry
 * @param steps the sentences to which the administrator agrees
 */
record CutoverPlan(
    Cutover.Kind kind,
    Cutover.Method method,
    boolean pausesPoolers,
    @Nullable RestoreGoal goal,
    After expiry,
    List<String> steps) {
  /** The poolers hold their clients for 30 s, which must also cover a shutdown and a start. */
  private static final long LONGEST_PAUSED_UPGRADE_SECONDS = 20;

  /**
   * @param backedUp whether the cluster's backups are enabled
   */
  static CutoverPlan of(
      TypedOrder.CheckRestore order, RestoreFindings found, ClusterState state, boolean backedUp)
      throws Failure {
    boolean own = found.system().equals(state.system());
    if (!own && backedUp) {
      throw Failure.failed(
          "the backup is of another database, whose WAL this cluster's stanza would refuse",
          "Run rale-pg backup disable first.");
    }
    TypedOrder.CheckRestore restore = found.settle(order);
    Cutover.Method method =
        restore
            .inPlace()
            .map(terms ->
                terms.alone() ? Cutover.Method.IN_PLACE : Cutover.Method.IN_PLACE_WITH_STANDBY)
            .orElse(Cutover.Method.BESIDE);
    boolean backsUp =
        restore.inPlace().filter(terms -> terms.alone() && terms.archive().isPresent()).isPresent();
    return new CutoverPlan(
        Cutover.Kind.RESTORE,
        method,
        /* pausesPoolers= */ false,
        RestoreGoal.of(restore.time(), restore.timeline(), restore.policy()),
        backsUp ? After.RESTORE_IN_PLACE : After.NEXT_BACKUP,
        withOtherSite(restoreSteps(restore, found, own, state.members().size() > 1), state, ""));
  }

  static CutoverPlan of(
      TypedOrder.CheckUpgrade upgrade, UpgradeFindings found, ClusterState state, boolean force)
      throws Failure {
    if (found.overwritesArchive() && !force) {
      throw Failure.failed(
          "the new version could overwrite history files in the WAL archive, which the old"
              + " version's backups need",
          "The database was not stopped or changed. Give each version a directory, as in"
              + " ARCHIVE/$(cat PG_VERSION)/%f; see operate/UPGRADE.md. If you keep them apart in"
              + " another way, add --force.");
    }

    boolean pauses = found.seconds() <= LONGEST_PAUSED_UPGRADE_SECONDS;
    List<String> steps =
        List.of(
            pauses
                ? "Pause any PgBouncers, and stop the database."
                : "Stop the database. That takes too long for clients to wait in PgBouncer.",
            "On %s, upgrade from PostgreSQL %d to %d with pg_upgrade --link, which took %d s in the rehearsal."
                .formatted(upgrade.leader(), found.from(), found.to(), found.seconds()),
            "Start the new version. If anything fails before that, start the old one.",
            fateOfOldData(upgrade, state.members().size()),
            upgrade.policy().isEmpty()
                ? "Refresh the statistics."
                : "Refresh the statistics, and take a full backup.");
    return new CutoverPlan(
        Cutover.Kind.UPGRADE,
        upgrade.inPlace() ? Cutover.Method.IN_PLACE : Cutover.Method.BESIDE,
        pauses,
        null,
        upgrade.inPlace() ? After.UPGRADE_IN_PLACE : After.UPGRADE,
        withOtherSite(
            steps, state, "install PostgreSQL %d, set bin_directory and ".formatted(found.to())));
  }

  /** The other site may have the last copy of the former data (P-21). */
  private static List<String> withOtherSite(
      List<String> steps, ClusterState state, String preparation) {
    List<String> all = new ArrayList<>(steps);
    if (state.site().isPaired()) {
      all.add(
          "The other site keeps the former database, and receives no commit, until you %srun rale-pg reinit on each of its servers."
              .formatted(preparation));
    }
    return all;
  }

  /**
   * Returns the value that begins the cutover.
   *
   * @param target see {@link Cutover#target}
   */
  Cutover toCutover(String id, ClusterState planned, String target) {
    return new Cutover(
        id,
        kind,
        Cutover.Phase.STOPPING,
        planned.lastHolder(),
        planned.system(),
        target,
        pausesPoolers,
        method,
        "",
        goal);
  }

  /**
   * @param own whether the backup is of the cluster's present database
   */
  private static List<String> restoreSteps(
      TypedOrder.CheckRestore restore, RestoreFindings found, boolean own, boolean hasStandbys) {
    List<String> steps = new ArrayList<>();
    steps.add(
        "On %s, recover the backup %s (%s) along timeline %d, up to %s. %s"
            .formatted(
                restore.leader(),
                found.backup(),
                Text.size(found.bytes()),
                found.timeline(),
                restore.time().map(RestoreTarget::format).orElse("the end of the archive"),
                restore.inPlace().isEmpty()
                    ? "The database keeps running."
                    : "THE DATABASE IS STOPPED FOR ALL OF THAT TIME."));
    steps.add(
        "The history is %s. %s"
            .formatted(
                found.history(),
                found.lastArchived().isEmpty()
                    ? "It has no commit since the backup."
                    : "Its commits are archived up to " + found.lastArchived().get() + "."));
    steps.add(
        (restore.inPlace().isEmpty()
                ? "Stop the database, and replace it. "
                : "Overwrite the database. ")
            + (own
                ? "IT LOSES EVERY LATER COMMIT"
                    + (restore.inPlace().isEmpty()
                        ? ", including those made during the recovery."
                        : ".")
                : "THE BACKUP IS OF ANOTHER DATABASE, so none of the present rows stay."));
    if (!found.slots().isEmpty()) {
      steps.add(
          "These replication slots are lost, and their clients must begin again: "
              + String.join(", ", found.slots())
              + ".");
    }
    steps.add(
        own || restore.keepSettings()
            ? "Keep the present settings and access rules."
            : "Use the settings and access rules of the backup, but archive nothing.");
    steps.addAll(
        restore
            .inPlace()
            .map(terms -> givenUp(terms, hasStandbys))
            .orElse(
                List.of(
                    "Clone the standbys. Every server keeps its present data in DATA.kept-TIME.")));
    return steps;
  }

  private static List<String> givenUp(TypedOrder.InPlace terms, boolean hasStandbys) {
    List<String> steps = new ArrayList<>();
    if (!terms.alone()) {
      steps.add(
          "If the recovery fails, promote a standby, which has the present database, but no rows in"
              + " unlogged tables.");
    } else if (terms.archive().isPresent()) {
      steps.add(
          "No standby could take over, so first take a full backup. If the recovery fails, restore"
              + " that, without the rows of unlogged tables.");
    } else {
      steps.add(
          "IF THE RECOVERY FAILS, THE PRESENT DATABASE DOES NOT RETURN, because no standby is known"
              + " to have all of it.");
    }
    if (hasStandbys) {
      steps.add(
          "Once the restored database accepts writes, overwrite the standbys too, with any commits"
              + " that only they have.");
    }
    steps.add(
        "No server keeps its present data. "
            + (terms.archive().isPresent()
                ? "It can be restored from the repository until its backups expire."
                : "IT IS NOT KNOWN TO BE RESTORABLE FROM A REPOSITORY, SO ITS LATER COMMITS MAY BE"
                    + " LOST FOR GOOD."));
    return steps;
  }

  private static String fateOfOldData(TypedOrder.CheckUpgrade upgrade, int servers) {
    String meanwhile = " Until then there is no failover, and in mode strict commits wait.";
    if (upgrade.inPlace()) {
      return (servers == 1 ? "" : "Overwrite the standbys with clones." + meanwhile + " ")
          + "NO SERVER KEEPS THE OLD VERSION'S DATA"
          + (upgrade.policy().isPresent()
              ? ", so a backup is taken before the database stops."
              : ". Backups are not enabled, so THERE IS NO WAY BACK unless you have your own.");
    }
    return servers == 1
        ? "There is no standby, so afterwards only a backup has the old version's data."
        : "Clone the standbys, which keep the old version's data in DATA.kept-TIME." + meanwhile;
  }
}
