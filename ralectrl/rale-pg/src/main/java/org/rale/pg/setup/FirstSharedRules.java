package org.rale.pg.setup;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.server.configuration.InitialRules;
import org.rale.pg.server.configuration.Secrets;
import org.rale.pg.server.configuration.SharedBlock;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;

/**
 * Shares the access rules of a database that the set-up creates. They are stored before the
 * database exists, so that an interrupted set-up can't leave them unshared, and a repeated one
 * never shares what an administrator has kept apart.
 */
final class FirstSharedRules {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final long POLL_MS = 100;

  private final SetupContext context;
  private final DraftSettings draft;
  private final ConfigurationStore store;

  FirstSharedRules(SetupContext context, DraftSettings draft) {
    this.context = context;
    this.draft = draft;
    this.store = new ConfigurationStore(context.raled(), draft.get("cluster"));
  }

  /** Stores the rules of hba_file, unless the cluster has a shared configuration already. */
  void store() throws Failure {
    if (!draft.settings().sharedConfiguration()
        || !draft.path("hba_file").isAbsolute()
        || store.current().revision() != 0) {
      return;
    }
    byte[] file =
        context.postgres().read(draft.path("hba_file")).getBytes(StandardCharsets.ISO_8859_1);
    List<String> rules =
        SharedBlock.rulesToShare(
            new String(file, StandardCharsets.UTF_8), draft.get("replication_user"));
    SharedConfiguration first =
        new SharedConfiguration(
            1, System.currentTimeMillis(), "setup@" + draft.get("node"), Map.of(), rules);
    // The key with which a password is encrypted comes with the database.
    if (!rules.isEmpty()
        && first.fault().isEmpty()
        && !Secrets.areIn(first)
        && store.putFirst(first, 0)) {
      context.listener().changed("stored the access rules that all servers share");
    }
  }

  /** Removes what an earlier attempt has stored for a database that it never created. */
  void withdraw() throws Failure {
    SharedConfiguration current = store.current().version();
    if (current.number() == 1 && current.author().startsWith("setup@")) {
      store.deleteAll();
    }
  }

  /** Waits until the agent has the rules, and so would notice an edit of the new file. */
  void awaitApplied() throws Failure, InterruptedException {
    ConfigurationStore.Stored current = store.current();
    if (current.version().number() != 1 || !draft.settings().sharedConfiguration()) {
      return;
    }
    // The agent found no database at its last attempt. A write makes it try again at once.
    var _ = store.putFirst(current.version(), current.revision());
    ClusterStore cluster = context.store(draft);
    for (Deadline deadline = Deadline.in(PATIENCE); !deadline.isOver(); Thread.sleep(POLL_MS)) {
      ConfigurationReport report =
          cluster.configurationReports(cluster.read().members()).get(draft.get("node"));
      if (report != null
          && report.current().revision() > current.revision()
          && report.current().error().isEmpty()) {
        return;
      }
    }
    context.listener().warn("the agent has not applied the shared rules yet: see rale-pg check");
  }

  /**
   * Returns whether an import would share this server's rules.
   *
   * @param adopted whether its database has just been adopted, perhaps in place of a created one
   */
  boolean needImport(boolean adopted) throws Failure {
    if (!draft.settings().sharedConfiguration()) {
      return false;
    }
    List<String> rules = store.current().version().rules();
    return rules.isEmpty() || (adopted && InitialRules.are(rules));
  }
}
