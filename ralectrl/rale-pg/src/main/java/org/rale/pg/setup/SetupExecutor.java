package org.rale.pg.setup;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteToken;
import org.rale.pg.config.MembersFile;
import org.rale.pg.host.Disk;
import org.rale.pg.managers.DebianCluster;
import org.rale.pg.managers.Program;
import org.rale.pg.site.SiteDirectory;
import org.rale.pg.store.ConfigurationStore;
import org.rale.request.Enrollment;

/**
 * Changes this machine as a {@link SetupPlan} says. rale-pg.conf is written before any database is
 * stopped, so that a repetition continues with the same one.
 */
final class SetupExecutor {
  private final SetupContext context;
  private final SetupListener listener;
  private final LocalRaled raled;
  private final Account postgres;
  private final @Nullable PatroniTakeover patroni;
  private final @Nullable SiteToken token;

  SetupExecutor(SetupContext context) {
    this.context = context;
    listener = context.listener();
    raled = context.raled();
    postgres = context.postgres();
    patroni = context.patroni();
    token = context.token();
  }

  Summary carryOut(SetupPlan plan) throws Failure, InterruptedException {
    DraftSettings draft = plan.draft();
    Service service = context.service(draft);
    ClusterWaiter waiter =
        new ClusterWaiter(context.store(draft), draft, postgres, service, listener);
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
    if (!plan.founds()) {
      new InheritedAddresses(draft, listener)
          .apply(
              context.store(draft).read(),
              token,
              programs.version(),
              (login, sql) -> programs.psql(postgres, login, sql).out().strip());
    }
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
              ? context.access(draft).replicationRules()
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
    if (plan.review() != null) {
      plan.review().settleMode(draft);
    }
    service.start(context.scripts().resolve("rale-pg"));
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
    FirstSharedRules rules = new FirstSharedRules(context, draft);
    if (plan.createsDatabase()) {
      rules.awaitApplied();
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
        new Summary(
            draft.settings(),
            state,
            patroni != null ? Summary.Origin.PATRONI : origin,
            rules.needImport(adoption != null));
    if (patroni == null
        && adoption != null
        && Program.PATRONI.hasUsed(adoption.database().data())) {
      PatroniSlots.afterAdoption(patronisSlot, adoption.database(), summary, listener);
    }
    return summary;
  }

  private void provideFiles(SetupPlan plan) throws Failure {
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
    AccessSetup access = context.access(draft);
    if (!draft.fresh) {
      access.repair();
      if (!draft.get("passfile").isEmpty()) {
        access.providePassfile(context.path("--passfile"));
      }
    } else {
      if (patroni != null) {
        access.useImportedPasswords(patroni.settings.passfile());
      } else if (plan.certificates()) {
        access.useCertificates(context.path("--certificates"));
      } else {
        access.usePasswords(context.path("--passfile"));
      }
      access.put(draft.path("rale_members_file"), MembersFile.text(raled.members));
      if (plan.founds()) {
        // An earlier database of this name may have left its settings.
        new ConfigurationStore(raled, draft.get("cluster")).deleteAll();
      }
    }
    if (plan.founds() && plan.databases().adoption() != null) {
      new FirstSharedRules(context, draft).withdraw();
    } else if (plan.createsDatabase()) {
      access.provideRules();
      new FirstSharedRules(context, draft).store();
      // The mark of an earlier database would make the new one follow that database's other site.
      Path site = new SiteDirectory(draft.path("data_directory")).path();
      if (Files.exists(site) && !context.service(draft).isRunning()) {
        postgres.change(parent, "rm", "-rf", site.toString());
        listener.changed("removed " + site);
      }
    }
  }
}
