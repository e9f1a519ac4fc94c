package org.rale.pg.admin;

import java.util.List;
import org.rale.agentkeys.Incident;
import org.rale.agentkeys.PrimaryChange;
import org.rale.client.output.Failure;

/** What the store has recorded of a cluster's past. Both lists begin with the oldest. */
public record ClusterHistory(List<PrimaryChange> changes, List<Incident> incidents) {
  public static ClusterHistory read(ClusterAdmin admin) throws Failure {
    return new ClusterHistory(admin.history(), admin.store.incidents());
  }
}
