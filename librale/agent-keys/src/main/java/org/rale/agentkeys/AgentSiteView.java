package org.rale.agentkeys;

import java.util.List;

/**
 * What an agent reports about the two sites.
 *
 * @param marked the number of the site's state that the server has on its disk; 0 if none
 * @param remote the servers of the other site, ordered by name
 * @param lossSeconds for how many seconds the writing site has had WAL that the following site
 *     lacks. A primary counts the most advanced remote server, and a following server counts
 *     itself. It is {@link Text#UNKNOWN} on other servers, and if this agent has had no answer
 * @param received while the site chooses its first primary, how much of the other site's WAL the
 *     server has, or of its own site's if that has not followed since its demotion; otherwise
 *     {@link Position#ZERO}
 * @param primaryLost whether the site follows, and this agent has found no primary for a minute
 * @param unasked whether no agent of the other site has a session with this server
 */
public record AgentSiteView(
    long marked,
    List<Remote> remote,
    long lossSeconds,
    Position received,
    boolean primaryLost,
    boolean unasked) {

  /** The status of an agent whose cluster has no other site. */
  public static final AgentSiteView NONE =
      new AgentSiteView(0, List.of(), Text.UNKNOWN, Position.ZERO, false, false);

  public AgentSiteView {
    remote = List.copyOf(remote);
  }

  /**
   * A server of the other site, as it has last answered this agent.
   *
   * @param position {@link Position#ZERO} without an answer
   * @param silence why it has not answered; empty if it has
   */
  public record Remote(String name, Condition condition, Position position, String silence) {}

  /** The names are stored, and appear in JSON. Of two answers, the one listed first counts. */
  public enum Condition {
    /** The server accepts writes. */
    PRIMARY,
    /** A standby that receives WAL, from either site. */
    STREAMING,
    /** A standby that receives no WAL. */
    WAITING,
    /** The server takes part in a drill, or still has the data of one. */
    DRILL,
    /** The server runs, but replies with an error, such as that it has too many clients. */
    FAILING,
    /**
     * The remote agent is connected to this server, but its PostgreSQL does not answer, as in a
     * clone.
     */
    PREPARING,
    /** The server has refused the sites' login. */
    REJECTING,
    UNREACHABLE,
    /** The server has not been asked yet, or the condition is one of a later release. */
    UNKNOWN;

    public String word() {
      return Text.word(this);
    }
  }
}
