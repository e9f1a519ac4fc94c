package org.rale.raled.page;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.Phrases;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.Finding;
import org.rale.diagnosis.StoreDiagnosis;

/** Presents the diagnosis of the store as findings of the page. */
final class StoreFindings {
  private StoreFindings() {}

  /**
   * @param postgres whether PostgreSQL depends on the cluster
   * @param explained the offline members that a finding on PostgreSQL reports
   */
  static List<Finding> of(Cluster cluster, boolean postgres, Set<String> explained) {
    List<Finding> found = new ArrayList<>(new StoreDiagnosis(cluster).all());
    found.removeIf(each -> each.level() == Finding.Level.SYMPTOM);
    List<Finding> offline = new ArrayList<>(found);
    offline.removeIf(each -> each.offlineNode().isEmpty());
    found.removeAll(offline);
    offline.removeIf(each -> explained.contains(each.offlineNode()));

    List<Finding> findings = new ArrayList<>();
    if (!offline.isEmpty()) {
      findings.add(finding(offline, postgres));
    }
    found.forEach(each -> findings.add(finding(List.of(each), postgres)));
    return findings;
  }

  /**
   * Presents one finding, or all offline members under one headline. The page ranks a fault like a
   * warning, and shows the consequences instead of DOCTOR's message.
   */
  private static Finding finding(List<Finding> group, boolean postgres) {
    Finding first = group.getFirst();
    return new Finding(
        switch (first.level()) {
          case BROKEN -> Finding.Level.BROKEN;
          case FAULT, SYMPTOM, WARNING -> Finding.Level.WARNING;
          case HINT -> Finding.Level.HINT;
        },
        group.size() == 1
            ? first.headline()
            : group.stream()
                .map(Finding::offlineNode)
                .collect(Collectors.joining(" and ", "", " are offline")),
        first.consequences().stream()
            .filter(each -> postgres || !each.equals(StoreDiagnosis.NO_PROMOTION))
            .collect(Collectors.joining(" ")),
        List.of(),
        group.stream()
            .flatMap(each -> each.remedy().stream())
            .map(StoreFindings::asSentence)
            .toList());
  }

  /** A remedy in a node's own words is a phrase in lower case. */
  private static Cause.Step asSentence(Cause.Step step) {
    return step.commands().isEmpty() && step.text().matches("[a-z].*")
        ? Cause.Step.of(Phrases.sentence(step.text()))
        : step;
  }
}
