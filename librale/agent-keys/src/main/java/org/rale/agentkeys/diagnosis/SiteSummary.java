package org.rale.agentkeys.diagnosis;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.AgentSiteView.Condition;
import org.rale.agentkeys.AgentSiteView.Remote;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.Text;

/**
 * The two sites, as the keys and the agents of this one show them together.
 *
 * @param other the last state that the other site is known to have had
 * @param servers those of the other site, each with the best answer that any agent has had
 * @param lossSeconds how many seconds of commits the loss of the writing site would cost; {@link
 *     Text#UNKNOWN} if that is not known, and unless exactly one site writes
 */
public record SiteSummary(SiteState own, SiteState other, List<Server> servers, long lossSeconds) {
  public static final SiteSummary NONE =
      new SiteSummary(SiteState.NONE, SiteState.NONE, List.of(), Text.UNKNOWN);

  /** A server of the other site. */
  public record Server(Address address, Remote answer) {
    public String name() {
      return answer.name();
    }

    /** Returns its condition in the words of {@link ServerSummary}. */
    public String state() {
      return switch (answer.condition()) {
        case PRIMARY -> "primary";
        case STREAMING -> "streaming";
        case WAITING -> "not streaming";
        case DRILL -> "drill";
        case FAILING -> "replies with an error";
        case PREPARING -> "being prepared";
        case REJECTING -> "rejects the login";
        case UNREACHABLE -> "unreachable";
        case UNKNOWN -> "unknown";
      };
    }

    public boolean isWell() {
      return answer.condition() == Condition.PRIMARY || answer.condition() == Condition.STREAMING;
    }
  }

  public static SiteSummary of(ClusterState state) {
    if (!state.site().isPaired()) {
      return NONE;
    }
    List<Server> servers =
        state.otherSite().servers().entrySet().stream()
            .map(each -> new Server(each.getValue(), bestAnswer(state, each.getKey())))
            .toList();
    return new SiteSummary(
        state.site().state(), state.otherSite().state(), servers, lossSeconds(state));
  }

  private static Remote bestAnswer(ClusterState state, String server) {
    return state.members().stream()
        .flatMap(member -> reportOf(member, state).remote().stream())
        .filter(answer -> answer.name().equals(server))
        .min(
            Comparator.comparing(Remote::condition)
                .thenComparing(Remote::position, Comparator.reverseOrder()))
        .orElse(new Remote(server, Condition.UNKNOWN, Position.ZERO, ""));
  }

  /** A report from before the last promotion or demotion says nothing about the present. */
  static AgentSiteView reportOf(AgentReport member, ClusterState state) {
    AgentSiteView report = Objects.requireNonNullElse(member.agent().site(), AgentSiteView.NONE);
    return report.marked() == state.site().state().number() && !state.isDeposed(member)
        ? report
        : AgentSiteView.NONE;
  }

  private static long lossSeconds(ClusterState state) {
    boolean writes = state.site().state().writes();
    if (writes == state.otherSite().state().writes() || state.site().state().isDrill()) {
      return Text.UNKNOWN;
    }
    Stream<AgentReport> witnesses =
        writes
            ? Stream.ofNullable(state.leader()).filter(AgentReport::acceptsWrites)
            : state.members().stream().filter(SiteSummary::hasCurrentDatabase);
    return witnesses
        .mapToLong(member -> reportOf(member, state).lossSeconds())
        .filter(seconds -> seconds >= 0)
        .min()
        .orElse(Text.UNKNOWN);
  }

  private static boolean hasCurrentDatabase(AgentReport member) {
    Problem problem = member.agent().problem();
    return member.state() == AgentReport.State.REPLICA
        && (problem == null || problem.code() != ProblemCode.SITE_DATABASE_REPLACED);
  }

  /**
   * Returns the position of the primary that this site's standbys are to follow, at whichever site
   * it runs; empty unless it accepts writes.
   */
  public static Optional<Position> source(ClusterState state) {
    return state.site().state().follows()
        ? of(state).primary().map(server -> server.answer().position())
        : Optional.ofNullable(state.leader())
            .filter(AgentReport::acceptsWrites)
            .map(AgentReport::position);
  }

  /**
   * Like {@link #source(ClusterState)}, for computing the lag of a standby. The reports of a
   * following site are seconds apart, so a standby that streams is compared with its own.
   */
  public static Optional<Position> source(ClusterState state, AgentReport standby) {
    return source(state)
        .map(latest ->
            reportOf(standby, state).remote().stream()
                .filter(each -> state.site().state().follows() && standby.streaming())
                .filter(each -> each.condition() == Condition.PRIMARY)
                .map(Remote::position)
                .filter(each -> each.timeline() == latest.timeline())
                .findAny()
                .orElse(latest));
  }

  /** Returns whether a server would be elected, if the site had not booted cold (P-20). */
  public static boolean awaitsConfirmation(ClusterState state) {
    return state.site().state().writes()
        && state.members().stream()
            .map(member -> member.agent().problem())
            .anyMatch(each -> each != null && each.code() == ProblemCode.SITE_UNCONFIRMED);
  }

  public boolean isPaired() {
    return own.role() != SiteState.Role.UNPAIRED;
  }

  /** Returns the server of the other site that accepts writes. */
  public Optional<Server> primary() {
    return in(Condition.PRIMARY).stream()
        .max(Comparator.comparing(server -> server.answer().position()));
  }

  /** Returns the servers of the other site that run, but reply with errors. */
  public List<Server> errors() {
    return in(Condition.FAILING, Condition.REJECTING);
  }

  public List<Server> in(Condition... conditions) {
    return servers.stream()
        .filter(server -> List.of(conditions).contains(server.answer().condition()))
        .toList();
  }

  /** Returns whether the role of the other site rests on a recent answer. */
  public boolean answers() {
    return !in(Condition.PRIMARY, Condition.STREAMING, Condition.WAITING, Condition.DRILL)
        .isEmpty();
  }

  /** Returns whether the other site answers only from a drill, or with the data of one. */
  public boolean otherHoldsDrill() {
    return !in(Condition.DRILL).isEmpty()
        && in(Condition.PRIMARY, Condition.STREAMING).isEmpty()
        && !other.writes();
  }

  /** Returns a phrase with the roles of both sites. */
  public String roles() {
    String here =
        "this site " + (own.isDrill() ? "holds a drill" : own.writes() ? "writes" : "follows");
    if (servers.isEmpty()) {
      return here + ", and the other has yet to be set up";
    } else if (other.supersedes(own)) {
      // This site may be staying out, and then writes nothing.
      return "the other site was promoted, and this one has not been demoted";
    } else if (otherHoldsDrill()) {
      return here + ", and the other has the data of a drill";
    }
    boolean writes = other.writes() || primary().isPresent();
    String too = writes == own.writes() && !own.isDrill() ? " too" : "";
    return answers()
        ? here + ", and the other " + (writes ? "writes" : "follows") + too
        : here + ", and the other was last known to " + (writes ? "write" : "follow") + too;
  }

  /** Returns a phrase with {@link #lossSeconds}. */
  public String loss() {
    if (own.isDrill()) {
      return "a disaster would lose all commits since the drill began";
    } else if (lossSeconds < 0) {
      return "what a disaster would lose is unknown";
    }
    // A following site that hears nothing cannot tell whether there have been further commits.
    String bound = own.follows() && primary().isEmpty() ? "up to " : "about ";
    return "a disaster would lose "
        + (lossSeconds == 0 ? "less than 1 s" : bound + Phrases.duration(lossSeconds * 1000))
        + " of commits";
  }
}
