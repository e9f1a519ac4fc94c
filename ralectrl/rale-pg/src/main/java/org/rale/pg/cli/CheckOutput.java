package org.rale.pg.cli;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.client.output.Output;
import org.rale.protocol.JsonLine;

/** The output and the exit code of check. */
record CheckOutput(String cluster, Diagnosis diagnosis) {
  /** A busy archiver always has a younger segment waiting. */
  private static final long NOTABLE_WAIT_SECONDS = 5;

  /** The verdict, with the exit codes that monitoring systems expect. */
  enum Level {
    OK(0),
    WARNING(1),
    CRITICAL(2);

    final int exitCode;

    Level(int exitCode) {
      this.exitCode = exitCode;
    }
  }

  Level level() {
    if (diagnosis.problems().isEmpty()) {
      return Level.OK;
    }
    return diagnosis.isCritical() ? Level.CRITICAL : Level.WARNING;
  }

  /** Returns a line for each problem. */
  List<String> lines() {
    List<String> lines = new ArrayList<>();
    for (Problem problem : diagnosis.problems()) {
      lines.add(problem.text());
    }
    return lines;
  }

  /** Monitors show the first line, so it has the worst problem. */
  String text() {
    StringBuilder text = new StringBuilder(level() + ": cluster " + cluster + ": ");
    if (level() == Level.OK) {
      boolean alone =
          diagnosis.accepted().stream()
              .anyMatch(each -> each.code() == ProblemCode.NO_FAILOVER_CANDIDATE);
      text.append(
          diagnosis.site().own().follows()
              ? "follows the primary of the other site\n"
              : diagnosis.site().own().isDrill()
                  ? "holds a drill\n"
                  : alone
                      ? "a primary accepts writes; as accepted, no standby could take over\n"
                      : "a primary accepts writes, and a standby could take over\n");
      // Without this, the first line would promise too much.
      diagnosis.accepted().stream()
          .filter(each -> each.code() == ProblemCode.READ_ONLY_BY_DEFAULT)
          .forEach(each -> text.append("accepted: " + Output.printable(each.summary()) + "\n"));
    }
    for (String line : lines()) {
      text.append(Output.printable(line)).append('\n');
    }
    if (diagnosis.site().isPaired()) {
      text.append(diagnosis.site().loss()).append('\n');
    }
    if (diagnosis.lastBackup() != 0) {
      text.append(diagnosis.backupAge(Instant.now())).append('\n');
    }
    if (diagnosis.unarchivedSeconds() >= NOTABLE_WAIT_SECONDS) {
      text.append("the oldest unarchived WAL is " + diagnosis.unarchivedSeconds() + " s old\n");
    }
    return text.toString();
  }

  String json() {
    return addDiagnosis(addVerdict(JsonLine.object().field("cluster", cluster))).end() + "\n";
  }

  JsonLine addVerdict(JsonLine json) {
    return json.field("check", level().name()).strings("problems", lines());
  }

  JsonLine addDiagnosis(JsonLine json) {
    if (diagnosis.lastBackup() != 0) {
      json.field(
          "last_backup_age_seconds",
          Age.ofEpochSecond(diagnosis.lastBackup(), Instant.now()).duration().toSeconds());
    }
    if (diagnosis.unarchivedSeconds() >= 0) {
      json.field("unarchived_wal_age_seconds", diagnosis.unarchivedSeconds());
    }
    if (diagnosis.site().isPaired()) {
      addSite(json, diagnosis.site());
    }
    json.name("diagnosis").open('[');
    for (Problem problem : diagnosis.problems()) {
      json.open('{')
          .field("code", problem.code().word())
          .field("severity", problem.severity().word())
          .fieldOrNull("subject", problem.subject())
          .field("message", problem.message())
          .fieldOrNull("hint", problem.hint())
          .close('}');
    }
    return json.close(']');
  }

  private static void addSite(JsonLine json, SiteSummary site) {
    json.name("site")
        .open('{')
        .field("role", site.own().role().word())
        .field("other_role", site.other().role().word())
        .field("other_answers", site.answers())
        .fieldOrNull("loss_seconds", site.lossSeconds())
        .name("other_servers")
        .open('[');
    for (SiteSummary.Server server : site.servers()) {
      json.open('{')
          .field("node", server.name())
          .field("address", server.address().display())
          .field("state", server.answer().condition().word())
          .fieldOrNull("reason", server.answer().silence())
          .close('}');
    }
    json.close(']').close('}');
  }
}
