package org.rale.ralectrl.db;

import java.util.Locale;
import java.util.stream.Collectors;
import org.rale.protocol.JsonLine;
import org.rale.raft.Member;
import org.rale.raft.Membership;

/** Formats the members of a cluster. */
final class MemberFormat {
  private MemberFormat() {}

  /** Returns the members in the format of the setting cluster_members. Learners are marked. */
  static String text(Membership membership) {
    return membership.isEmpty()
        ? "none"
        : membership.members().stream().map(MemberFormat::text).collect(Collectors.joining(", "));
  }

  static String text(Member member) {
    String host = member.host().contains(":") ? "[" + member.host() + "]" : member.host();
    return "%d:%s:%s:%d:%d%s"
        .formatted(
            member.id(),
            member.name(),
            host,
            member.ralePort(),
            member.dstorePort(),
            member.voter() ? "" : " (learner)");
  }

  static JsonLine json(JsonLine line, Membership membership) {
    line.name("members").open('[');
    for (Member member : membership.members()) {
      line.open('{')
          .field("id", member.id())
          .field("name", member.name())
          .field("ip", member.host())
          .field("rale_port", member.ralePort())
          .field("dstore_port", member.dstorePort())
          .field("incarnation", hex(member.incarnation()))
          .field("voter", member.voter())
          .close('}');
    }
    return line.close(']');
  }

  /** Formats a cluster id or an incarnation as in STATUS and in the logs. */
  static String hex(long id) {
    return String.format(Locale.ROOT, "%016x", id);
  }
}
