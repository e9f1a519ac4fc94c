package org.rale.pg.cli;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import org.rale.agentkeys.Order;

/** Says how far a restore or a verification has come. */
final class RestoreOutput {
  private RestoreOutput() {}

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
