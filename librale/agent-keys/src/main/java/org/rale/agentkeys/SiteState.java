package org.rale.agentkeys;

import java.util.Map;

/**
 * Whether a site writes or follows, and since which change (P-17).
 *
 * @param number rises with each promotion and each demotion of the site, above the number of the
 *     other site too. It is odd at the first site and even at the second, so the two never tie
 */
public record SiteState(Role role, long number) {

  public static final SiteState NONE = new SiteState(Role.UNPAIRED, 0);

  /** The names are stored, and appear in JSON. */
  public enum Role {
    /** The cluster has no other site. */
    UNPAIRED,
    WRITING,
    FOLLOWING,
    /**
     * A following site that has a primary for a rehearsal (P-24). It neither {@link #writes} nor
     * {@link #follows}, keeps its number, and tells the other site that it follows.
     */
    DRILL;

    public String word() {
      return Text.word(this);
    }
  }

  /**
   * Reverses {@link #encode}. A role that this release does not know counts as following, so that
   * no server is promoted on a guess.
   */
  public static SiteState parse(Map<String, String> fields) {
    return new SiteState(
        Text.constant(fields.getOrDefault("role", ""), Role.FOLLOWING),
        Math.max(0, Text.number(fields.getOrDefault("number", ""))));
  }

  public String encode() {
    return "role=" + role.word() + " number=" + number;
  }

  public boolean writes() {
    return role == Role.WRITING;
  }

  public boolean follows() {
    return role == Role.FOLLOWING;
  }

  public boolean isDrill() {
    return role == Role.DRILL;
  }

  /** Returns the state that the other site is to see, which a drill does not change. */
  public SiteState shown() {
    return isDrill() ? new SiteState(Role.FOLLOWING, number) : this;
  }

  /** Returns whether this site was promoted after the other one, and has not been demoted since. */
  public boolean supersedes(SiteState other) {
    return writes() && other.writes() && number > other.number;
  }

  /** Returns whether both sites follow, and this is the one that may promote without force. */
  public boolean mayPromoteBeside(SiteState other) {
    return follows() && other.follows() && number < other.number;
  }
}
