package org.rale.agentkeys;

/**
 * What two sites have agreed on, as one of them has it.
 *
 * @param id random, and the same at both sites. Answers of another pairing do not count
 * @param first whether this is the site at which {@code rale-pg site add} was run
 * @param timeline the highest timeline before the pairing. The first site has written all of these
 * @param salt random. The sites' password is derived from it and from a secret in the database
 */
public record Pairing(String id, boolean first, long timeline, String salt) {

  public static final Pairing NONE = new Pairing("", true, 0, "");

  /** The role of PostgreSQL with which each site logs in to the other. */
  public static final String LOGIN = "rale_site";

  /** Returns the lowest number above this one that belongs to this site. */
  public long next(long number) {
    return isOwn(number + 1) ? number + 1 : number + 2;
  }

  /** Returns whether a promotion at this site, and not at the other, begins such a timeline. */
  public boolean ownsTimeline(long number) {
    return number <= timeline ? first : isOwn(number);
  }

  private boolean isOwn(long number) {
    return (number % 2 == 1) == first;
  }

  /** Returns the same pairing as the other site has it. */
  public Pairing opposite() {
    return new Pairing(id, !first, timeline, salt);
  }

  /**
   * Returns the application_name under which a server streams from the other site. No server can
   * have such a name, so its acknowledgments never release a commit (P-19).
   */
  public static String receiverName(String node) {
    return "site." + node;
  }
}
