package org.rale.pg.cli;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.TypedOrder;
import org.rale.client.output.Failure;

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
  static RestoreFindings of(Map<String, Order.Reply> replies, String leader) throws Failure {
    Facts found = Facts.of(replies, leader);
    return new RestoreFindings(
        found.text("backup"),
        found.number("bytes"),
        found.text("system"),
        found.number("timeline"),
        found.number("highest"),
        found.text("history"),
        found.optional("last-archived"),
        found.optional("archived").equals(Optional.of("true")),
        replies.values().stream()
            .flatMap(each -> Stream.of(each.text("slots").split(",")))
            .filter(name -> !name.isEmpty())
            .distinct()
            .sorted()
            .toList());
  }

  /** Returns the order as the plan describes it, without a promise that the agent can't keep. */
  TypedOrder.CheckRestore settle(TypedOrder.CheckRestore order) {
    return (archived ? order : order.withoutArchive()).along(timeline);
  }
}
