package org.rale.pg.cli;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.PauseRisks;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.SlotClient;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.Traits;
import org.rale.agentkeys.diagnosis.Causes;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.agentkeys.diagnosis.ServerSummary;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.client.output.Columns;
import org.rale.pg.admin.ClusterHistory;
import org.rale.pg.cli.Screen.Color;
import org.rale.pg.rules.model.Policy;

/** The output of list: the verdict, the servers, the store, the backups, and what is wrong. */
record ListOutput(Screen screen, String cluster, StoreNodes store, Instant now) {
  private static final List<String> HEADER =
      List.of("Server", "Address", "Role", "State", "Version", "Timeline", "Lag");
  private static final int NUMBERS = 3;
  private static final List<String> SITE_HEADER = List.of("Other site", "Address", "State");
  private static final List<String> SLOT_HEADER = List.of("Slot", "State", "Lag");

  private static final Duration RECENT = Duration.ofDays(7);

  private record Outage(long endMs, long ms, ChangeCause cause) {}

  private record Row(List<String> cells, Color color) {}

  void show(ClusterState state, ClusterHistory history) {
    if (state.isUnused()) {
      screen.paragraph(
          Color.YELLOW,
          "Cluster "
              + cluster
              + " has no database yet. Run rale-pg setup on each database server.");
      screen.skipLine();
      voters();
      return;
    }
    Diagnosis diagnosis = Diagnosis.of(state);
    List<Cause> causes = Causes.of(state, diagnosis.problems(), store);
    screen.paragraph(
        diagnosis.isCritical() ? Color.RED : causes.isEmpty() ? Color.GREEN : Color.YELLOW,
        "Cluster " + cluster + " " + verdict(state, diagnosis, causes));
    screen.skipLine();
    servers(state, causes);
    SiteSummary site = diagnosis.site();
    otherSite(site.servers());
    slots(SlotClient.of(state));
    screen.skipLine();
    if (site.isPaired()) {
      screen.entry(Color.NONE, "Sites", site.roles());
      screen.entry(Color.NONE, "", site.loss());
    }
    voters();
    screen.entry(Color.NONE, "Backups", backups(diagnosis));
    history.changes().stream()
        .filter(each -> each.isRecentFailover(now))
        .reduce((earlier, later) -> later)
        .ifPresent(this::failover);
    lastOutage(history).ifPresent(this::outage);
    causes.forEach(this::cause);
    notes(state, diagnosis);
  }

  /**
   * @param reason why the cluster's keys could not be read
   */
  void showWithoutStore(String reason) {
    screen.paragraph(
        Color.RED,
        "The state of cluster " + cluster + " is unknown, because the store cannot be read.");
    screen.skipLine();
    if (store.offline().isEmpty() || store.spareVoters() >= 0) {
      screen.entry(Color.RED, "CRITICAL", Phrases.sentence(reason));
      step(
          Cause.Step.of(
              "To examine the store, run on one of its machines:",
              "systemctl status raled",
              "ralectrl DOCTOR"));
      return;
    }
    voters();
    screen.skipLine();
    screen.entry(
        Color.RED,
        "CRITICAL",
        "The store has no majority here: " + names(store.offline()) + " cannot be reached.");
    screen.bullet("Without a majority, no server is promoted, and the primary may stop.");
    step(
        Cause.Step.of(
            "Start those machines or repair the network. If they are up, run there:",
            "systemctl start raled"));
  }

  private static String verdict(ClusterState state, Diagnosis diagnosis, List<Cause> causes) {
    if (diagnosis.site().own().follows()) {
      return verdictWhileFollowing(state, diagnosis, causes);
    } else if (diagnosis.site().own().isDrill()) {
      return state.hasPrimary()
          ? "holds a drill, whose writes will be given up."
          : "holds a drill, but has no primary.";
    } else if (!state.hasPrimary()) {
      return "does not accept writes.";
    } else if (diagnosis.has("", ProblemCode.SITES_BOTH_WRITE)) {
      return "accepts writes that the other site does not get.";
    } else if (diagnosis.isCritical()) {
      return "has a primary, but writes fail or wait.";
    } else if (state.has(Key.PAUSE)) {
      return "accepts writes, but failover is paused.";
    } else if (Successors.ready(state).isEmpty()) {
      return "accepts writes, but no standby could take over.";
    } else if (!causes.isEmpty()) {
      return "accepts writes, but needs attention.";
    }
    String time = Successors.failoverTime(state);
    boolean lossless =
        !state.quorum().isEmpty() && state.members().stream().allMatch(ListOutput::keepsCommits);
    String loss =
        PauseRisks.of(state).isEmpty() ? "lose nothing." : "lose no row of a logged table.";
    if (time.isEmpty()) {
      return "is healthy. A failover "
          + (lossless ? "would " + loss : "could lose the latest commits.");
    }
    return "is healthy. A failover would take about "
        + time
        + (lossless ? " and " + loss : ", and could lose the latest commits.");
  }

  /** A standby in mode off has every commit now, but would lose some as the next primary. */
  private static boolean keepsCommits(AgentReport member) {
    return member.durabilityRisks().isEmpty()
        && !"off".equals(member.agent().inventory().settings().get("synchronous_mode"));
  }

  private static String verdictWhileFollowing(
      ClusterState state, Diagnosis diagnosis, List<Cause> causes) {
    if (diagnosis.site().primary().isEmpty()) {
      return "has no primary to follow.";
    } else if (state.members().stream().noneMatch(AgentReport::streaming)) {
      return "receives no WAL from the other site.";
    }
    return causes.isEmpty()
        ? "is healthy, and follows the other site."
        : "follows the other site, but needs attention.";
  }

  private void servers(ClusterState state, List<Cause> causes) {
    List<Row> rows = new ArrayList<>();
    for (AgentReport member : state.members()) {
      rows.add(member.name().equals(state.holder()) ? 0 : rows.size(), row(member, state));
    }
    for (KnownServer server : state.servers()) {
      if (state.member(server.name()) == null) {
        boolean down =
            causes.stream()
                .anyMatch(each ->
                    each.kind() == Cause.Kind.MACHINE
                        && each.problems().getFirst().subject().equals(server.name()));
        rows.add(
            new Row(
                List.of(
                    server.name(),
                    address(server.address()),
                    "-",
                    down ? "unreachable" : "not reporting",
                    "",
                    "",
                    ""),
                Color.RED));
      }
    }
    rows.addFirst(new Row(HEADER, Color.BOLD));
    if (columns(rows).row(HEADER).length() > Screen.WIDTH) {
      rows.replaceAll(ListOutput::withoutAddress);
    }
    table(rows, columns(rows));
  }

  private void otherSite(List<SiteSummary.Server> servers) {
    if (servers.isEmpty()) {
      return;
    }
    List<Row> rows = new ArrayList<>(List.of(new Row(SITE_HEADER, Color.BOLD)));
    for (SiteSummary.Server server : servers) {
      rows.add(
          new Row(
              List.of(server.name(), address(server.address()), server.state()),
              server.isWell() ? Color.NONE : Color.YELLOW));
    }
    screen.skipLine();
    table(rows, Columns.fitting(SITE_HEADER, rows.stream().map(Row::cells).toList(), 0));
  }

  private void slots(Map<String, SlotClient> clients) {
    if (clients.isEmpty()) {
      return;
    }
    List<Row> rows = new ArrayList<>(List.of(new Row(SLOT_HEADER, Color.BOLD)));
    clients.forEach((slot, client) ->
        rows.add(
            new Row(
                List.of(slot, client.state().word(), lag(client.lagBytes())),
                client.needsAttention() ? Color.YELLOW : Color.NONE)));
    screen.skipLine();
    table(rows, Columns.fitting(SLOT_HEADER, rows.stream().map(Row::cells).toList(), 1));
  }

  private void table(List<Row> rows, Columns columns) {
    rows.forEach(row -> screen.line(row.color(), columns.row(row.cells()).stripTrailing()));
  }

  private static Columns columns(List<Row> rows) {
    return Columns.fitting(
        rows.getFirst().cells(), rows.stream().map(Row::cells).toList(), NUMBERS);
  }

  private static Row withoutAddress(Row row) {
    List<String> cells = new ArrayList<>(row.cells());
    cells.remove(HEADER.indexOf("Address"));
    return new Row(cells, row.color());
  }

  private static Row row(AgentReport member, ClusterState state) {
    ServerSummary summary = ServerSummary.of(member, state);
    return new Row(
        List.of(
            member.name(),
            address(member.address()),
            summary.role(),
            summary.state(),
            member.agent().inventory().versionText(),
            member.timeline() > 0 ? Long.toString(member.timeline()) : "",
            lag(summary.lagBytes())),
        summary.well() ? Color.NONE : Color.YELLOW);
  }

  private static String lag(long bytes) {
    return bytes < 0 ? "" : Phrases.bytes(bytes);
  }

  private static String address(@Nullable Address address) {
    return address == null ? "-" : address.display();
  }

  private void voters() {
    List<StoreNodes.Node> online = store.voters().stream().filter(StoreNodes.Node::online).toList();
    screen.entry(
        Color.NONE,
        "Store",
        store.nodes().isEmpty()
            ? "raled has not listed its members"
            : online.size() + " of " + store.voters().size() + " voters online: " + names(online));
  }

  private static String names(List<StoreNodes.Node> nodes) {
    return String.join(", ", nodes.stream().map(StoreNodes.Node::name).toList());
  }

  private String backups(Diagnosis diagnosis) {
    if (diagnosis.site().own().follows()) {
      return "none are taken while this site follows";
    } else if (diagnosis.site().own().isDrill()) {
      return "none are taken during a drill";
    }
    long waited = diagnosis.unarchivedSeconds();
    Age age = Age.ofEpochSecond(diagnosis.lastBackup(), now);
    String last =
        diagnosis.lastBackup() > 0
            ? (age.isInFuture() ? "the last is dated " : "the last ended ") + age.phrase()
            : "none by rale-pg";
    if (waited < 0) {
      return diagnosis.lastBackup() > 0 ? last : last + "; see rale-pg backup --help";
    }
    return last
        + (waited == 0
            ? "; no WAL segment waits for the archive"
            : "; WAL has waited " + Phrases.duration(waited * 1000) + " for the archive");
  }

  private void failover(PrimaryChange last) {
    screen.entry(
        Color.NONE,
        "Failover",
        age(last.epochMs()).phrase()
            + (last.cause().promotesSite()
                ? ", by force from the other site"
                : last.from().isEmpty() ? "," : ", from " + last.from())
            + " to "
            + last.to()
            + (last.outageMs() < 0
                ? ""
                : ", after " + HistoryOutput.seconds(last.outageMs()) + " without a primary"));
  }

  /** Returns the latest unplanned time without writes after which the same server went on. */
  private Optional<Outage> lastOutage(ClusterHistory history) {
    return Stream.concat(
            history.changes().stream()
                .filter(each -> !each.isFailover())
                .map(each -> new Outage(each.epochMs(), each.outageMs(), each.cause())),
            history.incidents().stream()
                .filter(Incident::stoppedWrites)
                .map(each -> new Outage(each.endMs(), each.durationMs(), each.cause())))
        .filter(each -> !each.cause().isRoutine() && age(each.endMs()).isWithin(RECENT))
        .max(
            Comparator.comparing((Outage each) -> !age(each.endMs()).isInFuture())
                .thenComparingLong(Outage::endMs));
  }

  private void outage(Outage last) {
    screen.entry(
        Color.NONE,
        "Outage",
        age(last.endMs()).phrase()
            + (last.ms() < 0 ? "" : ", for " + HistoryOutput.seconds(last.ms()))
            + ": "
            + last.cause().message());
  }

  private Age age(long epochMs) {
    return Age.ofEpochMilli(epochMs, now);
  }

  private void cause(Cause cause) {
    screen.skipLine();
    screen.entry(
        cause.isCritical() ? Color.RED : Color.YELLOW,
        cause.isCritical() ? "CRITICAL" : "WARNING",
        cause.sentence());
    cause.consequences().forEach(screen::bullet);
    cause.remedy().forEach(this::step);
  }

  private void step(Cause.Step step) {
    screen.entry(Color.NONE, "", step.text());
    step.commands().forEach(screen::command);
  }

  private static Optional<String> derivedTolerance(ClusterState state) {
    PauseRisks risks = PauseRisks.of(state);
    long toleranceMs =
        state.members().stream()
            .filter(
                each -> !each.agent().inventory().settings().containsKey(Traits.PAUSE_TOLERANCE))
            .mapToLong(each -> each.traits().pauseToleranceMs())
            .max()
            .orElse(0);
    if (risks.isEmpty() || toleranceMs <= Policy.SHORTEST_TOLERANCE_MS || !state.hasPrimary()) {
      return Optional.empty();
    }
    boolean fast = state.members().stream().allMatch(AgentReport::fast);
    return Optional.of(
        "%s, so the agents wait out pauses of up to %s; %s, %s"
            .formatted(
                risks.reason(),
                toleranceMs % 1000 == 0 ? toleranceMs / 1000 + " s" : toleranceMs + " ms",
                fast ? "for a failover in about a second" : "to give up a lost standby sooner",
                SharedSettings.howToSet(
                    SharedSettings.areObeyed(state), Traits.PAUSE_TOLERANCE, "300ms")));
  }

  private void notes(ClusterState state, Diagnosis diagnosis) {
    List<String> notes = new ArrayList<>();
    derivedTolerance(state).ifPresent(notes::add);
    for (AgentReport member : state.members()) {
      TaskProgress progress = member.agent().progress();
      if (progress != null && !state.isDeposed(member)) {
        notes.add(member.name() + ": " + progress.text());
      }
      Optional.ofNullable(member.agent().nearMisses())
          .flatMap(misses -> misses.note(now))
          .ifPresent(note -> notes.add(member.name() + " " + note));
      if (!member.pendingRestart().isEmpty()) {
        notes.add(member.name() + ": " + member.pendingRestartNote());
      }
    }
    if (state.has(Key.SWITCHOVER)) {
      notes.add("a switchover is under way");
    }
    diagnosis.accepted().forEach(each -> notes.add("accepted: " + each.summary()));
    if (!notes.isEmpty()) {
      screen.skipLine();
    }
    notes.forEach(note -> screen.entry(Color.NONE, "Note", note));
  }
}
