package org.rale.pg.cli;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.rale.postgres.Order;
import org.rale.postgres.Text;
import org.rale.postgres.TypedOrder;

/** The plan of a restore, and how far a restore or a verification has come. */
final class RestoreOutput {
  private RestoreOutput() {}

  /**
   * @param own whether the backup is of the cluster's present database
   */
  static List<String> plan(
      Dialog dialog,
      TypedOrder.CheckRestore restore,
      Map<String, Order.Reply> replies,
      boolean own) {
    Order.Reply found = Objects.requireNonNull(replies.get(restore.leader()));
    List<String> slots =
        replies.values().stream()
            .flatMap(each -> Stream.of(each.text("slots").split(",")))
            .filter(name -> !name.isEmpty())
            .distinct()
            .sorted()
            .toList();
    dialog
        .json
        .field("backup", found.text("backup"))
        .field("timeline", found.number("timeline"))
        .field("target", restore.time().map(Instant::toString).orElse("latest"))
        .strings("lost_slots", slots);
    List<String> steps = new ArrayList<>();
    steps.add(
        "On %s, recover the backup %s (%s) along timeline %d, up to %s. %s"
            .formatted(
                restore.leader(),
                found.text("backup"),
                Text.size(found.number("bytes")),
                found.number("timeline"),
                restore.time().map(RestoreTarget::format).orElse("the end of the archive"),
                restore.inPlace().isEmpty()
                    ? "The database keeps running."
                    : "THE DATABASE IS STOPPED FOR ALL OF THAT TIME."));
    if (found.text("history").isEmpty()) {
      dialog.warn(
          "the agent of %s is of release 0.5, which may follow the timeline of a copy, and does not check the result: upgrade RALE there first"
              .formatted(restore.leader()));
    } else {
      steps.add(
          "The history is %s. %s"
              .formatted(
                  found.text("history"),
                  found.text("last-archived").isEmpty()
                      ? "It has no commit since the backup."
                      : "Its commits are archived up to " + found.text("last-archived") + "."));
    }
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
    if (!slots.isEmpty()) {
      steps.add(
          "These replication slots are lost, and their clients must begin again: "
              + String.join(", ", slots)
              + ".");
    }
    steps.add(
        own || restore.keepSettings()
            ? "Keep the present settings and access rules."
            : "Use the settings and access rules of the backup, but archive nothing.");
    steps.addAll(
        restore
            .inPlace()
            .map(terms -> givenUp(terms, replies.size() > 1))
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

  static String verified(Order.Reply reply) {
    return "The backup %s was restored and opened, with the WAL up to %s on timeline %d."
        .formatted(reply.text("backup"), reply.text("lsn"), reply.number("timeline"));
  }

  static void reportLastCommit(Dialog dialog, Order.Reply reply) {
    String commit = reply.text("last-commit");
    try {
      String time =
          RestoreTarget.format(Instant.parse(commit.isEmpty() ? reply.text("began") : commit));
      dialog.say(
          "The last commit that the recovery of %s reached was %s."
              .formatted(
                  reply.text("backup"),
                  commit.isEmpty() ? "before that backup began, at " + time : "at " + time));
      if (!commit.isEmpty()) {
        dialog.json.field("last_commit", commit);
      }
    } catch (DateTimeParseException e) {
      dialog.warn("the agent does not report the last commit: upgrade RALE there");
    }
  }
}
