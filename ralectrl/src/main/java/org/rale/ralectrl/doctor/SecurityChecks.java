package org.rale.ralectrl.doctor;

import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Set;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;

/** Checks the protections, the certificates, and the clients that do without them. */
final class SecurityChecks {
  private static final String MANUAL = " operate/SECURITY.md has the steps for a running cluster.";
  private static final String RENEW =
      "Renew it with \"rale-certificates renew\" or at its issuer, and replace the file.";

  /** Less time than this may pass over a weekend and a holiday. */
  private static final Duration URGENT = Duration.ofDays(7);

  private SecurityChecks() {}

  static List<CheckResult> settings(Cluster cluster) {
    Check check = new Check("security");
    check.warning(
        cluster.serving(node -> node.text("certificate_expires").isEmpty()),
        "TLS is off on %s, so keys and passwords travel in plain text",
        "Set enable_tls." + MANUAL);
    check.warning(
        cluster.serving(node -> !node.is("has_secret")),
        "there is no shared secret on %s, so another machine could pass for a node",
        "Set shared_secret_file." + MANUAL);
    check.warning(
        cluster.serving(node -> !node.is("require_auth")),
        "no login is required on %s, so any client at a trusted address controls the cluster",
        "Create users, and set require_auth." + MANUAL);
    check.warning(
        cluster.serving(node -> node.is("allow_plain")),
        "allow_plain is set on %s, so unprotected clients and nodes are let in",
        "Remove it when all clients and nodes are protected, and reload raled.");
    check.warning(
        cluster.serving(node -> node.number("links_unprotected") > 0),
        "there are unprotected links between nodes on %s",
        "Give all nodes the same TLS settings and secret, and reload raled.");
    check.warning(
        cluster.serving(node -> node.text("cluster_keys").equals("rotating")),
        "a rotation of the secret is unfinished on %s",
        "Run: ralectrl ROTATE");
    if (!cluster.serving().isEmpty()
        && cluster.serving().stream()
            .allMatch(node -> node.text("cluster_keys").equals("exposed"))) {
      check.warning(
          "a machine that is no longer a member has valid keys of the cluster",
          "Run: ralectrl ROTATE");
    }
    List<ExaminedNode> serving = cluster.serving();
    return serving.isEmpty()
        ? check.findings()
        : check.orOk(
            "TLS, the shared secret and logins are required on " + ExaminedNode.names(serving));
  }

  static List<CheckResult> certificates(Cluster cluster, Instant now) {
    Check check = new Check("certificates");
    Instant first = Instant.MAX;
    List<ExaminedNode> withTls =
        cluster.serving(node -> !node.text("certificate_expires").isEmpty());
    for (ExaminedNode node : withTls) {
      try {
        Instant end = Instant.parse(node.text("certificate_expires"));
        first = end.isBefore(first) ? end : first;
        expiry(check, node, end, now);
      } catch (DateTimeParseException _) {
        check.warning(node.name() + " reports no valid date for its certificate", "See its log.");
      }
    }
    for (ExaminedNode node :
        cluster.serving(each -> each.text("certificate_renewal").equals("failing"))) {
      check.warning(
          "%s can't renew its certificates: %s"
              .formatted(node.name(), node.text("certificate_renewal_problem")),
          "Correct that before they expire; raled tries again by itself.");
    }
    if (first.equals(Instant.MAX)) {
      return check.findings();
    }
    List<ExaminedNode> manual = withTls.stream().filter(node -> !renews(node)).toList();
    return check.orOk(
        "the first expires on "
            + day(first)
            + (manual.isEmpty()
                ? "; the nodes renew them"
                : "; raled lacks the authority's key to renew them on "
                    + ExaminedNode.names(manual)));
  }

  private static void expiry(Check check, ExaminedNode node, Instant end, Instant now) {
    boolean authority = node.is("authority_expires_first");
    String message =
        "the certificate %sof %s %s on %s"
            .formatted(
                authority ? "authority " : "",
                node.name(),
                now.isBefore(end) ? "expires" : "expired",
                day(end));
    String hint =
        authority
            ? (node.text("cluster_keys").isEmpty()
                    ? "Replace it as operate/SECURITY.md describes"
                    : "Run ralectrl ROTATE")
                + ", and give the clients the new ca.crt."
            : renews(node)
                ? "It should have been renewed: the node's log says why it was not."
                : node.text("certificate_renewal").equals("manual")
                    ? "Put the authority's key, ca.key, back on that node until it has renewed its"
                        + " certificates."
                    : RENEW;
    if (now.plus(URGENT).isAfter(end)) {
      check.problem(message, hint);
    } else if (!node.text("certificate_warning").isEmpty()) {
      check.warning(message, hint);
    }
  }

  private static boolean renews(ExaminedNode node) {
    return Set.of("automatic", "failing").contains(node.text("certificate_renewal"));
  }

  private static String day(Instant time) {
    return time.toString().split("T", 2)[0];
  }

  static List<CheckResult> clients(Cluster cluster) {
    Check check = new Check("clients");
    for (ExaminedNode node : cluster.serving()) {
      // Once a node refuses them, only connections from before that time remain.
      boolean servesPlain = node.is("allow_plain") || node.number("clients_plain") > 0;
      if (servesPlain && !node.text("hosts_plain").isEmpty()) {
        check.warning(
            "%s serves clients without TLS: %s".formatted(node.name(), node.text("hosts_plain")),
            "Give these clients the authority's certificate, and turn TLS on there.");
      }
      if (!node.text("hosts_without_login").isEmpty()) {
        check.warning(
            "%s serves clients without a login: %s"
                .formatted(node.name(), node.text("hosts_without_login")),
            "Give each a user (ralectrl USER add) before you set require_auth.");
      }
      if (!node.text("hosts_refused").isEmpty()) {
        check.warning(
            "%s has refused clients without a login: %s"
                .formatted(node.name(), node.text("hosts_refused")),
            "If they are yours, give them a user, or add their addresses to trusted_networks on"
                + " every node, and reload raled.");
      }
    }
    List<ExaminedNode> seen = cluster.serving(node -> node.is("enable_tls"));
    return seen.isEmpty()
        ? check.findings()
        : check.orOk("no client is served without TLS or a login on " + ExaminedNode.names(seen));
  }
}
