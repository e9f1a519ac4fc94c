package org.rale.pg.cli;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.TypedReply.Choice;
import org.rale.agentkeys.TypedReply.RestoreCheck;

/**
 * What the agents have found in the check before a restore.
 *
 * @param system the identifier of the backup's database
 * @param highest the highest timeline in the archive
 * @param history the timelines that are followed, in words
 * @param lastArchived the time of the last commit; empty if there is none since the backup
 * @param archived whether the present database is known to be restorable from its repository
 * @param slots the clients' replication slots on all servers
 */
record RestoreFindings(
    String backup,
    long bytes,
    String system,
    long timeline,
    long highest,
    String history,
    Optional<String> lastArchived,
    boolean archived,
    List<String> slots) {
  static RestoreFindings of(Map<String, RestoreCheck> checks, String leader) {
    RestoreCheck found = Objects.requireNonNull(checks.get(leader));
    Choice choice = found.choice().orElseThrow();
    return new RestoreFindings(
        found.planned().backup(),
        found.planned().bytes(),
        choice.system(),
        choice.history().timeline(),
        choice.highest(),
        choice.history().description(),
        choice.history().lastArchived(),
        found.archived().orElse(false),
        checks.values().stream()
            .flatMap(each -> each.slots().stream())
            .distinct()
            .sorted()
            .toList());
  }

  /** Returns the order as the plan describes it, without a promise that the agent can't keep. */
  TypedOrder.CheckRestore settle(TypedOrder.CheckRestore order) {
    return (archived ? order : order.withoutArchive()).along(timeline);
  }
}
