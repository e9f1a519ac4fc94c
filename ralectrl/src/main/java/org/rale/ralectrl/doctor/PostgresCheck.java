package org.rale.ralectrl.doctor;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.KeyLikeness;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Severity;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.diagnosis.Causes;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.bytes.Bytes;
import org.rale.client.output.Failure;
import org.rale.diagnosis.StoreDiagnosis;
import org.rale.pg.store.ClusterStore;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;

/** Checks that each PostgreSQL cluster could fail over, by the rules of {@code rale-pg check}. */
final class PostgresCheck {
  private static final String NAME = "postgresql";
  private static final Pattern RALE_PG = Pattern.compile("pg/([^/]+)/(system|last|node/[^/]+)");
  private static final Pattern PATRONI = Pattern.compile("/service/(.+)/initialize");

  private PostgresCheck() {}

  static List<CheckResult> withoutLeader() {
    Check check = new Check(NAME);
    check.warning(
        "not checked: without a leader, no failover is possible",
        "Repair the nodes first. " + StoreDiagnosis.NO_PROMOTION);
    return check.findings();
  }

  static List<CheckResult> of(ClusterStore.Channel store, StoreNodes nodes) {
    List<CheckResult> findings = new ArrayList<>();
    Check search = new Check(NAME);
    try {
      for (String name : names(store, ClusterState.ROOT, RALE_PG, search)) {
        ClusterState state = new ClusterStore(store, name).read();
        if (KeyLikeness.isCertain(state)) {
          findings.addAll(ralePg(name, state, nodes));
        }
      }
      for (String name : names(store, "/service/", PATRONI, search)) {
        search.warning(
            "cluster " + name + " is managed by Patroni, and was not checked",
            "See \"patronictl list\", or the status page of a node.");
      }
    } catch (Failure e) {
      if (e.code() == ErrorCode.FORBIDDEN) {
        search.warning(
            "clusters may be missing here: " + e.text(),
            "Log in as a user who may read all keys, or run DOCTOR as root on a node.");
      } else {
        search.problem("the keys could not be read: " + e.sentence(), "Repair the nodes first.");
      }
    }
    findings.addAll(
        findings.isEmpty()
            ? search.orOk("there is no PostgreSQL cluster; rale-pg setup creates one")
            : search.findings());
    return findings;
  }

  private static Set<String> names(
      ClusterStore.Channel store, String prefix, Pattern key, Check search) throws Failure {
    Set<String> names = new TreeSet<>();
    if (store.ask(new Request.Keys(Bytes.utf8(prefix), Limits.MAX_KEYS))
        instanceof Response.KeyList list) {
      list.keys().stream()
          .map(each -> key.matcher(each.toText()))
          .filter(Matcher::matches)
          .forEach(match -> names.add(match.group(1)));
      if (list.truncated()) {
        search.warning(
            "clusters may be missing here: more than %d keys begin with %s"
                .formatted(Limits.MAX_KEYS, prefix),
            "Check each cluster with its own tool, such as rale-pg check.");
      }
    }
    return names;
  }

  static List<CheckResult> ralePg(String name, ClusterState state, StoreNodes nodes) {
    String cluster = "cluster " + name + ": ";
    List<Problem> problems = Diagnosis.of(state).problems();
    if (!problems.isEmpty()) {
      List<CheckResult> findings = new ArrayList<>();
      for (Cause cause : Causes.of(state, problems, nodes)) {
        for (Problem problem : cause.problems()) {
          findings.add(
              new CheckResult(
                  level(problem, state),
                  NAME,
                  cluster + problem.text(),
                  cause.remedyText(),
                  problem.code().word(),
                  new CheckResult.InPostgres(name, cause)));
        }
      }
      return findings;
    }
    SiteSummary site = SiteSummary.of(state);
    if (site.own().follows()) {
      return new Check(NAME)
          .orOk(cluster + "follows the primary of the other site; " + site.loss());
    } else if (site.own().isDrill()) {
      return new Check(NAME).orOk(cluster + "holds a drill; " + site.loss());
    }
    String guarantee =
        state.quorum().isEmpty()
            ? "; commits are asynchronous, so the latest could be lost"
            : " with every commit";
    return new Check(NAME)
        .orOk(
            cluster
                + state.holder()
                + " is the primary, and a standby could take over"
                + guarantee
                + (site.isPaired() ? "; " + site.loss() : ""));
  }

  /** For DOCTOR it is also a problem if a cluster with standbys would not survive a failure. */
  private static CheckResult.Level level(Problem problem, ClusterState state) {
    boolean serious =
        problem.code() == ProblemCode.NO_FAILOVER_CANDIDATE
            ? state.servers().size() > 1 || state.members().size() > 1
            : problem.severity() == Severity.CRITICAL;
    return serious ? CheckResult.Level.PROBLEM : CheckResult.Level.WARNING;
  }
}
