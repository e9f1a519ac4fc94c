package org.rale.pg.cli;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.client.output.Failure;
import org.rale.pg.admin.ClusterAdmin;

/** The cluster's backup policy, and how far a command may rely on it after a store's restore. */
record StoredPolicy(@Nullable BackupPolicy policy, BackupHold hold) {
  private static final long KEEP_ALL = 9_999_999;

  static StoredPolicy read(ClusterAdmin admin) throws Failure {
    // In this order, a restore between the two reads can't bring a policy without its hold.
    BackupPolicy policy = admin.configuration().instructions().policy();
    return new StoredPolicy(policy, BackupHold.of(admin.state()));
  }

  /** Fails if the command would silently use a stanza that the cluster has left. */
  void requireCurrentStanza(Dialog dialog) throws Failure {
    if (hold == BackupHold.MOVED && policy != null && !dialog.namesStanza(policy)) {
      throw Failure.failed(
          "the restored store names the stanza %s of %s, but the servers have since used another"
              .formatted(policy.stanza(), policy.path()),
          "Run the rale-pg backup enable that rale-pg check shows.");
    }
  }

  /** BESIDE-0.9: its agents know no hold, so an order must not ask them to delete anything. */
  static BackupPolicy forOrder(BackupPolicy policy, boolean held) {
    return held ? policy.withKeep(KEEP_ALL) : policy;
  }
}
