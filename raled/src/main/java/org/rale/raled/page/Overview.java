package org.rale.raled.page;

import java.time.ZonedDateTime;
import java.util.Comparator;
import java.util.List;
import org.rale.diagnosis.Finding;
import org.rale.raled.postgres.PostgresCluster;

/**
 * A snapshot of the page's data.
 *
 * @param node the name of the node that was asked
 * @param findings the worst first; empty if all is well
 * @param raleCluster as far as the node knows it
 * @param postgres the PostgreSQL clusters whose keys are in the store, by name
 * @param postgresIsOld whether no leader has confirmed that their keys are current
 */
record Overview(
    ZonedDateTime at,
    String node,
    List<Finding> findings,
    RaleCluster raleCluster,
    List<PostgresCluster> postgres,
    boolean postgresIsOld) {
  Overview {
    findings = findings.stream().sorted(Comparator.comparing(Finding::level)).toList();
    postgres = List.copyOf(postgres);
  }
}
