package org.rale.pg.setup;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.SettingLine;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;
import org.rale.pg.config.DurabilityExceptions;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.server.slots.SlotSettings;
import org.rale.pg.supervisor.ModeQuestion;
import org.rale.pg.supervisor.Subscriptions;

/**
 * What an adoption does to a server's settings, and to the safety of its commits.
 *
 * @param changes those that are known in advance
 * @param losses the ways in which durability becomes weaker
 */
record AdoptionReview(
    Database database,
    EffectiveSettings before,
    CommitGuarantee guarantee,
    List<EffectiveSettings.Change> changes,
    List<String> losses) {
  static final String CONSENT = "--allow-weaker-durability";

  private static final String PATRONI_HEADER = "# It will be overwritten by Patroni!";

  /** The size of replorigin_checkpoint with only its magic number and checksum. */
  private static final int NO_ORIGINS_BYTES = 8;

  /** The receivers that count although they are no standbys, and the standbys that don't count. */
  private static final String RECEIVERS =
      """
      select format(case when standby then 'excludes the standby %s, but rale-pg may rely on it'
            else 'includes %s, but rale-pg waits only for its own standbys' end, application_name)
        from (select application_name, sync_priority, replay_lsn is not null and not exists
              (select from pg_replication_slots where active_pid = pid and slot_type = 'logical')
              as standby
            from pg_stat_replication where state = 'streaming' and flush_lsn is not null) r
        where standby = (sync_priority = 0) and not pg_is_in_recovery()
      """;

  /**
   * Examines the database, and gives a new rale-pg.conf the mode that keeps its guarantee. Returns
   * null if its settings are those of this cluster's agent already.
   */
  static @Nullable AdoptionReview of(
      Database database, DraftSettings draft, ClusterState state, boolean fromPatroni)
      throws Failure {
    Path data = database.data();
    ServerConfiguration altered =
        ServerConfiguration.of(List.of(data.resolve("postgresql.auto.conf")));
    boolean ofAgent = isOfAgent(altered, data);
    if (ofAgent && (!draft.fresh || state.system().equals(database.system()))) {
      return null;
    }
    EffectiveSettings before = EffectiveSettings.of(database);
    String loaded = before.values().getOrDefault(CommitGuarantee.NAMES, "");
    String names = loaded.isEmpty() ? database.setting(CommitGuarantee.NAMES) : loaded;
    // ALTER SYSTEM overrides the names that Patroni maintains.
    boolean maintained =
        altered.value(CommitGuarantee.NAMES).isBlank()
            && (fromPatroni || hasPatronisHeader(database));
    CommitGuarantee guarantee =
        ofAgent && !fromPatroni
            ? CommitGuarantee.ofNamesAfterAgent(names)
            : CommitGuarantee.ofNames(names)
                .withPatroni(
                    CommitGuarantee.ofPatroni(PatroniSettings.savedIn(data, database.postgres())),
                    maintained);
    if (guarantee.mode() == Policy.Mode.STRICT) {
      draft.chooseStrict();
    }
    draft.keepListening(before.value(database, ListenAddresses.NAME));
    Settings agent = draft.settings();
    List<String> overrides = new ArrayList<>(agent.serverOptions(database.programs().version()));
    if (database.setting("wal_keep_size").equals("0") && altered.value("wal_keep_size").isEmpty()) {
      overrides.add("wal_keep_size=" + DatabaseAdoption.WAL_KEEP_SIZE);
    }
    List<EffectiveSettings.Change> changes = before.changesAtStart(database, overrides);
    List<String> losses = new ArrayList<>(guarantee.weakenedBy(agent.policy().mode(), changes));
    if (guarantee.namesReceivers() && database.isRunning()) {
      for (String receiver : database.rows(RECEIVERS)) {
        losses.add(guarantee.source() + " " + receiver);
      }
    }
    return new AdoptionReview(database, before, guarantee, changes, losses);
  }

  /** Patroni's saved settings stay in the data directory long after it has gone. */
  static boolean hasPatronisHeader(Database database) throws Failure {
    return database
        .postgres()
        .readIfPresent(database.configuration().resolve("postgresql.conf"))
        .contains(PATRONI_HEADER);
  }

  /** Returns the review for a cluster in which these servers were set up without mode strict. */
  AdoptionReview withLenient(List<String> servers) {
    if (servers.isEmpty() || guarantee.mode() != Policy.Mode.STRICT) {
      return this;
    }
    List<String> all = new ArrayList<>(losses);
    all.add(
        "the guarantee of %s ends with a failover unless you set synchronous_mode = strict on %s, which this command can't check"
            .formatted(guarantee.source(), String.join(", ", servers)));
    return new AdoptionReview(database, before, guarantee, changes, all);
  }

  /** An agent writes all of these at each start, so a backup has them too; release removes some. */
  private static boolean isOfAgent(ServerConfiguration altered, Path data) {
    Set<String> names = altered.settings().keySet();
    return names.containsAll(ModeQuestion.AGENTS_SETTINGS)
        && (Files.exists(Service.lockFile(data))
            || names.stream().anyMatch(name -> name.startsWith("rale.")));
  }

  /** Fails if durability becomes weaker, unless the options consent to that; --yes does not. */
  void requireConsent(Map<String, String> options) throws Failure {
    if (!losses.isEmpty() && !options.containsKey(CONSENT)) {
      throw Failure.failed(
              database + " was not adopted, because its commits would be less safe",
              "Correct the configuration files, or accept this with " + CONSENT + ".")
          .with(losses);
    }
  }

  /**
   * Keeps the agent from asking for a mode if the file has none, since the review has accepted
   * that.
   */
  void settleMode(DraftSettings draft) throws Failure {
    if (!SettingsFile.hasMode(draft.file)) {
      Path file = database.data().resolve("postgresql.auto.conf");
      String text =
          SettingLine.remove(database.postgres().readIfPresent(file), ModeQuestion.SETTLED);
      database
          .postgres()
          .write(
              file,
              text.stripTrailing() + "\n" + ModeQuestion.SETTLED + " = 'on'\n",
              /* secret= */ true);
    }
  }

  /** Returns what the administrator should know before the adoption. */
  List<String> notes(DraftSettings draft) throws Failure {
    List<String> notes = new ArrayList<>();
    losses.forEach(loss -> notes.add(loss + " (weaker durability, which needs " + CONSENT + ")"));
    if (guarantee.equals(CommitGuarantee.OF_AGENT)) {
      notes.add(
          guarantee.source()
              + " is replaced: if commits must always wait for a standby, set synchronous_mode ="
              + " strict on every server");
    } else if (guarantee.mode() == Policy.Mode.STRICT
        && draft.settings().policy().mode() == guarantee.mode()) {
      notes.add(
          guarantee.source()
              + " becomes synchronous_mode = strict, which every server should have:"
              + " commits wait until a standby streams under rale-pg");
    }
    notes.addAll(subscriptions(database, draft.settings()));
    changes.stream()
        .filter(change -> !CommitGuarantee.weakens(change))
        .forEach(change -> notes.add(change.toString()));
    if (draft.settings().slots().enabled() && !before.chosen().contains(SlotSettings.KEEP_SIZE)) {
      notes.add(
          SlotSettings.KEEP_SIZE
              + " gets a limit by slot_size, as long as all replication slots are rale-pg's");
    }
    notes.addAll(failoverSlots(database, draft.settings()));
    notes.add(
        "restore_command gets a wrapper of rale-pg's, which runs any command of yours from the"
            + " configuration files");
    return notes;
  }

  /** Announces what {@link SlotSettings} does once it sees such a slot, here or on the primary. */
  static List<String> failoverSlots(Database database, Settings agent) throws Failure {
    int version = database.programs().version();
    // From PostgreSQL 19 on, a logical slot raises the level by itself.
    boolean possible =
        version >= 19 || (version >= 17 && database.setting("wal_level").equals("logical"));
    return possible && agent.slots().enabled()
        ? List.of(
            "if a logical slot has the option failover, the primary gets"
                + " synchronized_standby_slots, and the standbys get sync_replication_slots and"
                + " hot_standby_feedback = on, unless you have set them")
        : List.of();
  }

  /** Announces what {@link Subscriptions} will do. */
  static List<String> subscriptions(Database database, Settings agent) throws Failure {
    String note =
        "%s gets synchronous_commit = on, so that a failover loses none of its rows; it then"
            + " applies them more slowly, unless you add %s to durability_exceptions";
    if (agent.policy().mode() == Policy.Mode.OFF) {
      return List.of();
    } else if (!database.isRunning()) {
      // A subscription that has applied anything has a replication origin.
      Path origins = database.data().resolve("pg_logical/replorigin_checkpoint");
      return Text.number(
                  database.postgres().run("stat", "-c", "%s", origins.toString()).out().strip())
              > NO_ORIGINS_BYTES
          ? List.of(note.formatted("each subscription", "subscription:NAME"))
          : List.of();
    }
    // A name may contain a line break.
    return database
        .rows(
            "select encode(convert_to(name, 'UTF8'), 'hex') from (" + Subscriptions.AT_RISK + ") s")
        .stream()
        .map(hex -> new String(HexFormat.of().parseHex(hex), StandardCharsets.UTF_8))
        .distinct()
        .filter(name -> !agent.durabilityExceptions().entries().contains(entry(name)))
        .map(name -> note.formatted("the subscription " + name, entry(name)))
        .toList();
  }

  private static String entry(String subscription) {
    return DurabilityExceptions.entry("subscription", subscription);
  }

  /** Gives the {@link #notes}, and says what the database's existing monitoring will miss. */
  void warn(DraftSettings draft, SetupListener listener) throws Failure {
    notes(draft).forEach(listener::warn);
    if (draft.settings().policy().standIn()) {
      listener.warn(
          "in mode on, pg_stat_replication of a primary without standbys shows the stand-in "
              + Command.STAND_IN
              + ", which keeps no data: exclude it from alarms that count standbys, or set stand_in"
              + " = off on every server");
    }
  }

  /** A new rale-pg.conf names the certificates only once they have been issued. */
  void warnOfCertificates(SetupListener listener) throws Failure {
    if (before.value(database, "ssl").equals("off")) {
      listener.warn(new EffectiveSettings.Change("ssl", "off", "on").toString());
    }
    listener.warn("ssl_cert_file, ssl_key_file and ssl_ca_file will name the cluster's files");
  }

  /** Asks the server that now runs under the agent, and reports any further change. */
  void verify(SetupListener listener) {
    try {
      Map<String, String> after = new TreeMap<>(EffectiveSettings.of(database.adopted()).values());
      // The plan has announced these without their values.
      after
          .keySet()
          .removeIf(name ->
              name.matches("restore_command|ssl(_(cert|key|ca)_file)?|" + SlotSettings.KEEP_SIZE));
      before.changesTo(after).stream()
          .filter(change -> !changes.contains(change))
          .forEach(change -> listener.warn(change.toString()));
    } catch (Failure e) {
      listener.warn("could not compare the settings with those before the adoption: " + e.text());
    }
  }
}
