package org.rale.pg.setup;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.SetupClaim;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteRefusal;
import org.rale.pg.admin.SiteToken;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;

/**
 * Checks a set-up, makes its decisions, and gets the user's consent. It changes nothing on this
 * machine. Its last step records the server's claim in the store, because another set-up may be
 * planning at the same time.
 */
final class SetupPlanner {
  private final SetupContext context;
  private final Map<String, String> options;
  private final SetupListener listener;
  private final LocalRaled raled;
  private final Account postgres;
  private final @Nullable PatroniTakeover patroni;
  private final @Nullable SiteToken token;
  private final Set<String> agreed = new HashSet<>();

  SetupPlanner(SetupContext context) {
    this.context = context;
    options = context.options();
    listener = context.listener();
    raled = context.raled();
    postgres = context.postgres();
    patroni = context.patroni();
    token = context.token();
  }

  SetupPlan plan() throws Failure, InterruptedException {
    while (true) {
      DraftSettings draft = context.draft();
      String cluster = draft.get("cluster");
      ClusterStore store = new ClusterStore(raled, cluster);
      // A set-up with --follow writes both at once, so its claim is never seen without its site.
      Founder founder = Founder.read(raled, cluster);
      ClusterState state = store.read();
      FollowedSite followed = followed(draft, state, founder);
      boolean founds = followed == null && founder.admits(draft.get("node"), state);
      if (founds && draft.settings().applyDelayMs() != 0) {
        throw Failure.usage(
            "a delayed standby never leads, so it cannot be the first server",
            "Set up the primary first, without " + DraftSettings.DELAY_OPTION + ".");
      }
      if (!founds) {
        BackupCheck.run(
            new ConfigurationStore(raled, cluster),
            state.site().state().follows(),
            postgres,
            listener);
      }
      InheritedSettings inherited =
          draft.fresh && !founds && patroni == null && !options.containsKey(LocalDatabases.REPLACE)
              ? InheritedSettings.applyTo(draft, state, options)
              : null;
      List<Installation> installations =
          Installation.usableBy(draft, options.containsKey("--bin-directory"), postgres);
      ManagerCheck managers = new ManagerCheck(draft, raled, listener, patroni != null);
      LocalDatabases databases;
      if (context.service(draft).isRunning()) {
        managers.requireNone(draft.path("data_directory"));
        databases = LocalDatabases.ofRunning(draft, postgres);
      } else {
        databases =
            LocalDatabases.of(
                draft,
                options,
                postgres,
                superuser(draft),
                installations,
                founds,
                token == null || state.has(Key.SYSTEM) ? state.system() : token.system(),
                managers);
      }
      if (followed != null) {
        followed.requireFit(
            draft, installations, databases, raled.hasTls(), options.containsKey("--passfile"));
        if (followed.token().strict() && !state.site().isPaired()) {
          draft.chooseStrict();
        }
      }
      DatabaseAdoption adoption = databases.adoption();
      DatabaseReplacement replacement =
          founds || adoption == null ? null : DatabaseReplacement.of(adoption.database(), state);
      if (draft.fresh && !founds && replacement == null && inherited == null && founder.strict()) {
        // Otherwise the guarantee would end with the first failover.
        draft.chooseStrict();
        listener.warn(
            "this server gets synchronous_mode = strict, with which the database was set up on "
                + founder.node()
                + ": change it in rale-pg.conf if the others no longer have it");
      }
      if (followed != null && draft.fresh && inherited == null) {
        inherited = followed.handDown(draft);
      }
      draft.applyTolerance();
      AdoptionReview review =
          adoption == null
              ? null
              : AdoptionReview.of(adoption.database(), draft, state, patroni != null);
      if (review != null) {
        if (replacement != null && !founder.strict()) {
          review = review.withLenient(replacement.serversBesides(draft.get("node")));
        }
        review.requireConsent(options);
        review.warn(draft, listener);
      }
      boolean strict = draft.settings().policy().mode() == Policy.Mode.STRICT;
      boolean certificates =
          patroni == null && choosesCertificates(draft, databases, founder, founds);
      if (draft.fresh && certificates) {
        context
            .access(draft)
            .checkCertificates(
                context.path("--certificates"), followed != null || state.site().isPaired());
        if (review != null) {
          review.warnOfCertificates(listener);
        }
      }
      String question =
          (replacement == null ? "" : replacement.question()) + databases.question(draft);
      if (question.isEmpty()) {
        question = new MoveReview(draft, listener).run(state, raled.asStore());
      }
      if (!question.isEmpty() && !options.containsKey("--yes") && agreed.add(question)) {
        listener.confirm(question);
        // The answer may have taken long, so everything is checked again.
        continue;
      }
      if (replacement != null) {
        if (!store.write(
            replacement.update(new SetupClaim(draft.get("node"), certificates, strict)))) {
          continue;
        }
        listener.changed("made " + draft.get("data_directory") + " the cluster's database");
        listener.warn(DatabaseReplacement.NEXT_STEPS);
      }
      if (followed != null
          && !followed.record(
              raled,
              cluster,
              state,
              new SetupClaim(draft.get("node"), certificates, strict),
              listener)) {
        continue;
      }
      // If another set-up was faster, this server is to clone, which needs another plan.
      if (!founds || founder.claim(store, draft.get("node"), certificates, strict)) {
        return new SetupPlan(
            draft, installations, databases, review, inherited, founder, founds, certificates);
      }
    }
  }

  /** Returns null without --follow, and fails if the site's state rules this set-up out. */
  private @Nullable FollowedSite followed(DraftSettings draft, ClusterState state, Founder founder)
      throws Failure, InterruptedException {
    if (token != null) {
      FollowedSite.check(token, state, founder, draft.get("node"));
      return FollowedSite.reach(token, listener);
    }
    boolean isSetUp =
        !draft.fresh && Files.exists(draft.path("data_directory").resolve("PG_VERSION"));
    if (state.site().state().follows() && (!isSetUp || options.containsKey("--adopt"))) {
      throw Failure.failed(
          "this site follows another, from which its servers get the database",
          "Run rale-pg site add at the writing site, and then here the command that it prints.");
    } else if (!isSetUp || options.containsKey("--adopt")) {
      SiteRefusal.requireRealPrimary(state);
    }
    return null;
  }

  /** Returns the login that the agent will have. */
  private Superuser superuser(DraftSettings draft) throws Failure {
    if (patroni != null) {
      return patroni.superuser(draft.settings());
    }
    Path supplied = context.path("--passfile");
    Path own = draft.settings().passfile();
    return Superuser.of(
        draft.settings(),
        supplied != null
            ? AccessSetup.readPassfile(supplied)
            : own == null ? "" : postgres.readIfPresent(own));
  }

  private boolean choosesCertificates(
      DraftSettings draft, LocalDatabases databases, Founder founder, boolean founds)
      throws Failure {
    if (options.containsKey("--passfile") && options.containsKey("--certificates")) {
      throw Failure.usage("--passfile and --certificates exclude each other", "Leave one out.");
    }
    DatabaseAdoption adoption = databases.adoption();
    boolean certificates;
    if (!draft.fresh) {
      certificates = !draft.get("replication_cert_file").isEmpty();
    } else if (token != null) {
      certificates = true;
    } else if (!founds && founder.revision() != 0) {
      certificates = founder.certificates();
      if (options.containsKey(certificates ? "--passfile" : "--certificates")) {
        throw Failure.usage(
            "the servers of this cluster log in with "
                + (certificates ? "certificates" : "a password"),
            "Leave out " + (certificates ? "--passfile." : "--certificates."));
      }
    } else {
      certificates =
          options.containsKey("--certificates")
              || (founds
                  && raled.hasTls()
                  && !options.containsKey("--passfile")
                  && (adoption == null || !adoption.hasOwnTls()));
    }
    Path passfile = draft.fresh ? draft.home.resolve("pgpass") : draft.path("passfile");
    if (!certificates
        && !founds
        && !options.containsKey("--passfile")
        && passfile.isAbsolute()
        && !Files.exists(passfile)) {
      throw Failure.failed(
          "the servers of this cluster log in to each other with a password",
          "Copy the file that passfile names in rale-pg.conf on the primary, and name the copy with"
              + " --passfile.");
    }
    return certificates;
  }
}
