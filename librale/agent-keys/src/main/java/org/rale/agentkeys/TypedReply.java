package org.rale.agentkeys;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.rale.bytes.MalformedException;

/**
 * What an agent has found while it carried out a {@link TypedOrder}. Only this type knows how that
 * is stored in the facts of an {@link Order.Reply}.
 *
 * <p>A fact that is missing is read as empty, false or {@link Text#UNKNOWN}, unless the plan of a
 * restore or an upgrade depends on it. Then the reply is malformed.
 */
public sealed interface TypedReply {
  /** Adds the facts in their stored form. */
  void write(Map<String, String> facts);

  default Map<String, String> toFacts() {
    Map<String, String> facts = new TreeMap<>();
    write(facts);
    return facts;
  }

  /** The reply to an order that only succeeds or fails. */
  record Nothing() implements TypedReply {
    @Override
    public void write(Map<String, String> facts) {}
  }

  /**
   * @param replacesCommand whether the server's archive_command fills another archive
   * @param hasTimeout whether archive_timeout is set
   * @param backups how many the stanza has
   */
  record RepositoryCheck(
      boolean replacesCommand, boolean hasTimeout, long backups, Optional<OtherOwner> otherOwner)
      implements TypedReply {
    /**
     * Another cluster that has used the stanza for the same database.
     *
     * @param history its latest history, in words
     * @param idle whether it has archived no commit since this database was restored
     */
    public record OtherOwner(String history, boolean idle) {}

    @Override
    public void write(Map<String, String> facts) {
      facts.put("replaces", Boolean.toString(replacesCommand));
      facts.put("timeout", Boolean.toString(hasTimeout));
      facts.put("backups", Long.toString(backups));
      otherOwner.ifPresent(owner -> {
        facts.put("original", owner.history());
        facts.put("idle", Boolean.toString(owner.idle()));
      });
    }

    public static RepositoryCheck read(Order.Reply reply) {
      return new RepositoryCheck(
          isTrue(reply, "replaces"),
          isTrue(reply, "timeout"),
          reply.number("backups"),
          optional(reply, "original").map(words -> new OtherOwner(words, isTrue(reply, "idle"))));
    }
  }

  /**
   * @param archiveMode that of the running server; empty if it does not answer
   */
  record StanzaCheck(Optional<String> archiveMode) implements TypedReply {
    @Override
    public void write(Map<String, String> facts) {
      archiveMode.ifPresent(mode -> facts.put("archive-mode", mode));
    }

    static StanzaCheck read(Order.Reply reply) {
      return new StanzaCheck(optional(reply, "archive-mode"));
    }
  }

  /**
   * @param steps the sentences that state the retention, and the backups that it deletes
   */
  record ExpiryPlan(List<String> steps) implements TypedReply {
    @Override
    public void write(Map<String, String> facts) {
      facts.put("plan", String.join("\n", steps));
    }

    static ExpiryPlan read(Order.Reply reply) {
      return new ExpiryPlan(reply.lines("plan"));
    }
  }

  /**
   * @param ended in seconds since 1970
   */
  record TakenBackup(String label, long ended) implements TypedReply {
    @Override
    public void write(Map<String, String> facts) {
      facts.put("backup", label);
      facts.put("ended", Long.toString(ended));
    }

    public static TakenBackup read(Order.Reply reply) {
      return new TakenBackup(reply.text("backup"), reply.number("ended"));
    }
  }

  /** The reply to a verification. After a dry run, its recovery is only planned. */
  record Verification(Recovery recovery, History history) implements TypedReply {
    @Override
    public void write(Map<String, String> facts) {
      recovery.write(facts);
      history.write(facts);
    }

    static Verification read(Order.Reply reply) {
      return new Verification(Recovery.read(reply), History.read(reply));
    }
  }

  /**
   * @param choice empty unless the server leads the cutover
   * @param archived whether the present database is known to be restorable from its repository;
   *     empty unless the server leads a restore in place
   * @param slots the clients' replication slots on the server
   */
  record RestoreCheck(
      Recovery planned, Optional<Choice> choice, Optional<Boolean> archived, List<String> slots)
      implements TypedReply {
    @Override
    public void write(Map<String, String> facts) {
      planned.write(facts);
      choice.ifPresent(chosen -> chosen.write(facts));
      archived.ifPresent(known -> facts.put("archived", known.toString()));
      facts.put("slots", String.join(",", slots));
    }

    static RestoreCheck read(Order.Reply reply, boolean leads) throws MalformedException {
      if (leads) {
        requireText(reply, "backup");
        requireNumber(reply, "bytes");
        requireText(reply, "system");
        requireNumber(reply, "timeline");
        requireNumber(reply, "highest");
        requireText(reply, "history");
      }
      return new RestoreCheck(
          Recovery.read(reply),
          Choice.read(reply),
          optional(reply, "archived").map("true"::equals),
          words(reply, "slots", ","));
    }
  }

  /**
   * @param recovery only planned, unless the server leads a restore beside the present database
   * @param choice empty unless the server leads the cutover
   */
  record PreparedRestore(Recovery recovery, Optional<Choice> choice) implements TypedReply {
    @Override
    public void write(Map<String, String> facts) {
      recovery.write(facts);
      choice.ifPresent(chosen -> chosen.write(facts));
    }

    static PreparedRestore read(Order.Reply reply) {
      return new PreparedRestore(Recovery.read(reply), Choice.read(reply));
    }
  }

  /**
   * The reply to the check of an upgrade. It has only the versions if they are the same.
   *
   * @param overwritesArchive whether the new version could overwrite files in the WAL archive
   * @param seconds how long pg_upgrade took; empty unless the server leads the cutover
   */
  record Rehearsal(long from, long to, boolean overwritesArchive, OptionalLong seconds)
      implements TypedReply {
    @Override
    public void write(Map<String, String> facts) {
      facts.put("from", Long.toString(from));
      facts.put("to", Long.toString(to));
      if (from != to) {
        facts.put("overwrites", Boolean.toString(overwritesArchive));
      }
      seconds.ifPresent(taken -> facts.put("seconds", Long.toString(taken)));
    }

    static Rehearsal read(Order.Reply reply, boolean leads) throws MalformedException {
      long from = requireNumber(reply, "from");
      long to = requireNumber(reply, "to");
      return new Rehearsal(
          from,
          to,
          from != to && !requireText(reply, "overwrites").equals("false"),
          from != to && leads
              ? OptionalLong.of(requireNumber(reply, "seconds"))
              : OptionalLong.empty());
    }
  }

  /**
   * The only fact that the reply to a failed order keeps. It may accompany any other reply.
   *
   * @param labels the backups whose files a restore has found damaged
   */
  record DamagedBackups(List<String> labels) implements TypedReply {
    @Override
    public void write(Map<String, String> facts) {
      if (!labels.isEmpty()) {
        facts.put("unrestorable", String.join(" ", labels));
      }
    }

    static DamagedBackups read(Order.Reply reply) {
      return new DamagedBackups(words(reply, "unrestorable", " "));
    }
  }

  /**
   * The recovery of a backup, as a part of several replies.
   *
   * @param lsn where it has ended; empty if it is only planned
   * @param lastCommit the time of the last commit that it has replayed, if there is one
   * @param began when the backup began; empty if the recovery is only planned, or if the agent does
   *     not report the times
   */
  record Recovery(
      String backup,
      long bytes,
      String lsn,
      Optional<Instant> lastCommit,
      Optional<Instant> began) {
    public static Recovery planned(String backup, long bytes) {
      return new Recovery(backup, bytes, "", Optional.empty(), Optional.empty());
    }

    private void write(Map<String, String> facts) {
      facts.put("backup", backup);
      facts.put("bytes", Long.toString(bytes));
      if (!lsn.isEmpty()) {
        facts.put("lsn", lsn);
        facts.put("last-commit", lastCommit.map(Instant::toString).orElse(""));
      }
      began.ifPresent(time -> facts.put("began", time.toString()));
    }

    private static Recovery read(Order.Reply reply) {
      Optional<Instant> lastCommit;
      Optional<Instant> began;
      try {
        lastCommit = optional(reply, "last-commit").map(Instant::parse);
        began = optional(reply, "began").map(Instant::parse);
      } catch (DateTimeException _) {
        // By itself, the beginning would say that no commit was replayed.
        lastCommit = Optional.empty();
        began = Optional.empty();
      }
      return new Recovery(
          reply.text("backup"), reply.number("bytes"), reply.text("lsn"), lastCommit, began);
    }
  }

  /**
   * The timelines that a recovery follows.
   *
   * @param timeline the last of them
   * @param description all of them, in words
   * @param lastArchived the time of their last commit, in words; empty if there is none since the
   *     backup
   */
  record History(long timeline, String description, Optional<String> lastArchived) {
    private void write(Map<String, String> facts) {
      facts.put("timeline", Long.toString(timeline));
      facts.put("history", description);
      lastArchived.ifPresent(time -> facts.put("last-archived", time));
    }

    private static History read(Order.Reply reply) {
      return new History(
          reply.number("timeline"), reply.text("history"), optional(reply, "last-archived"));
    }
  }

  /**
   * What the server that leads a restore has chosen from the archive.
   *
   * @param system the identifier of the backup's database
   * @param highest the highest timeline in the archive
   */
  record Choice(String system, long highest, History history) {
    private void write(Map<String, String> facts) {
      facts.put("system", system);
      facts.put("highest", Long.toString(highest));
      history.write(facts);
    }

    private static Optional<Choice> read(Order.Reply reply) {
      return optional(reply, "system")
          .map(system -> new Choice(system, reply.number("highest"), History.read(reply)));
    }
  }

  private static Optional<String> optional(Order.Reply reply, String name) {
    return Optional.of(reply.text(name)).filter(text -> !text.isEmpty());
  }

  private static boolean isTrue(Order.Reply reply, String name) {
    return reply.text(name).equals("true");
  }

  private static List<String> words(Order.Reply reply, String name, String separator) {
    return Stream.of(reply.text(name).split(separator)).filter(word -> !word.isEmpty()).toList();
  }

  private static String requireText(Order.Reply reply, String name) throws MalformedException {
    return optional(reply, name).orElseThrow(() -> missing(name));
  }

  private static long requireNumber(Order.Reply reply, String name) throws MalformedException {
    if (reply.number(name) == Text.UNKNOWN) {
      throw missing(name);
    }
    return reply.number(name);
  }

  private static MalformedException missing(String name) {
    return new MalformedException("no valid value for \"" + name + "\"");
  }
}
