package org.rale.pg.cli;

import java.time.Instant;
import java.util.Optional;
import org.rale.agentkeys.TypedReply.Recovery;
import org.rale.agentkeys.TypedReply.Verification;

/** Says how far a restore or a verification has come. */
final class RestoreOutput {
  private RestoreOutput() {}

  static String verified(Verification result) {
    return "The backup %s was restored and opened, with the WAL up to %s on timeline %d."
        .formatted(
            result.recovery().backup(), result.recovery().lsn(), result.history().timeline());
  }

  static void reportLastCommit(Dialog dialog, Recovery recovery) {
    Optional<Instant> commit = recovery.lastCommit();
    Optional<Instant> time = commit.or(recovery::began);
    if (time.isEmpty()) {
      dialog.warn("the agent does not report the last commit: upgrade RALE there");
      return;
    }
    dialog.say(
        "The last commit that the recovery of %s reached was %s %s."
            .formatted(
                recovery.backup(),
                commit.isEmpty() ? "before that backup began, at" : "at",
                RestoreTarget.format(time.get())));
    commit.ifPresent(at -> dialog.json.field("last_commit", at.toString()));
  }
}
