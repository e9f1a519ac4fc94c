package org.rale.agentkeys;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rale.request.Enrollment;
import org.rale.request.NodeInfo;

/**
 * The members of the store. They tell a machine that is down from an agent that was stopped.
 *
 * @param replacement says how to replace the lost machine of the member with a name; with an empty
 *     one, how to add a member
 */
public record StoreNodes(List<Node> nodes, Function<String, List<Cause.Step>> replacement) {
  public static final String JOIN = joinCommand("TOKEN", "");

  public static final StoreNodes UNKNOWN = seenBy(Map.of(), List.of());

  /**
   * A member.
   *
   * @param address where clients reach it
   * @param silentMs how long ago it was last heard; negative if that is not known
   */
  public record Node(String name, Address address, boolean voter, boolean online, long silentMs) {
    public static Node of(NodeInfo member, boolean online) {
      return new Node(
          member.name(),
          new Address(member.host(), member.dstorePort()),
          !member.role().equals("learner"),
          online,
          member.path().lastContactMs());
    }
  }

  public StoreNodes {
    nodes = List.copyOf(nodes);
  }

  /** Returns the view of the node whose STATUS has these fields. */
  public static StoreNodes seenBy(Map<String, String> status, List<Node> nodes) {
    return new StoreNodes(
        nodes,
        lost ->
            Enrollment.of(status) == Enrollment.BY_TOKEN
                ? replacementByToken(status.getOrDefault("node_name", "a member"), lost)
                : List.of(
                    Cause.Step.of(
                        lost.isEmpty()
                            ? "This says how to add a member:"
                            : "If it is lost for good, this says how to replace it:",
                        "ralectrl DOCTOR")));
  }

  public static List<Cause.Step> replacementByToken(String issuer, String lost) {
    if (lost.isEmpty()) {
      return List.of(
          Cause.Step.of("To add a member, get a token on " + issuer + ":", "ralectrl TOKEN"),
          Cause.Step.of("Then run on the new machine:", JOIN));
    }
    return List.of(
        Cause.Step.of("If it is lost for good, get a token on " + issuer + ":", "ralectrl TOKEN"),
        Cause.Step.of(
            "Then run on the new machine:",
            joinCommand("TOKEN", " --replace " + lost),
            "rale-pg setup"));
  }

  /**
   * Returns the shell command that joins with a token. It passes the token on standard input,
   * because every user of the machine can see an argument.
   *
   * @param options empty, or beginning with a blank
   */
  public static String joinCommand(String token, String options) {
    return "ralectrl JOIN -" + options + " <<<'" + token + "'";
  }

  public List<Node> voters() {
    return nodes.stream().filter(Node::voter).toList();
  }

  public List<Node> offline() {
    return nodes.stream().filter(node -> !node.online()).toList();
  }

  /** Two voters are what a half-finished replacement leaves. A single one is somebody's choice. */
  public Optional<Problem> tooFewVoters() {
    return voters().size() == 2
        ? Optional.of(
            Problem.of(
                ProblemCode.STORE_TOO_FEW_VOTERS,
                "the store has only two voters, and cannot lose either",
                "add a third member; ralectrl DOCTOR says how"))
        : Optional.empty();
  }

  /** Returns how many more voters may fail; negative if there is no majority. */
  public int spareVoters() {
    return (int) voters().stream().filter(Node::online).count() - (voters().size() / 2 + 1);
  }

  /** Returns the node on a server's machine: the only one at its host, or else its namesake. */
  public Optional<Node> beside(String server, @Nullable Address address) {
    List<Node> there = address == null ? List.of() : at(address.host());
    return there.size() == 1
        ? Optional.of(there.getFirst())
        : nodes.stream().filter(node -> node.name().equalsIgnoreCase(server)).findFirst();
  }

  public List<Node> at(String host) {
    return nodes.stream().filter(node -> node.address().host().equals(host)).toList();
  }
}
