package org.rale.pg.rules.model;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.Update;
import org.slf4j.event.Level;

/** What an {@code Agent} wants done. Actions are begun in order, and none is waited for. */
public sealed interface Action {
  /**
   * Talks to the store: applies the update, renews the lease, and reads the cluster, in this order.
   * If the update fails with an error, the rest is still done. It yields {@link
   * AgentInput.Exchanged}, {@link AgentInput.LeaseEnded} or {@link AgentInput.StoreFailed}. At most
   * one is under way.
   *
   * @param lease 0 asks for a new lease of {@link Policy#ttlMs}
   * @param renew false omits the renewal; never with a new lease
   */
  record Exchange(long lease, boolean renew, @Nullable Update update) implements Action {}

  /**
   * Carries out the commands, then looks at the server; yields {@link AgentInput.Polled}. At most
   * one is under way.
   */
  record Poll(List<Command> commands) implements Action {}

  /**
   * Tells the present or next guard when to kill PostgreSQL. It takes effect before later actions.
   *
   * @param at by the clock of {@code Agent.step}; {@link #NONE} if the server is a standby. Then
   *     the guard kills it as soon as it is promoted
   */
  record Deadline(long at) implements Action {
    public static final long NONE = -1;
  }

  /**
   * Puts the present or next guard on a short lease, in place of its {@link Deadline}. It takes
   * effect before later actions.
   *
   * <p>The lease lasts until {@code until}, or for {@link #LENGTH_MS} after the guard sent the
   * questions that {@code required} of the grantors answered with {@code term}, whichever is later.
   * The guard asks each ten times a second. While the lease has run out, it keeps all processes of
   * PostgreSQL frozen, and after {@link Policy#ttlMs} of that it kills them.
   *
   * @param until by the clock of {@code Agent.step}. It may be earlier than the last one
   * @param grantors the standbys to ask; answers of any other count for nothing from now on
   */
  record ShortLease(long until, long term, List<Address> grantors, int required) implements Action {
    public static final long LENGTH_MS = 400;

    /** Makes the deadline apply again. */
    public static final ShortLease NONE = new ShortLease(-1, 0, List.of(), 0);
  }

  /**
   * Kills all processes of PostgreSQL and ends the guard, even while a poll hangs; yields {@link
   * AgentInput.ServerChanged}.
   */
  record Fence() implements Action {}

  /**
   * Writes and syncs a new block on the file systems of the data and of the WAL, independently of
   * polls; yields {@link AgentInput.DiskProbed}, however long that takes. At most one is under way.
   */
  record ProbeDisk() implements Action {}

  /**
   * Asks raled on the other machines to connect to the PostgreSQL ports of the cluster's servers;
   * yields {@link AgentInput.Witnessed} within {@link #TIMEOUT_MS}. At most one is under way.
   */
  record AskWitnesses() implements Action {
    public static final long TIMEOUT_MS = 600;
  }

  /**
   * Makes the PgBouncers hold back their clients; yields {@link AgentInput.PoolersAnswered}. At
   * most one action on them is under way.
   *
   * @param notAfter by the clock of {@code Agent.step}. No pause begins later, since another agent
   *     may have resumed them by then
   */
  record PausePoolers(long notAfter) implements Action {}

  /** Lets the PgBouncers go on, whether they are paused or not; see {@link PausePoolers}. */
  record ResumePoolers() implements Action {}

  /**
   * Asks a server of the other site for its report; yields {@link AgentInput.SiteReplied} within
   * {@link SiteReply#TIMEOUT_MS}. At most one is under way for each address.
   */
  record AskSite(Address server) implements Action {}

  /**
   * Writes the mark durably, and then replaces the report that PostgreSQL serves to the other site;
   * yields {@link AgentInput.SitePublished}. At most one is under way. From this action on,
   * commands and jobs log in to the mark's remote servers as to the other site.
   *
   * @param report null removes the report, as a start of PostgreSQL does too
   */
  record PublishSite(SiteMark mark, @Nullable ServerReport report) implements Action {}

  /** Begins a job; yields {@link AgentInput.JobEnded}. */
  record Run(Job job) implements Action {}

  /** Ends the running job early. It still yields {@link AgentInput.JobEnded}. */
  record Cancel() implements Action {}

  /** Runs on_promote. The guard runs on_demote. */
  record Promoted(long token) implements Action {}

  /**
   * Keeps the roster on the disk, for the next agent. If its shared settings have changed, they are
   * applied, and {@link AgentInput.Reconfigured} follows.
   */
  record Remember(Roster roster) implements Action {}

  /**
   * Tells the next agent whether sessions certainly obey synchronous_standby_names: see {@code
   * SyncSetting}. It takes effect before later actions.
   */
  record RememberSync(boolean obeyed) implements Action {}

  record Log(Level level, String message) implements Action {}

  /**
   * Logs a change of state at the level DEBUG; {@code Transitions} lists them all.
   *
   * @param subject "role", or the name of a procedure
   */
  record Transition(String subject, String from, String to, String reason) implements Action {
    public String message() {
      return subject + ": " + from + " -> " + to + ": " + reason;
    }
  }

  /**
   * Ends the agent. No other action follows.
   *
   * @param revoke a lease to revoke first, if the store answers; 0 for none
   */
  record Exit(int code, long revoke) implements Action {}
}
