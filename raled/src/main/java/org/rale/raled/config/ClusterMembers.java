package org.rale.raled.config;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.RaleConfig.Founder;
import org.rale.raft.Membership;
import org.rale.request.Limits;
import org.rale.settings.BadValueException;
import org.rale.settings.Kind;
import org.rale.settings.Kinds;

/** Parses {@code cluster_members}: the nodes that found the cluster together. */
final class ClusterMembers {
  static final String FORM = "id:name:ip:rale_port:dstore_port";

  /** Matches one member. Its host is an IPv6 address in brackets, or has no colon. */
  private static final Pattern MEMBER =
      Pattern.compile("([^:]*):([^:]*):(\\[[^\\]]*]|[^:\\[\\]]*):([^:]*):([^:]*)");

  private static final Pattern SHORT_MEMBER =
      Pattern.compile("[^:]+:(\\[[^\\]]+]|[^:\\[\\]]+):[0-9]+");

  static final Kind<List<Founder>> KIND =
      new Kind<>(
          FORM + " for each member, separated by commas, with IPv6 addresses in brackets",
          FORM + ", ...",
          ClusterMembers::parse);

  private static final Kind<Integer> ID = Kinds.number(1, Limits.MAX_NODE_ID, "");
  private static final Kind<Integer> PORT = Kinds.number(1, 65535, "");

  private ClusterMembers() {}

  /**
   * Whether the list has the C project's form, name:ip:port, which is too little to found a
   * cluster.
   */
  static boolean isShortForm(String text) {
    return Stream.of(text.split(",", -1))
        .allMatch(member -> SHORT_MEMBER.matcher(member.strip()).matches());
  }

  private static List<Founder> parse(String text) throws BadValueException {
    List<Founder> founders = new ArrayList<>();
    if (!text.isBlank() && !isShortForm(text)) {
      for (String member : text.split(",", -1)) {
        Founder founder = member(member.strip());
        for (Founder earlier : founders) {
          checkDifferent(earlier, founder);
        }
        founders.add(founder);
      }
    }
    if (founders.size() > Membership.MAX_MEMBERS) {
      throw new BadValueException(
          "There are %s members: expected at most %s."
              .formatted(founders.size(), Membership.MAX_MEMBERS));
    }
    return List.copyOf(founders);
  }

  private static Founder member(String text) throws BadValueException {
    Matcher parts = MEMBER.matcher(text);
    if (!parts.matches()) {
      throw new BadValueException(
          "The member \"" + text + "\" is not of the form " + FORM + "; IPv6 needs brackets.");
    }
    return new Founder(
        part(ID, "id", parts.group(1), text),
        part(Kinds.NODE_NAME, "name", parts.group(2), text),
        part(HostKinds.PEER, "address", parts.group(3), text),
        part(PORT, "rale_port", parts.group(4), text),
        part(PORT, "dstore_port", parts.group(5), text));
  }

  private static <T> T part(Kind<T> kind, String name, String text, String member)
      throws BadValueException {
    try {
      return kind.parse(text.strip());
    } catch (BadValueException e) {
      String reason = e.reason() == null ? "expected " + kind.expected() + "." : e.reason();
      throw new BadValueException(
          "In the member \"%s\" the %s is \"%s\": %s"
              .formatted(member, name, text.strip(), reason));
    }
  }

  private static void checkDifferent(Founder one, Founder other) throws BadValueException {
    if (one.id() == other.id()) {
      throw new BadValueException("Two members have the id " + one.id() + ".");
    }
    if (one.name().equals(other.name())) {
      throw new BadValueException("Two members have the name " + one.name() + ".");
    }
    if (one.host().equals(other.host())
        && (one.ralePort() == other.ralePort() || one.dstorePort() == other.dstorePort())) {
      throw new BadValueException(
          "The members %s and %s share a port on %s.".formatted(one.id(), other.id(), one.host()));
    }
  }
}
