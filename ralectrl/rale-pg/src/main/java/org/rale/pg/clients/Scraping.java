package org.rale.pg.clients;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;
import org.rale.pg.store.MemberStatus;
import org.rale.request.Response.StatusReport;

/**
 * How Prometheus reaches the metrics of raled's members.
 *
 * @param closed the hosts of the targets that listen only on a loopback address
 */
public record Scraping(List<Address> targets, List<String> closed, boolean tls, boolean login) {
  private static final String LOGIN =
      """
      # Create its login once, as root on a node, and move rale-password beside this file, for Prometheus's user:
      # $ (umask 077; openssl rand -hex 24 >rale-password)
      # $ ralectrl ROLE add monitoring
      # $ ralectrl ROLE grant monitoring read
      # $ ralectrl USER add prometheus --role monitoring <rale-password
      """;

  private static final String OPENING =
      """
      # raled's HTTP port admits only local clients on %s. Run there, as root:
      # $ sed -i 's/^http_ip *=.*/http_ip = %s/' /etc/rale/raled.conf
      # $ rale-restart
      """;

  /**
   * Returns the way to these members. One that did not answer is assumed to be like another.
   *
   * @throws Failure if no member has an HTTP port
   */
  public static Scraping of(List<MemberStatus> members, Consumer<String> warnings) throws Failure {
    StatusReport usual =
        members.stream()
            .map(MemberStatus::report)
            .filter(report -> report != null && report.text("http_port") != null)
            .findFirst()
            .orElseThrow(() ->
                Failure.failed(
                    "raled serves no metrics, because it has no HTTP port",
                    "Set http_port = 2379 in each raled.conf, and run rale-restart there."));
    List<Address> targets = new ArrayList<>();
    List<String> closed = new ArrayList<>();
    for (MemberStatus member : members) {
      String host = member.node().host();
      StatusReport report = Objects.requireNonNullElse(member.report(), usual);
      String own = Objects.requireNonNullElse(report.text("http_ip"), host);
      boolean local = isLoopback(own) && !isLoopback(host);
      Address target =
          target(local || member.report() == null ? host : own, report.text("http_port"));
      if (target == null) {
        warnings.accept(member.node().name() + " is left out, because it has no usable http_port");
        continue;
      }
      if (member.report() == null) {
        warnings.accept(member.node().name() + " did not answer, so its http_port is a guess");
      }
      targets.add(target);
      if (local) {
        closed.add(target.host());
      }
    }
    return new Scraping(
        targets,
        closed,
        "true".equals(usual.text("enable_tls")),
        "true".equals(usual.text("require_auth")));
  }

  /** Like raled, this allows the underscores in the names of containers. */
  private static @Nullable Address target(String host, @Nullable String port) {
    long number = Text.number(Objects.requireNonNullElse(port, ""));
    return Address.isHost(host.replace('_', 'x')) && number >= 1 && number <= 65535
        ? new Address(host, (int) number)
        : null;
  }

  private static boolean isLoopback(String host) {
    return host.matches("(?i)localhost|127(\\.[0-9]+){3}|[0:]+:1");
  }

  /**
   * Returns a prometheus.yml.
   *
   * @param caFile as Prometheus sees it; null for rale-ca.crt beside that file
   */
  public String file(@Nullable Path caFile) {
    String authority = Objects.toString(caFile, "rale-ca.crt");
    StringBuilder text =
        new StringBuilder(
            """
            # For Prometheus. "rale-pg client-config prometheus" prints this for your cluster.
            # Copy /usr/share/rale/alerts.yml from a node to rale-alerts.yml, beside this file.
            """);
    if (tls) {
      text.append("# Copy raled's authority, /var/lib/rale/tls/ca.crt, to " + authority + ".\n");
    }
    if (login) {
      text.append(LOGIN);
    }
    if (!closed.isEmpty() && login) {
      boolean ipv6 = closed.stream().anyMatch(host -> host.contains(":"));
      text.append(OPENING.formatted(String.join(", ", closed), ipv6 ? "::" : "0.0.0.0"));
    } else if (!closed.isEmpty()) {
      text.append(
          """
          # raled's HTTP port admits only local clients on %s. Enable logins as operate/SECURITY.md
          # describes before you change http_ip there, or anyone who reaches the port controls the cluster.
          """
              .formatted(String.join(", ", closed)));
    }
    text.append("rule_files: [rale-alerts.yml]\nscrape_configs:\n  - job_name: rale\n");
    text.append("    scrape_interval: 15s\n");
    if (tls) {
      text.append("    scheme: https\n    tls_config: {ca_file: " + authority + "}\n");
    }
    if (login) {
      text.append("    basic_auth: {username: prometheus, password_file: rale-password}\n");
    }
    return text.append("    static_configs:\n      - targets: ")
        .append(
            targets.stream()
                .map(target -> '"' + target.display() + '"')
                .collect(Collectors.joining(", ", "[", "]\n")))
        .toString();
  }
}
