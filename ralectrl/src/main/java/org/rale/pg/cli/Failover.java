package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.List;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Member;
import org.rale.postgres.Position;
import org.rale.postgres.Text;
import org.rale.postgres.Update;
import org.rale.ralectrl.output.Failure;

/** The command failover: lets a standby be promoted although it may lack commits. */
final class Failover {
  private static final long HANDOVER_MS = 30_000;

  private Failover() {}

  static void run(Session session, Arguments arguments) throws Failure, InterruptedException {
    ClusterState state = session.store.read();
    Member target = target(state, arguments.to());
    for (String line : consequences(state, target)) {
      session.terminal.out().println(line);
    }
    if (!arguments.yes()) {
      session.terminal.confirm("Promote " + target.name() + "?");
      // The answer may have taken long. The conditions of the update cover the other keys.
      target(session.store.read(), target.name());
    }
    session.write(update(state, target));
    session.hide(target);
    Switchover.announce(session, Switchover.awaitPrimary(session, session.next()), target.name());
  }

  private static Member target(ClusterState state, String name) throws Failure {
    // The lock in a restored store is that of the backup.
    if (state.has(Key.PRIMARY) && !state.isRestored()) {
      throw Session.failure(
          state.holder() + " holds the lock: use rale-pg switchover, which loses nothing");
    }
    Switchover.requireNoMaintenance(state);
    Member target = state.member(name);
    if (target == null
        || target.state() != Member.State.REPLICA
        || target.timeline() <= 0
        || Math.min(target.lsn(), target.replayed()) <= 0) {
      throw Session.failure(name + " is not a running standby; see rale-pg status");
    }
    if (!target.mayLead()) {
      throw Session.failure(
          name + " has may_lead = off: change that, and run rale-pg reload there");
    }
    return target;
  }

  /** Returns, in sentences, what the cluster loses if the target is promoted. */
  static List<String> consequences(ClusterState state, Member target) {
    List<String> lines = new ArrayList<>();
    Position has = target.position();
    lines.add(target.name() + " has WAL up to " + has + ".");
    if (state.isRestored()) {
      lines.add("raled was restored, so it does not know what the last primary acknowledged.");
    } else {
      addReports(lines, state, has);
    }
    for (Member other : state.members()) {
      if (other.position().isAfter(has)) {
        lines.add(other.name() + " has more WAL, up to " + other.position() + ".");
      }
    }
    for (KnownServer missing : Health.missing(state)) {
      lines.add(missing.name() + " is missing, and may have more WAL.");
    }
    if (state.isRestored()) {
      lines.add("Stop each missing server first: it may still be running as the primary.");
    } else if (state.term() != 0) {
      lines.add(
          "Failover is fast, so "
              + state.syncPrimary()
              + " may still be running without the lock, with standbys that are missing here."
              + " Stop it first, or two servers will accept writes.");
    }
    return lines;
  }

  private static void addReports(List<String> lines, ClusterState state, Position has) {
    lines.add(
        state.position().timeline() == 0
            ? "No position of the last primary is on record."
            : compare(has, state.position(), "The last primary reported"));
    KnownServer reporter = state.reporter();
    if (reporter != null
        && reporter.acknowledged().isAfter(has)
        && !reporter.acknowledged().equals(state.position())) {
      lines.add(compare(has, reporter.acknowledged(), "It acknowledged commits up to"));
    }
    lines.add("Writes after its last report are unknown, and may be lost too.");
  }

  private static String compare(Position has, Position known, String subject) {
    String verdict;
    if (!known.isAfter(has)) {
      verdict = "none of that is missing";
    } else if (known.timeline() != has.timeline()) {
      verdict = "all that was written on that timeline would be lost";
    } else {
      verdict = "at least " + Text.size(known.lsn() - has.lsn()) + " of WAL would be lost";
    }
    return subject + " " + known + ": " + verdict + ".";
  }

  /** Removes every record that keeps the target from being promoted, and lets it go first. */
  static Update update(ClusterState state, Member target) {
    long abandoned = Math.max(state.get(Key.TIMELINE).number(), state.position().timeline());
    // A standby that was promoted by hand has replayed WAL beyond the position that it reports.
    long reached = Math.min(target.lsn(), target.replayed());
    Update update =
        Update.NONE
            .ifUnchanged(state, Key.PRIMARY, Key.LAST, Key.SYNC, Key.POSITION, Key.PAUSE)
            .put(Key.POSITION, new Position(target.timeline(), reached).encode())
            .put(Key.ABANDONED, abandoned)
            .putFor(Key.HANDOVER, target.name(), HANDOVER_MS);
    return state.has(Key.SYNC) ? update.put(Key.SYNC, target.name() + " -") : update;
  }
}
