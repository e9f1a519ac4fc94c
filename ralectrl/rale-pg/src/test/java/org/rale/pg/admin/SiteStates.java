package org.rale.pg.admin;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.States;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteReply;

/** The keys, answers and token of a pairing, for the tests of the commands. */
public final class SiteStates {
  public static final Address REMOTE = new Address("far1", 5432);

  public static final SiteToken TOKEN =
      new SiteToken(
          new Pairing("p1", true, 2, "s1"),
          "5ecre7",
          new OtherSite(new SiteState(SiteState.Role.WRITING, 1), Map.of("pg1", REMOTE)),
          "71",
          15,
          new SiteState(SiteState.Role.FOLLOWING, 0),
          true,
          Map.of(),
          false);

  private SiteStates() {}

  /** Returns the key site of the pairing of {@link #TOKEN}. Odd numbers are the first site's. */
  public static String site(String role, int number) {
    return "site=version=1 role=%s number=%d serial=1 pairing=p1 side=%s paired-on=2 salt=s1"
        .formatted(role, number, number % 2 == 1 ? "first" : "second");
  }

  public static String other(String role, int number) {
    return "other-site=version=1 role=%s number=%d servers=pg1/%s".formatted(role, number, REMOTE);
  }

  /** Returns the details of an agent that has this mark, and sees the remote pg1 in this way. */
  public static String agent(String node, int marked, String condition) {
    String plain = States.details(Inventory.NONE);
    return ("detail/node/%s=%s,\"site\":{\"marked\":%d,\"timeline\":0,\"lsn\":0,\"remote\":[{\"name\":"
                + "\"pg1\",\"condition\":\"%s\",\"silence\":\"\",\"timeline\":2,\"lsn\":9}]}}")
        .formatted(node, plain.substring(0, plain.lastIndexOf('}')), marked, condition);
  }

  /** Returns a second site whose only server, pg2, streams from the first, with these changes. */
  public static ClusterState following(String... changes) {
    Stream<String> keys =
        Stream.of(
            "system=71",
            "timeline=2",
            "sync=other.site",
            site("following", 2),
            other("writing", 1),
            States.STANDBY,
            agent("pg2", 2, "primary"));
    return States.of(Stream.concat(keys, Stream.of(changes)).toArray(String[]::new));
  }

  /** Returns a first site that has booted after the promotion of the second. */
  public static ClusterState stayingOut() {
    return following(site("writing", 1), other("writing", 4), "last=pg2");
  }

  public static SiteReply.Answer answer(String role, int number, long lastCommitMs) {
    String text =
        "version=1 pairing=p1 role=%s number=%d node=pg1 system=71 state=replica wal=2:9"
            .formatted(role, number);
    return new SiteReply.Answer(
        REMOTE, ServerReport.parse(text).orElseThrow(), false, 9, 9, lastCommitMs, 0, false);
  }

  public static List<SiteReply> silence(boolean rejected) {
    return List.of(
        rejected
            ? new SiteReply.ErrorReply(REMOTE, true, "why")
            : new SiteReply.Silence(REMOTE, "why"));
  }
}
