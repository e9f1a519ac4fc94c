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
        "On %s, recover the backup %s (%s) along timeline %d, up to %s. The database keeps running."
            .formatted(
                restore.leader(),
                found.text("backup"),
                Text.size(found.number("bytes")),
                found.number("timeline"),
                restore.time().map(RestoreTarget::format).orElse("the end of the archive")));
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
        "Stop the database, and replace it. "
            + (own
                ? "IT LOSES EVERY LATER COMMIT, including those made during the recovery."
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
    steps.add("Clone the standbys. Every server keeps its present data in DATA.kept-TIME.");
    return steps;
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
