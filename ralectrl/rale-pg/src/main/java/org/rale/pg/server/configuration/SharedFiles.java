package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.ConfigurationReport.LocalValue;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.RemoteSite;
import org.rale.pg.host.Runner;
import org.rale.pg.server.configuration.RulesUpdate.Consent;
import org.rale.pg.server.session.SqlSession;

/**
 * Keeps the shared configuration in the local server's postgresql.conf and pg_hba.conf. One thread
 * may use it, and its methods may take seconds.
 *
 * <p>If the store loses its versions, the shared lines stay, as the server's own. If it is restored
 * to an earlier version, the files stay too, and {@code check} warns until you run {@code rale-pg
 * config import}. {@link RulesUpdate} decides about a pg_hba.conf that was edited.
 */
public final class SharedFiles {
  public static final String NOT_GENUINE =
      "the version that is stored as the other site's was not stored by a server of this database";

  public static final String EDITED_RULES =
      "the block of shared rules in its pg_hba.conf was edited or removed";

  static final String LOST_RULES =
      "the store has lost a change of its access rules; run rale-pg config import on a server whose"
          + " files are right";

  private static final long RELOAD_MS = 5000;

  private final Host host;
  private final ConfigurationKeeper keeper;
  private final BooleanSupplier replacingData;
  private final SharedSecrets secrets;

  /** The last version that this agent has written. */
  private SharedConfiguration written = SharedConfiguration.NONE;

  /** The pg_hba.conf in which {@link #hiddenRules} were found. */
  private String examined = "";

  private List<String> hiddenRules = List.of();
  private boolean reloadDue;

  /** The rules of the current version, and those of the last proposal that has changed them. */
  private List<String> currentRules = List.of();

  private List<String> proposedRules = List.of();

  /** Whether pg_hba.conf was left alone at the last attempt. */
  private boolean editedRules;

  private SharedEffect effect = SharedEffect.UNKNOWN;

  /** Each look at the catalogs costs a login, so it is repeated only while they override. */
  private final Interval effectInterval = new Interval(30_000);

  /** The result of {@link #apply}. */
  public sealed interface Outcome {
    /** Returns why the version is not in effect; empty if it is. */
    default String reason() {
      return "";
    }

    record Applied() implements Outcome {}

    /** A recovery, or a job such as a clone, must finish first. That may take hours. */
    record Deferred(String reason) implements Outcome {}

    /** An administrator is needed, if this repeats. */
    record Failed(String reason) implements Outcome {}
  }

  /** The contents of both files, in Latin-1. */
  private record Texts(String settings, String rules) {
    Texts withoutMarkers() {
      return new Texts(SharedBlock.withoutMarkers(settings), SharedBlock.withoutMarkers(rules));
    }
  }

  public SharedFiles(Host host, ConfigurationKeeper keeper, BooleanSupplier replacingData) {
    this.host = host;
    this.keeper = keeper;
    this.replacingData = replacingData;
    this.secrets = new SharedSecrets(host);
  }

  public SharedSecrets secrets() {
    return secrets;
  }

  /** Returns why this version would keep the server from starting or committing; empty if not. */
  public String test(SharedConfiguration shared) {
    try {
      SharedConfiguration plain = secrets.decrypt(shared.effective());
      if (plain.isEncrypted()) {
        return SharedSecrets.undecrypted(plain);
      }
      Texts present = read();
      boolean changesRules = !plain.rules().equals(currentRules);
      RulesUpdate.Result rules =
          update(present).to(plain, changesRules ? Consent.SHARE : Consent.NONE);
      if (changesRules) {
        if (rules.edited()) {
          return EDITED_RULES + "; rale-pg check shows how to import or discard that edit";
        }
        require(missingMaps(present, plain));
        proposedRules = plain.rules();
      } else if (isUnrelated(present, plain) && update(present).wouldReplaceBlock(plain)) {
        return LOST_RULES;
      }
      String settings = settingsWith(present, plain, /* received= */ false);
      return keeper.testChange(bytes(settings), bytes(rules.file())).orElse("");
    } catch (IOException e) {
      return OperationException.of(e).text();
    } catch (OperationException e) {
      return e.text();
    }
  }

  /** A rule that the server has already must not prevent other changes. */
  private Optional<String> missingMaps(Texts present, SharedConfiguration plain)
      throws IOException {
    List<String> known = new ArrayList<>(currentRules);
    known.addAll(SharedBlock.rules(new String(bytes(present.rules()), StandardCharsets.UTF_8)));
    return MissingMaps.objection(
        RuleDifferences.lacking(plain.rules(), known),
        Snapshot.accessFiles(host.data(), keeper.settings()).getLast());
  }

  /**
   * Applies this version to the files and to the running server. What can't be decrypted stays as
   * it is in the files, and makes the outcome a failure.
   */
  public Outcome apply(SharedConfiguration shared) {
    return apply(new RemoteSite.Shared(shared, null));
  }

  /** Like {@link #apply(SharedConfiguration)}, for a version that may be from the other site. */
  public Outcome apply(RemoteSite.Shared stored) {
    return apply(stored, Consent.NONE);
  }

  /** Like {@link #apply(RemoteSite.Shared)}, with an administrator's consent to discard an edit. */
  public Outcome apply(RemoteSite.Shared stored, Consent given) {
    SharedConfiguration shared = stored.version().effective();
    editedRules = false;
    try {
      Texts present = restrictArchiving();
      if (!secrets.isGenuine(stored)) {
        return failure(NOT_GENUINE);
      }
      SharedConfiguration plain = secrets.decrypt(shared);
      currentRules = plain.rules();
      boolean chosen = stored.seal() != null || currentRules.equals(proposedRules);
      RulesUpdate update = update(present);
      Consent consent = given == Consent.NONE && chosen ? Consent.SHARE : given;
      RulesUpdate.Result rules =
          stored.seal() == null && isUnrelated(present, plain)
              ? update.toUnrelated(plain, consent)
              : update.to(plain, consent);
      editedRules = rules.edited();
      Texts wanted =
          new Texts(
              settingsWith(present, plain, /* received= */ stored.seal() != null), rules.file());
      if (!wanted.equals(present)) {
        if (shared.equals(written) && given == Consent.NONE && keeper.hasReverted()) {
          return failure("PostgreSQL did not work with it, so the agent has undone a part of it");
        }
        if (stored.seal() != null) {
          // No server of this site has tested it as a proposal.
          require(keeper.testChange(bytes(wanted.settings()), bytes(wanted.rules())));
        } else if (Files.exists(host.socket()) || shared.equals(written)) {
          // A server that is about to start gets it untested. If the start fails, it is reverted.
          require(keeper.testInstead(bytes(wanted.settings()), bytes(wanted.rules())));
        }
        write(present, wanted, rules);
        host.log().info("wrote version " + shared.number() + " of the shared configuration");
      } else if (!rules.record().equals(update.record())) {
        write(present, present, rules);
      }
      reloadDue |= !wanted.equals(present) || !shared.equals(written);
      written = shared;
      boolean looks = reloadDue || (!effect.overrides().isEmpty() && effectInterval.due());
      Outcome outcome = looks ? bringIntoEffect(shared) : new Outcome.Applied();
      return plain.isEncrypted() && outcome instanceof Outcome.Applied
          ? failure(SharedSecrets.undecrypted(plain))
          : outcome;
    } catch (IOException e) {
      return failure(OperationException.of(e).text());
    } catch (OperationException e) {
      return failure(e.text());
    }
  }

  public boolean hasBlock() throws IOException, OperationException {
    return SharedBlock.isIn(read().settings());
  }

  /**
   * Returns what a copy of the other site's primary must have in its blocks before it starts; empty
   * if this site has no version, or none that the copy's key vouches for.
   */
  public static Optional<SharedConfiguration> forCopy(Host host, Runner runner, Path copy)
      throws IOException, OperationException {
    RemoteSite.Shared stored = host.remote().shared();
    if (stored.version().number() == 0 || !host.settings().sharedConfiguration()) {
      return Optional.empty();
    }
    SecretCipher cipher = SecretCipher.read(host, runner, copy);
    return Optional.of(cipher.decrypt(stored.version().effective()))
        .filter(plain -> cipher.accepts(stored.version(), stored.seal()))
        .filter(plain -> !plain.isEncrypted() && plain.fault().isEmpty());
  }

  /**
   * Makes the shared lines the server's own, for a store that has no version. Otherwise its first
   * version would remove them all, without showing that.
   */
  public void disown() {
    try {
      Texts present = restrictArchiving();
      Texts own = present.withoutMarkers();
      currentRules = List.of();
      editedRules = false;
      Disk.unmark(RulesRecord.path(keeper.rulesFile()));
      if (!own.equals(present)) {
        write(present, own, null);
        host.log()
            .info("the store has no shared configuration, so its lines are now this server's own");
      }
    } catch (IOException | OperationException e) {
      // The next round tries again.
    }
  }

  /** Returns the report of an agent with these results. */
  public ConfigurationReport report(
      SharedConfiguration version,
      ConfigurationReport.Result current,
      ConfigurationReport.Result proposal,
      long discarded) {
    SharedConfiguration shared = version.effective();
    Set<String> overrides = new TreeSet<>();
    List<LocalValue> localValues = List.of();
    int localRules = 0;
    try {
      if (current.revision() != 0 && current.error().isEmpty()) {
        localValues = effect.localValues(host, keeper.settings(), secrets.decrypt(shared));
        localValues.forEach(local -> overrides.add(local.name()));
        overrides.addAll(effect.overrides());
        String rules =
            shared.rules().isEmpty()
                ? ""
                : new String(bytes(read().rules()), StandardCharsets.UTF_8);
        String user = host.settings().replicationUser();
        localRules = editedRules ? 0 : SharedBlock.localRules(rules, user).size();
        if (!rules.equals(examined)) {
          hiddenRules = HiddenRules.among(AccessRule.in(rules), user);
          examined = rules;
        }
      }
    } catch (IOException | OperationException e) {
      // The next call of apply reports the same.
    }
    return new ConfigurationReport(
        current,
        proposal,
        effect.pendingRestart(),
        List.copyOf(overrides),
        localValues,
        localRules,
        hiddenRules,
        current.revision() != 0 && hasLaterVersionThan(version),
        editedRules,
        discarded);
  }

  /** Returns whether the last {@link #apply} has left an edited pg_hba.conf alone. */
  public boolean hasEditedRules() {
    return editedRules;
  }

  private boolean hasLaterVersionThan(SharedConfiguration version) {
    String file = Disk.read(host.data().file("postgresql.conf"));
    return SharedBlock.succession(file, version) == SharedBlock.Succession.OUTDATED;
  }

  /**
   * A job may begin to replace the files at any point of an attempt. A server without a database
   * waits for such a job, and reports that by itself.
   */
  private Outcome failure(String reason) {
    return replacingData.getAsBoolean() || !host.data().hasDatabase()
        ? new Outcome.Deferred(reason)
        : new Outcome.Failed(reason);
  }

  private Texts read() throws IOException, OperationException {
    if (replacingData.getAsBoolean() || !host.data().hasDatabase()) {
      throw new OperationException("the server has no database at the moment");
    }
    return new Texts(
        Files.readString(host.data().file("postgresql.conf"), StandardCharsets.ISO_8859_1),
        Files.readString(keeper.rulesFile(), StandardCharsets.ISO_8859_1));
  }

  /**
   * Corrects the archive_command that release 0.5 has written, even if no version can be applied,
   * and returns the files. It makes no difference to the running server.
   */
  private Texts restrictArchiving() throws IOException, OperationException {
    Texts present = read();
    Texts wanted = new Texts(restricted(present.settings()), present.rules());
    if (!wanted.equals(present)) {
      write(present, wanted, null);
      host.log().info("changed archive_command, so that copies of the database do not archive");
    }
    return wanted;
  }

  /**
   * A server that is told another name for a linked DATA could not find DATA.lock. pgBackRest takes
   * no backup of such a server.
   */
  private String restricted(String settings) throws IOException {
    Path data = host.data().path();
    return Files.isSymbolicLink(data)
            && !keeper.settings().path("data_directory", data, "").equals(data)
        ? settings
        : ArchiveCommand.restrictToAgents(settings);
  }

  private RulesUpdate update(Texts present) throws IOException {
    return new RulesUpdate(
        present.rules(),
        RulesRecord.read(keeper.rulesFile()),
        host.settings().node(),
        host.settings().replicationUser());
  }

  private static boolean isUnrelated(Texts present, SharedConfiguration shared) {
    return SharedBlock.succession(present.settings(), shared) == SharedBlock.Succession.UNRELATED;
  }

  private String settingsWith(Texts present, SharedConfiguration shared, boolean received)
      throws IOException, OperationException {
    Texts texts =
        switch (SharedBlock.succession(present.settings(), shared)) {
          case FOLLOWS -> present;
          // What the other site has sent is complete, whatever this site's store has lost.
          case UNRELATED -> received ? present : present.withoutMarkers();
          case OUTDATED ->
              throw new OperationException(
                  "the files have a later version than the store, as after its restore",
                  "keep that"
                      + " with rale-pg config import, or discard it by deleting its block in"
                      + " postgresql.conf");
        };
    return restricted(SharedBlock.withSettings(texts.settings(), shared));
  }

  private static void require(Optional<String> failure) throws OperationException {
    if (failure.isPresent()) {
      throw new OperationException(failure.get());
    }
  }

  /**
   * A crash must not make the block look edited. So the record is removed before the block is, and
   * announces a new block before that is written.
   *
   * @param rules null if the record stays as it is
   */
  private void write(Texts present, Texts wanted, RulesUpdate.@Nullable Result rules)
      throws IOException, OperationException {
    synchronized (keeper.editLock) {
      if (!read().equals(present)) {
        throw new OperationException("the files were edited during the test");
      }
      Path rulesFile = keeper.rulesFile();
      if (rules != null && rules.dropsLines()) {
        // Unlike the data directory, this place is not copied by a clone.
        Path data = host.data().path();
        long time = System.currentTimeMillis() / 1000;
        while (Disk.exists(Sibling.FORMER_HBA.of(data, Long.toString(time)))) {
          time++;
        }
        Disk.replace(Sibling.FORMER_HBA.of(data, Long.toString(time)), bytes(present.rules()));
      }
      if (rules != null && !rules.record().exists()) {
        Disk.unmark(RulesRecord.path(rulesFile));
      }
      if (!wanted.rules().equals(present.rules())) {
        RulesRecord former = RulesRecord.read(rulesFile);
        if (rules != null && former.exists()) {
          former.expecting(rules.record()).write(rulesFile);
        }
        Disk.replace(Disk.real(rulesFile), bytes(wanted.rules()));
      }
      if (rules != null && rules.record().exists()) {
        rules.record().write(rulesFile);
      }
      if (!wanted.settings().equals(present.settings())) {
        Disk.replace(Disk.real(host.data().file("postgresql.conf")), bytes(wanted.settings()));
      }
    }
  }

  /**
   * Reloads if that is due, and checks the effect. A stopped server reads the files when it starts.
   */
  private Outcome bringIntoEffect(SharedConfiguration shared) {
    if (!Files.exists(host.socket())) {
      effect = SharedEffect.UNKNOWN;
      return new Outcome.Applied();
    }
    try (SqlSession session = SqlSession.open(host, SqlSession.DATABASE)) {
      if (reloadDue) {
        String before =
            session
                .change("select " + Configuration.LOADED_AT + ", pg_reload_conf()")
                .getFirst()
                .text();
        if (!Processes.await(RELOAD_MS, 10, () -> hasReloaded(session, before))) {
          return failure("PostgreSQL has not reloaded its files");
        }
      }
      effect = SharedEffect.read(session, shared.settings().keySet());
      reloadDue = !effect.rejected().isEmpty();
      return reloadDue
          ? failure(
              "PostgreSQL has not applied %s; rale-pg reload shows why"
                  .formatted(String.join(", ", effect.rejected())))
          : new Outcome.Applied();
    } catch (SQLException e) {
      return SqlSession.CANNOT_CONNECT_NOW.equals(e.getSQLState())
          ? new Outcome.Deferred("PostgreSQL is starting up or shutting down")
          : failure("could not reload PostgreSQL: " + SqlSession.describe(e));
    }
  }

  private static boolean hasReloaded(SqlSession session, String before) {
    try {
      return !session.row("select " + Configuration.LOADED_AT).text().equals(before);
    } catch (SQLException e) {
      return false;
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }
}
