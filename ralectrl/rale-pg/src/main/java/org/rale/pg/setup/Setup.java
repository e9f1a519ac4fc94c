package org.rale.pg.setup;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.SetupClaim;
import org.rale.client.config.NodeConfiguration;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteRefusal;
import org.rale.pg.admin.SiteToken;
import org.rale.pg.config.MembersFile;
import org.rale.pg.config.StoreSettings;
import org.rale.pg.host.Disk;
import org.rale.pg.managers.DebianCluster;
import org.rale.pg.managers.Program;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.site.SiteDirectory;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;
import org.rale.request.Enrollment;

/**
 * Makes this machine a database server. Nothing is changed before all checks have passed and the
 * user has agreed. rale-pg.conf is written before any database is stopped, so that a repetition
 * continues with the same one.
 */
public final class Setup {
  private final Path config;
  private final Map<String, String> options;
  private final SetupListener listener;
  private final Path scripts;
  private final LocalRaled raled;
  private final Account postgres;
  private final @Nullable PatroniTakeover patroni;
  private final @Nullable SiteToken token;
  private final Set<String> agreed = new HashSet<>();

  /**
   * The decisions of a set-up.
   *
   * @param founds whether this server makes the cluster's database
   * @param certificates whether a new rale-pg.conf uses certificates, and not passwords
   */
  private record Plan(
      DraftSettings draft,
      List<Installation> installations,
      LocalDatabases databases,
      @Nullable AdoptionReview review,
      @Nullable InheritedSettings inherited,
      Founder founder,
      boolean founds,
      boolean certificates) {}

  private Setup(
      Path config,
      Map<String, String> options,
      @Nullable SiteToken token,
      SetupListener listener,
      Path scripts,
      LocalRaled raled)
      throws Failure {

    this.token = token;
    this.listener = listener;
    this.scripts = scripts.toAbsolutePath();
    this.raled = raled;
    this.postgres = Account.named("postgres");
    Path patroniFile = path(options, "--from-patroni");
    this.patroni =
        patroniFile == null ? null : new PatroniTakeover(patroniFile, postgres, listener);
    this.options = new HashMap<>(patroni == null ? Map.of() : patroni.settings.options());
    this.options.putAll(options);
    this.options.put(DraftSettings.BIND_IP, raled.bindIp());
    this.config =
        DraftSettings.fileFor(config.toAbsolutePath().normalize(), this.options.get("--cluster"));
  }

  /**
   * Sets this machine up, and waits until its server is running.
   *
   * @param options the options of the command by long name, with absolute paths
   * @param token that of --follow; null without that option
   * @param scripts the directory with the launcher of rale-pg
   */
  public static Summary run(
      Path config,
      Map<String, String> options,
      @Nullable SiteToken token,
      SetupListener listener,
      Path scripts)
      throws Failure, InterruptedException {
    try (LocalRaled raled = connect(path(options, "--raled-config"))) {
      Setup setup = new Setup(config, options, token, listener, scripts, raled);
      setup.requireSingleCluster();
      return setup.patroni == null ? setup.carryOut(setup.plan()) : setup.takeOver(setup.patroni);
    }
  }

  /** Checks what {@link #run} would do with --from-patroni, and changes nothing. */
  public static TakeoverPlan planTakeover(
      Path config, Map<String, String> options, SetupListener listener, Path scripts)
      throws Failure, InterruptedException {
    try (LocalRaled raled = connect(path(options, "--raled-config"))) {
      Setup setup = new Setup(config, options, null, listener, scripts, raled);
      setup.requireSingleCluster();
      DraftSettings draft = setup.draft();
      return Objects.requireNonNull(setup.patroni).plan(draft, setup.store(draft).read(), options);
    }
  }

  /**
   * Returns the way to this machine's raled as an administrator.
   *
   * @param system the system identifier that the cluster must have there
   * @param grant whether to let the agents of an older set-up read the shared configuration
   */
  public static StoreSettings administrator(
      @Nullable Path raledConfig, String cluster, String system, boolean grant) throws Failure {
    try (LocalRaled raled = connect(raledConfig)) {
      if (!new ClusterStore(raled, cluster).read().system().equals(system)) {
        throw Failure.failed("this machine's raled belongs to another cluster", null);
      }
      if (grant) {
        raled.shareConfigurationWith("rale_" + cluster, cluster);
      }
      return controlSocket(raled);
    }
  }

  private static StoreSettings controlSocket(LocalRaled raled) {
    return new StoreSettings(List.of("unix:" + raled.socket().toAbsolutePath()), null, null);
  }

  private static LocalRaled connect(@Nullable Path raledConfig) throws Failure {
    return new LocalRaled(NodeConfiguration.read(raledConfig, System.getenv()));
  }

  private DraftSettings draft() throws Failure {
    DraftSettings draft =
        new DraftSettings(
            config,
            options,
            patroni == null ? Map.of() : patroni.settings.settings(),
            raled.self,
            postgres);
    // Without logins, any client of raled could make PostgreSQL run a program.
    if (raled.requiresLogin()) {
      draft.set("shared_configuration", "on");
    }
    return draft;
  }

  private ClusterStore store(DraftSettings draft) {
    return new ClusterStore(raled, draft.get("cluster"));
  }

  private void requireSingleCluster() throws Failure, InterruptedException {
    boolean hasDatabase = store(draft()).read().has(Key.SYSTEM);
    SecondClusterCheck.run(
        raled::status, !hasDatabase && !options.containsKey(SecondClusterCheck.OVERRIDE), listener);
  }

  private Summary takeOver(PatroniTakeover takeover) throws Failure, InterruptedException {
    DraftSettings draft = draft();
    TakeoverPlan plan = takeover.plan(draft, store(draft).read(), options);
    if (options.putIfAbsent("--yes", "true") == null) {
      listener.confirm(plan.text());
    }
    plan.untranslated().forEach(listener::warn);
    if (!new Service(draft, postgres, listener).isRunning()) {
      takeover.prepare(draft, store(draft));
    }
    Summary summary = carryOut(plan());
    takeover.finish(summary);
    return summary;
  }

  private static @Nullable Path path(Map<String, String> options, String name) {
    String value = options.get(name);
    return value == null ? null : Path.of(value);
  }

  private Plan plan() throws Failure, InterruptedException {
    while (true) {
      DraftSettings draft = draft();
      String cluster = draft.get("cluster");
      ClusterStore store = new ClusterStore(raled, cluster);
      // A set-up with --follow writes both at once, so its claim is never seen without its site.
      Founder founder = Founder.read(raled, cluster);
      ClusterState state = store.read();
      FollowedSite followed = followed(draft, state, founder);
      boolean founds = followed == null && founder.admits(draft.get("node"), state);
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
      if (new Service(draft, postgres, listener).isRunning()) {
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
        access(draft)
            .checkCertificates(
                path(options, "--certificates"), followed != null || state.site().isPaired());
        if (review != null) {
          review.warnOfCertificates(listener);
        }
      }
      String question =
          (replacement == null ? "" : replacement.question()) + databases.question(draft);
      if (question.isEmpty()) {
        question = new MoveReview(draft, listener).run(state, controlSocket(raled));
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
        return new Plan(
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
    Path supplied = path(options, "--passfile");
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

  private AccessSetup access(DraftSettings draft) {
    return new AccessSetup(draft, postgres, raled, scripts, listener);
  }

  private Summary carryOut(Plan plan) throws Failure, InterruptedException {
    DraftSettings draft = plan.draft();
    Service service = new Service(draft, postgres, listener);
    ClusterWaiter waiter =
        new ClusterWaiter(
            new ClusterStore(raled, draft.get("cluster")), draft, postgres, service, listener);
    if (draft.moved() && Service.stop(draft.file, draft.path("data_directory"), postgres)) {
      listener.changed("stopped the agent and PostgreSQL, which use the former address");
    }
    waiter.forName();
    provideFiles(plan);
    int version = plan.databases().version();
    if (token != null) {
      SitePasswordSetup.store(
          draft.path("data_directory"),
          new SiteDirectory.Password(token.pairing().salt(), token.password()),
          postgres,
          listener);
      version = version == Installation.NEWEST ? token.version() : version;
    } else if (version == Installation.NEWEST && !plan.founds() && !service.isRunning()) {
      version =
          waiter.forPrimary(Installation.choose(plan.installations(), version), plan.founder());
    }
    Installation programs = Installation.choose(plan.installations(), version);
    draft.set("bin_directory", programs.bin());
    draft.save(listener);
    if (plan.inherited() != null) {
      plan.inherited().report(listener);
    }
    // An adopted database is down from the next step until its agent has started it.
    service.prepare();

    DatabaseAdoption adoption = plan.databases().adoption();
    String patronisSlot = adoption == null ? "" : PatroniSlots.usedBy(adoption.database());
    if (adoption != null) {
      adoption.warn(listener);
      if (plan.certificates() && adoption.hasOwnTls()) {
        listener.warn(
            "the cluster's certificate replaces the database's own: give your clients "
                + raled.caFile());
      }
      adoption.carryOut(
          patroni == null
              ? access(draft).replicationRules()
              : RewindRules.of(adoption.database(), patroni.settings.user("replication")),
          draft.get("replication_user"),
          listener);
    }
    List<DebianCluster> withdrawn = new ArrayList<>();
    for (DebianCluster each : DebianCluster.all()) {
      // If Debian has taken the database back, the agent refuses it, and says what to do.
      if (each.has(draft.path("data_directory"))
          && (each.start().equals("disabled") || service.isRunning())) {
        DatabaseAdoption.withdraw(each, draft.file, listener);
        withdrawn.add(each);
      }
    }
    for (Database each : plan.databases().inTheWay()) {
      each.retire(listener);
    }
    service.start(scripts.resolve("rale-pg"));
    for (DebianCluster each : withdrawn) {
      DatabaseAdoption.keepInstalled(each, listener);
    }
    ClusterState state = waiter.forService();
    if (patroni == null
        && !plan.certificates()
        && !draft.get("passfile").isEmpty()
        && state.holder().equals(draft.get("node"))) {
      waiter.forPassword(programs);
    }
    if (plan.review() != null) {
      plan.review().verify(listener);
    }
    if (raled.members.size() < 3) {
      listener.warn(
          "raled has fewer than three members, so no failover survives the loss of a machine: add"
              + " more with ralectrl "
              + (raled.enrollment == Enrollment.BY_HAND ? "ADD" : "JOIN"));
    }
    boolean created = draft.fresh && adoption == null && state.holder().equals(draft.get("node"));
    Summary.Origin origin = created ? Summary.Origin.CREATED : Summary.Origin.EXISTING;
    Summary summary =
        new Summary(draft.settings(), state, patroni != null ? Summary.Origin.PATRONI : origin);
    if (patroni == null
        && adoption != null
        && Program.PATRONI.hasUsed(adoption.database().data())) {
      PatroniSlots.afterAdoption(patronisSlot, adoption.database(), summary, listener);
    }
    return summary;
  }

  private void provideFiles(Plan plan) throws Failure {
    DraftSettings draft = plan.draft();
    Path parent = Disk.parent(draft.path("data_directory"));
    if (!draft.fresh && !Account.owning(draft.file).equals(Account.SELF)) {
      // Root must not hand out a directory that a service has named.
      postgres.require("mkdir", "-p", "-m", "700", parent.toString());
    }
    for (Path directory : draft.fresh ? List.of(draft.home, parent) : List.of(parent)) {
      if (postgres.createDirectory(directory)) {
        listener.changed("created " + directory);
      }
    }
    AccessSetup access = access(draft);
    if (!draft.fresh) {
      access.repair();
      if (!draft.get("passfile").isEmpty()) {
        access.providePassfile(path(options, "--passfile"));
      }
    } else {
      if (patroni != null) {
        access.useImportedPasswords(patroni.settings.passfile());
      } else if (plan.certificates()) {
        access.useCertificates(path(options, "--certificates"));
      } else {
        access.usePasswords(path(options, "--passfile"));
      }
      access.put(draft.path("rale_members_file"), MembersFile.text(raled.members));
      if (plan.founds()) {
        // An earlier database of this name may have left its settings.
        new ConfigurationStore(raled, draft.get("cluster")).deleteAll();
      }
    }
    if (plan.founds() && plan.databases().version() == Installation.NEWEST) {
      access.provideRules();
      // The mark of an earlier database would make the new one follow that database's other site.
      Path site = new SiteDirectory(draft.path("data_directory")).path();
      if (Files.exists(site) && !new Service(draft, postgres, listener).isRunning()) {
        postgres.change(parent, "rm", "-rf", site.toString());
        listener.changed("removed " + site);
      }
    }
  }
}
