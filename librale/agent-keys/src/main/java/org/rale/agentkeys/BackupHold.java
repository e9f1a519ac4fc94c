package org.rale.agentkeys;

import java.util.Map;

/**
 * Whether the {@link BackupPolicy} of a restored store may delete backups (B-03). raled writes it
 * with the restore, the agents compare the policy with their records, and {@code backup enable}
 * removes it. The names are stored.
 */
public enum BackupHold {
  /** The store has not been restored since the policy was chosen. */
  NONE,
  /** No server has said yet whether the policy is the latest. */
  UNCONFIRMED,
  /** A server knew the same policy, or the store has none. Any other server may still object. */
  CONFIRMED,
  /** A server knew another policy for the same stanza. */
  DIFFERS,
  /** A server knew a policy for another stanza or repository. */
  MOVED,
  /** An administrator has since chosen everything but the number of backups to keep. */
  UNCHOSEN;

  /** What no longer happens, and why. */
  public static final String CONSEQUENCE =
      "no backup expires, because the store was restored, and its --keep may be out of date";

  /** A value that can't be read deletes nothing. */
  public static BackupHold of(ClusterState cluster) {
    if (!cluster.has(Key.BACKUP_HOLD)) {
      return NONE;
    }
    Map<String, String> fields = Text.fields(cluster.get(Key.BACKUP_HOLD).value());
    return "1".equals(fields.get("version"))
        ? Text.constant(fields.getOrDefault("state", ""), DIFFERS)
        : DIFFERS;
  }

  /** Returns whether nothing may expire. */
  public boolean holds() {
    return this != NONE && this != CONFIRMED;
  }

  public String encode() {
    return "version=1 state=" + Text.word(this);
  }
}
