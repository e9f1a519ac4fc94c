package org.rale.request;

import java.util.ArrayList;
import java.util.List;
import org.rale.request.Response.Field;

/**
 * A member of the cluster, as one node sees it. That node is called "this node" here.
 *
 * @param role leader, follower, candidate, learner or unknown
 * @param online whether this node hears the member
 * @param incarnation the incarnation that the membership has for the member, 0 if the reply does
 *     not say
 * @param lost whether this node leads and ignores the member, because the member's disk has
 *     forgotten entries that it had acknowledged (S-06)
 * @param path what this node has measured of the network path to the member
 * @param matchIndex the last log entry that the member is known to have, -1 if this node does not
 *     lead
 * @param lag how many entries the member lacks, -1 if this node does not lead or has not learnt
 *     that in its term
 */
public record NodeInfo(
    int id,
    String name,
    String host,
    int ralePort,
    int dstorePort,
    String role,
    boolean online,
    long incarnation,
    boolean lost,
    PathInfo path,
    long matchIndex,
    long lag) {
  /** The value of {@code matchIndex} and {@code lag} if this node does not lead. */
  public static final long UNKNOWN = -1;

  /** A {@code lag} above this exceeds what a busy leader normally has in flight. */
  public static final long FAR_BEHIND = 50_000;

  /** Creates a member without measurements. */
  public NodeInfo(
      int id,
      String name,
      String host,
      int ralePort,
      int dstorePort,
      String role,
      boolean online,
      long incarnation,
      boolean lost) {
    this(
        id,
        name,
        host,
        ralePort,
        dstorePort,
        role,
        online,
        incarnation,
        lost,
        PathInfo.NOTHING,
        UNKNOWN,
        UNKNOWN);
  }

  /** Creates a member of which only this much is known. */
  public NodeInfo(
      int id, String name, String host, int ralePort, int dstorePort, String role, boolean online) {
    this(id, name, host, ralePort, dstorePort, role, online, 0, false);
  }

  /** Returns the known measurements, with the names that LIST and STATUS use. */
  public List<Field> measured() {
    List<Field> fields = new ArrayList<>(path.fields());
    if (matchIndex != UNKNOWN) {
      fields.add(Field.of("match_index", matchIndex));
    }
    if (lag != UNKNOWN) {
      fields.add(Field.of("lag", lag));
    }
    return fields;
  }
}
