package org.rale.raled.authority;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.access.Invitations;
import org.rale.raled.members.MemberAddress;
import org.rale.request.AccessRequest;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.NodeInfo;

/**
 * Where a joining node fits in.
 *
 * @param replaced the member to remove first, which is down; null if there is none
 */
record Placement(int nodeId, String name, @Nullable NodeInfo replaced) {
  /**
   * @param earlier the claim of an earlier attempt of this machine, or null
   */
  static Placement of(
      AccessRequest.Join join,
      Invitations.@Nullable Claim earlier,
      Invitations invitations,
      MemberSurvey survey)
      throws RefusalException {
    int id =
        earlier == null
            ? Math.max(invitations.lastNodeId(), survey.highestId()) + 1
            : earlier.nodeId();
    if (id > Limits.MAX_NODE_ID) {
      throw refusal(
          "node id " + Limits.MAX_NODE_ID + ", the highest, has been used",
          "choose a free id, and add the node with ADD");
    }
    NodeInfo replaced = replaced(join, survey);
    if (replaced != null && survey.answers(replaced)) {
      throw refusal(
          describe(replaced) + " is running, and a live member is never replaced",
          replaced.name().equals(join.replace())
              ? "choose another --name or address, or stop that member first"
              : "choose another --name or address");
    }
    if (replaced != null && survey.isHeard(replaced)) {
      throw new RefusalException(
          ErrorCode.TIMEOUT,
          describe(replaced) + " does not answer, but other members still hear it",
          "try again when LIST shows it offline on all nodes");
    }
    // A member that does not answer may only be restarting.
    if (replaced != null && !replaced.name().equals(join.replace())) {
      throw refusal(
          describe(replaced) + " has the same name or address, and does not answer",
          "if it is gone for good, use --replace "
              + replaced.name()
              + "; otherwise choose another --name or address");
    }
    Set<String> taken = new HashSet<>();
    survey.members().stream()
        .filter(member -> !member.equals(replaced))
        .forEach(member -> taken.add(member.name()));
    // Other machines may be joining at this moment.
    invitations.open().stream()
        .map(Invitations.Invitation::claim)
        .filter(claim ->
            claim != null
                && claim.nodeId() != id
                && !claim.address().equals(address(join))
                && (replaced == null || claim.nodeId() != replaced.id()))
        .forEach(claim -> taken.add(Objects.requireNonNull(claim).name()));
    return new Placement(
        id,
        join.rename() && taken.contains(join.name()) ? numbered(join.name(), id) : join.name(),
        replaced);
  }

  private static @Nullable NodeInfo replaced(AccessRequest.Join join, MemberSurvey survey)
      throws RefusalException {
    List<NodeInfo> found = new ArrayList<>();
    for (NodeInfo member : survey.members()) {
      boolean samePort =
          member.ralePort() == join.ralePort() || member.dstorePort() == join.dstorePort();
      if (member.name().equals(join.replace()) || (isOnHost(member, join) && samePort)) {
        found.add(member);
      }
    }
    boolean byNameAlone = found.isEmpty() && join.replace() == null;
    for (NodeInfo member : survey.members()) {
      // Nodes on one machine, and cloned machines, share a host name without replacing each other.
      if (member.name().equals(join.name())
          && !found.contains(member)
          && (!join.rename()
              || (byNameAlone && !survey.answers(member) && !isOnHost(member, join)))) {
        found.add(member);
      }
    }
    if (found.size() > 1) {
      throw refusal(
          "the name, the address and --replace point to different members: "
              + found.stream().map(Placement::describe).collect(Collectors.joining(", ")),
          found.stream()
              .filter(survey::isDown)
              .findFirst()
              .map(down ->
                  "choose another --name or address, or REMOVE %s first if it is gone for good"
                      .formatted(down.id()))
              .orElse("choose another --name or address"));
    }
    return found.isEmpty() ? null : found.getFirst();
  }

  private static boolean isOnHost(NodeInfo member, AccessRequest.Join join) {
    return member.host().equalsIgnoreCase(join.host());
  }

  private static String numbered(String name, int id) {
    String suffix = "-" + id;
    return name.substring(0, Math.min(name.length(), Limits.MAX_NAME_CHARS - suffix.length()))
        + suffix;
  }

  static String address(AccessRequest.Join join) {
    return new MemberAddress(join.host(), join.dstorePort()).toString();
  }

  private static String describe(NodeInfo member) {
    return "node %s (%s at %s)".formatted(member.id(), member.name(), MemberSurvey.address(member));
  }

  private static RefusalException refusal(String message, String hint) {
    return new RefusalException(ErrorCode.MEMBERSHIP_REFUSED, message, hint);
  }
}
