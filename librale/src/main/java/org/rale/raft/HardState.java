package org.rale.raft;

/**
 * The term and vote, which a node must never lose (figure 2, "persistent state").
 *
 * @param votedFor the candidate that got this node's vote in this term, or 0
 */
public record HardState(long term, int votedFor) {
  public static final HardState INITIAL = new HardState(0, 0);

  /**
   * The vote of a superseded disk, which tells its file from any other copy of the same log. It is
   * the highest node id, so that every release reads it, and is used only if no member has that id.
   * It may replace a vote, since it can elect nobody.
   */
  public static final int RETIRED = 10_000;
}
