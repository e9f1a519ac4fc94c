package org.rale.raled.page;

import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.SlotClient;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.diagnosis.ServerSummary;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;
import org.rale.diagnosis.Finding;
import org.rale.diagnosis.Finding.Level;
import org.rale.raled.postgres.PostgresCluster;
import org.rale.raled.postgres.PostgresCluster.Server;
import org.rale.request.NodeInfo;

/** Renders an {@link Overview}. */
final class OverviewHtml {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss zzz", Locale.ROOT);

  /** With more PostgreSQL clusters, only those with findings show their servers at first. */
  private static final int FEW = 4;

  private static final int MAX_FINDINGS = 10;

  /** Servers and clusters are only counted once the page is longer than this. */
  private static final int MAX_CHARS = 512 << 10;

  private final Overview overview;
  private final Cluster store;
  private final Html html = new Html();

  private OverviewHtml(Overview overview) {
    this.overview = overview;
    this.store = overview.raleCluster().members();
  }

  /**
   * The rendered overview.
   *
   * @param title plain text
   * @param body HTML
   */
  record Rendered(String title, String body) {}

  static Rendered render(Overview overview) {
    OverviewHtml html = new OverviewHtml(overview);
    html.where();
    html.answer();
    html.databaseFigures();
    html.postgres();
    html.figures();
    html.nodes();
    return new Rendered(html.headline() + " · " + overview.node(), html.html.toString());
  }

  private void where() {
    html.add(
        "<p class=\"where\"><span>RALE, as <b>{}</b> sees it</span> <time>{}</time></p>\n",
        overview.node(),
        TIME.format(overview.at()));
  }

  private boolean isWell() {
    return overview.findings().stream().allMatch(finding -> finding.level() == Level.HINT);
  }

  private String headline() {
    return isWell() ? "All is well" : overview.findings().getFirst().headline();
  }

  /** The headline tells whether the cluster needs attention. */
  private void answer() {
    List<Finding> rest = overview.findings();
    if (isWell()) {
      html.add(
          "<section class=\"answer well\"><div"
              + " role=\"status\"><h1>{}</h1></div><p>{}</p></section>\n",
          headline(),
          summary());
    } else {
      Finding worst = rest.getFirst();
      rest = rest.subList(1, rest.size());
      html.add(
          "<section class=\"answer {}\"><div role=\"status\"><h1>{}</h1></div>",
          css(worst),
          worst.headline());
      advice(worst);
      html.add("</section>\n");
    }
    if (rest.isEmpty()) {
      return;
    }
    html.add("<ul class=\"findings\">");
    for (Finding finding : rest.subList(0, Math.min(MAX_FINDINGS, rest.size()))) {
      html.add("<li class=\"{}\"><strong>{}.</strong>", css(finding), finding.headline());
      advice(finding);
      html.add("</li>");
    }
    if (rest.size() > MAX_FINDINGS) {
      html.add("<li>And {} more.</li>", rest.size() - MAX_FINDINGS);
    }
    html.add("</ul>\n");
  }

  private void advice(Finding finding) {
    if (!finding.message().isEmpty()) {
      html.add(" <p>{}</p>", finding.message());
    }
    if (!finding.consequences().isEmpty()) {
      html.add("<ul>");
      finding.consequences().stream()
          .limit(MAX_FINDINGS)
          .forEach(each -> html.add("<li>{}</li>", each));
      html.add("</ul>");
    }
    for (Cause.Step step : finding.remedy()) {
      if (!step.text().isEmpty()) {
        html.add(" <p>{}</p>", step.text());
      }
      step.commands().forEach(command -> html.add(" <pre><code>{}</code></pre>", command));
    }
  }

  private static String css(Finding finding) {
    return switch (finding.level()) {
      case BROKEN -> "broken";
      case FAULT, SYMPTOM, WARNING -> "warning";
      case HINT -> "hint";
    };
  }

  private String summary() {
    String nodes =
        store.leaderName().map(leader -> leader + " leads").orElse("")
            + (store.nodes().size() == 1
                ? "."
                : ", and all " + store.nodes().size() + " nodes are online.");
    String primaries =
        overview.postgres().stream()
            .map(each ->
                each.follows()
                    ? "Cluster " + each.name() + " follows the other site"
                    : each.chosen() + " is primary of " + each.name())
            .collect(Collectors.joining(", "));
    int count = overview.postgres().size();
    if (count == 0) {
      return nodes;
    }
    String have =
        overview.postgres().stream().anyMatch(PostgresCluster::follows) ? "have or follow" : "have";
    return (count <= 2 ? primaries : "All " + count + " PostgreSQL clusters " + have + " a primary")
        + ". In the store, "
        + nodes;
  }

  /** With several clusters, the summary line of each has to do. */
  private void databaseFigures() {
    if (overview.postgres().size() != 1) {
      return;
    }
    PostgresCluster cluster = overview.postgres().getFirst();
    html.add("<dl class=\"figures\">");
    if (cluster.follows()) {
      figure(
          "Primary",
          cluster.diagnosis().site().primary().map(SiteSummary.Server::name).orElse("none"),
          overview.postgresIsOld() ? "when last known" : "at the other site");
      html.add("</dl>\n");
      return;
    }
    figure(
        "Primary",
        cluster.primary().map(Server::name).orElse("none"),
        overview.postgresIsOld() ? "when last known" : "of " + cluster.name());
    List<String> candidates =
        cluster.servers().stream().filter(Server::candidate).map(Server::name).toList();
    if (overview.postgresIsOld()) {
      figure("Failover", "unknown", "without the store");
    } else if (cluster.paused() || candidates.isEmpty() || !cluster.hasPrimary()) {
      figure(
          "Failover",
          "not ready",
          cluster.paused() ? "paused" : cluster.hasPrimary() ? "no standby could take over" : "");
    } else {
      figure(
          "Failover",
          "ready",
          candidates.size() == 1
              ? "to " + candidates.getFirst()
              : "to one of " + candidates.size() + " standbys");
    }
    Instant now = overview.at().toInstant();
    cluster.history().stream()
        .filter(each -> each.isRecentFailover(now))
        .reduce((_, later) -> later)
        .ifPresent(each ->
            figure(
                "Last failover",
                Age.ofEpochMilli(each.epochMs(), now).phrase(),
                each.to().isEmpty() ? "" : "to " + each.to()));
    html.add("</dl>\n");
  }

  private void figures() {
    RaleCluster cluster = overview.raleCluster();
    if (store.nodes().isEmpty()) {
      return;
    }
    List<ExaminedNode> voters =
        store.nodes().stream().filter(node -> !node.member().role().equals("learner")).toList();
    html.add("<dl class=\"figures\">");
    figure(
        overview.postgres().isEmpty() ? "Leader" : "Store's leader",
        store.leaderName().orElse("none"),
        store.leaderKnownMs() < 0 ? "" : "for " + Phrases.duration(store.leaderKnownMs()));
    figure(
        "Voters",
        voters.stream().filter(store::isOnline).count() + " of " + voters.size(),
        "online");
    figure(
        "Writes",
        cluster.writesPerSecond() < 0 ? "–" : Numbers.count(cluster.writesPerSecond()),
        "a second");
    figure(
        "Keys",
        Numbers.count(cluster.self().number("keys")),
        Phrases.bytes(Math.max(0, cluster.self().number("live_bytes"))));
    html.add("</dl>\n");
  }

  private void figure(String name, String value, String more) {
    html.add("<div><dt>{}</dt><dd><b>{}</b> <span>{}</span></dd></div>", name, value, more);
  }

  private void nodes() {
    List<ExaminedNode> members = store.nodes();
    if (members.isEmpty()) {
      return;
    }
    html.add(
        "<section><h2 id=\"nodes\">Nodes</h2><table aria-labelledby=\"nodes\"><thead><tr>"
            + "<th scope=\"col\">Node</th><th scope=\"col\">State</th>"
            + "<th scope=\"col\" class=\"number\">Writes behind</th>"
            + "<th scope=\"col\" class=\"number\">Round trip</th></tr></thead><tbody>\n");
    for (ExaminedNode member : members) {
      html.add("<tr><th scope=\"row\">");
      NodeInfo seen = store.seen(member);
      boolean leads = member.id() == store.leaderId();
      String page = overview.raleCluster().pages().get(member.id());
      if (page == null) {
        html.add("{}", member.name());
      } else {
        html.add("<a href=\"{}\">{}</a>", page, member.name());
      }
      html.add(
          " <small>{}</small></th><td class=\"{}\">{}</td>",
          member.member().host(),
          isWell(member) ? "" : "wrong",
          state(member));
      number(seen.lag() < 0 || leads ? "–" : Numbers.count(seen.lag()));
      number(leads || seen.path().rttMicros() < 0 ? "–" : Numbers.micros(seen.path().rttMicros()));
      html.add("</tr>\n");
    }
    html.add("</tbody></table></section>\n");
  }

  private boolean isWell(ExaminedNode member) {
    return store.isOnline(member)
        && !store.seen(member).lost()
        && (!member.answers() || member.text("state").equals("ok"));
  }

  private String state(ExaminedNode member) {
    if (!store.isOnline(member)) {
      long silentMs = store.seen(member).path().lastContactMs();
      return silentMs < 0 ? "offline" : "offline for " + Phrases.duration(silentMs);
    }
    if (!isWell(member)) {
      return store.seen(member).lost() ? "ignored" : member.text("state").replace('_', ' ');
    }
    if (member.id() == store.leaderId()) {
      return "leader";
    }
    return member.member().role();
  }

  private void number(String text) {
    html.add("<td class=\"number\">{}</td>", text);
  }

  private void postgres() {
    if (overview.postgres().isEmpty()) {
      return;
    }
    html.add("<section><h2>PostgreSQL</h2>");
    if (overview.postgresIsOld()) {
      html.add("<p class=\"note\">As of this node's last contact with a leader.</p>");
    }
    int more = overview.postgres().size();
    for (PostgresCluster cluster : overview.postgres()) {
      if (html.length() > MAX_CHARS) {
        break;
      }
      more--;
      List<Finding> findings =
          overview.postgresIsOld() ? List.of() : PostgresDiagnosis.of(cluster, StoreNodes.UNKNOWN);
      boolean open = !findings.isEmpty() || overview.postgres().size() <= FEW;
      html.add(
          "\n<details data-key=\"{}\"" + (open ? " open data-open" : "") + "><summary>",
          cluster.agent().title + " " + cluster.name());
      summary(cluster);
      html.add("</summary>");
      servers(cluster);
      new OtherSiteHtml(html, cluster.diagnosis().site()).render(overview.postgresIsOld());
      slots(SlotClient.of(cluster.state()));
      if (cluster.diagnosis().lastBackup() != 0) {
        html.add(
            "<p class=\"note\">Backups are enabled, and {}.</p>",
            cluster.diagnosis().backupAge(overview.at().toInstant()));
      }
      if (html.length() <= MAX_CHARS) {
        new HistoryHtml(html, cluster, overview.at()).render();
      }
      html.add("</details>");
    }
    if (more > 0) {
      html.add("<p class=\"note\">{} more clusters are not shown.</p>", more);
    }
    html.add("</section>\n");
  }

  private void summary(PostgresCluster cluster) {
    html.add("<span><b>{}</b> ", cluster.name());
    cluster
        .primary()
        .ifPresentOrElse(
            primary -> html.add("primary {}", primary.name()),
            () ->
                html.add(
                    cluster.follows()
                        ? "following site"
                        : "<span class=\"wrong\">no primary</span>"));
    List<Server> standbys = cluster.servers().stream().filter(server -> !server.primary()).toList();
    html.add(
        "<span class=\"standbys\">, {}</span> <small>{}</small></span>",
        standbys(standbys, cluster.leftOut()),
        cluster.agent().title);
    long lag =
        standbys.stream()
            .filter(server -> !server.delayed())
            .mapToLong(Server::lagBytes)
            .max()
            .orElse(-1);
    if (lag >= 0) {
      html.add(" <span class=\"number\">{} behind</span>", Phrases.bytes(lag));
    }
  }

  private static String standbys(List<Server> standbys, int leftOut) {
    int count = standbys.size() + leftOut;
    if (count == 0 || count > 3) {
      return (count == 0 ? "no" : "" + count) + " standbys";
    }
    String names = standbys.stream().map(Server::name).collect(Collectors.joining(", "));
    return (count == 1 ? "standby " : "standbys ") + names;
  }

  private void servers(PostgresCluster cluster) {
    if (cluster.servers().isEmpty() && cluster.missing().isEmpty()) {
      return;
    }
    boolean versions = cluster.servers().stream().anyMatch(server -> !server.version().isEmpty());
    html.add(
        "<table><thead><tr><th scope=\"col\">Server</th><th scope=\"col\">State</th>"
            + (versions ? "<th scope=\"col\" class=\"number\">Version</th>" : "")
            + "<th scope=\"col\" class=\"number\">Behind</th></tr></thead><tbody>\n");
    int more = cluster.leftOut() + cluster.servers().size() + cluster.missing().size();
    for (Server server : cluster.servers()) {
      if (html.length() > MAX_CHARS) {
        break;
      }
      more--;
      int port = Math.max(0, server.address().lastIndexOf(':'));
      html.add(
          "<tr><th scope=\"row\">{} <small>{}<wbr>{}</small></th><td class=\"{}\">{}</td>",
          server.name(),
          server.address().substring(0, port),
          server.address().substring(port),
          server.well() ? "" : "wrong",
          state(server, cluster.chosen()));
      if (versions) {
        number(server.version().isEmpty() ? "–" : server.version());
      }
      number(behind(server));
      html.add("</tr>\n");
      List<String> notes = new ArrayList<>();
      // The findings have the problems, with one remedy for each cause, unless they leave some out.
      if (overview.postgresIsOld() || overview.findings().size() > MAX_FINDINGS) {
        cluster.diagnosis().about(server.name()).forEach(each -> notes.add(each.about("").text()));
      }
      notes.addAll(server.notes());
      for (String note : notes) {
        html.add(
            "<tr class=\"note\"><td colspan=\"{}\">{}</td></tr>\n",
            versions ? 4 : 3,
            Phrases.sentence(note, cluster.names()));
      }
    }
    for (String name : cluster.missing()) {
      if (html.length() > MAX_CHARS) {
        break;
      }
      more--;
      html.add("<tr><th scope=\"row\">{}</th><td class=\"wrong\">missing</td>", name);
      if (versions) {
        number("–");
      }
      number("–");
      html.add("</tr>\n");
    }
    html.add("</tbody></table>");
    if (more > 0) {
      html.add("<p class=\"note\">And {} more.</p>", more);
    }
  }

  private void slots(Map<String, SlotClient> clients) {
    if (clients.isEmpty() || html.length() > MAX_CHARS) {
      return;
    }
    html.add(
        "<table><thead><tr><th scope=\"col\">Slot</th><th scope=\"col\">State</th>"
            + "<th scope=\"col\" class=\"number\">Behind</th></tr></thead><tbody>\n");
    clients.forEach((slot, client) -> {
      html.add(
          "<tr><th scope=\"row\">{}</th><td class=\"{}\">{}</td>",
          slot,
          client.needsAttention() ? "wrong" : "",
          client.state().word());
      number(client.lagBytes() < 0 ? "–" : Phrases.bytes(client.lagBytes()));
      html.add("</tr>\n");
    });
    html.add("</tbody></table>");
  }

  private static String state(Server server, String chosen) {
    String role =
        ServerSummary.role(server.primary(), server.name().equals(chosen), server.synchronous());
    return server.well() && !server.delayed() ? role : role + ", " + server.state();
  }

  private static String behind(Server server) {
    if (server.lagBytes() < 0) {
      return "–";
    }
    String bytes = Phrases.bytes(server.lagBytes());
    return server.lagSeconds() > 0
        ? bytes + ", " + Phrases.duration(server.lagSeconds() * 1000)
        : bytes;
  }
}
