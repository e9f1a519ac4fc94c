package org.rale.diagnosis;

import java.util.List;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.StoreNodes;
import org.rale.request.Enrollment;

/** Says how to add or replace a node, in a way that this cluster accepts. */
record MembershipAdvice(Cluster cluster) {
  static final String MAJORITY_LOST =
      "If too few machines can return, see \"The majority is lost\" in repair/STORE_REPAIR.md.";

  private static final String KEY =
      "put the authority's key (tls_ca_key_file) back on a node, and follow %s.";

  String add() {
    if (cluster.leaderId() < 0) {
      return "Add a node once there is a leader.";
    }
    return "Add a node: "
        + switch (enrollment()) {
          case BY_TOKEN ->
              "ralectrl TOKEN"
                  + where("")
                  + " prints a token for ralectrl JOIN on the new machine.";
          case KEY_NEEDED -> KEY.formatted("\"Add a node\" in operate/OPERATIONS.md");
          case BY_HAND -> "configure and start raled on another machine, and run ralectrl ADD.";
        };
  }

  /** JOIN --replace removes a member before it adds one, so an interruption leaves two voters. */
  String addThird() {
    return cluster.leaderId() >= 0 && enrollment() == Enrollment.BY_TOKEN
        ? add()
            + " If a ralectrl JOIN was interrupted, repeat that instead. A database server"
            + " then needs rale-pg setup."
        : add();
  }

  /** Says how a node gets into a cluster, if none of the members is known. */
  static Cause.Step enter(ExaminedNode node) {
    boolean removed = node.text("state").equals("removed");
    if (!node.text("called_by").isEmpty()) {
      // The node founds no cluster, and says how it gets into the one that has called.
      return Cause.Step.of(node.text("problem"));
    }
    String rejoin = "If it belongs to a cluster, start it with raled --rejoin. ";
    if (Enrollment.of(node.status()) != Enrollment.BY_HAND) {
      return Cause.Step.of(
          (removed
                  ? "Stop it, and move its configuration, tls directory and data away. "
                  : "If ralectrl INIT or JOIN was interrupted there, repeat it. " + rejoin)
              + "To add it to a cluster, run ralectrl TOKEN on a member, and ralectrl JOIN with"
              + " that token on the node.");
    }
    return Cause.Step.of(
        removed
            ? "To add it again, run on a member:"
            : rejoin
                + "Otherwise run this on a member, or on the node itself to create a new cluster:",
        "ralectrl ADD %d %s %s %s %s"
            .formatted(
                node.id(),
                node.name(),
                node.status().getOrDefault("node_ip", "IP"),
                node.status().getOrDefault("rale_port", "RALE_PORT"),
                node.status().getOrDefault("dstore_port", "DSTORE_PORT")));
  }

  /** Like {@link #replace}, for a machine that is also a database server. */
  List<Cause.Step> replaceServer(String name) {
    if (enrollment() == Enrollment.BY_TOKEN) {
      return StoreNodes.replacementByToken(nodes(Enrollment.BY_TOKEN).getFirst().name(), name);
    } else if (name.isEmpty()) {
      return List.of(Cause.Step.of(add()));
    }
    return cluster.nodes().stream()
        .filter(node -> node.name().equals(name))
        .map(node -> Cause.Step.of(replace(node) + " Then run there:", "rale-pg setup"))
        .toList();
  }

  String replace(ExaminedNode lost) {
    if (cluster.leaderId() < 0) {
      return MAJORITY_LOST;
    }
    return "If the machine is lost, "
        + switch (enrollment()) {
          case BY_TOKEN ->
              "run ralectrl TOKEN"
                  + where(" here")
                  + ", and on its replacement: "
                  + StoreNodes.joinCommand("TOKEN", " --replace " + lost.name());
          case KEY_NEEDED -> KEY.formatted("\"Replace a dead node\" in operate/OPERATIONS.md");
          case BY_HAND ->
              "run ralectrl REMOVE "
                  + lost.id()
                  + ", configure and start raled on its replacement, and run ralectrl ADD.";
        };
  }

  private Enrollment enrollment() {
    // One member without TLS makes all others refuse.
    if (!cluster.serving(node -> node.text("certificate_renewal").isEmpty()).isEmpty()) {
      return Enrollment.BY_HAND;
    }
    if (!nodes(Enrollment.BY_TOKEN).isEmpty()) {
      return Enrollment.BY_TOKEN;
    }
    return nodes(Enrollment.KEY_NEEDED).isEmpty() ? Enrollment.BY_HAND : Enrollment.KEY_NEEDED;
  }

  private String where(String anywhere) {
    List<ExaminedNode> issuers = nodes(Enrollment.BY_TOKEN);
    return issuers.size() == cluster.serving().size()
        ? anywhere
        : " on " + issuers.getFirst().name();
  }

  private List<ExaminedNode> nodes(Enrollment enrollment) {
    return cluster.serving(node -> Enrollment.of(node.status()) == enrollment);
  }
}
