package org.rale.pg.setup;

import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Key;
import org.rale.client.config.NodeConfiguration;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteToken;
import org.rale.pg.config.StoreSettings;
import org.rale.pg.store.ClusterStore;

/**
 * Makes this machine a database server. {@link SetupPlanner} checks everything and asks the user;
 * only then does {@link SetupExecutor} change the machine.
 */
public final class Setup {
  private Setup() {}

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
    try (LocalRaled raled = connect(SetupContext.path(options, "--raled-config"))) {
      SetupContext context = SetupContext.of(config, options, token, listener, scripts, raled);
      requireSingleCluster(context);
      PatroniTakeover patroni = context.patroni();
      return patroni == null ? setUp(context) : takeOver(context, patroni);
    }
  }

  /** Checks what {@link #run} would do with --from-patroni, and changes nothing. */
  public static TakeoverPlan planTakeover(
      Path config, Map<String, String> options, SetupListener listener, Path scripts)
      throws Failure, InterruptedException {
    try (LocalRaled raled = connect(SetupContext.path(options, "--raled-config"))) {
      SetupContext context = SetupContext.of(config, options, null, listener, scripts, raled);
      requireSingleCluster(context);
      DraftSettings draft = context.draft();
      return Objects.requireNonNull(context.patroni())
          .plan(draft, context.store(draft).read(), options);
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
      return raled.asStore();
    }
  }

  private static LocalRaled connect(@Nullable Path raledConfig) throws Failure {
    return new LocalRaled(NodeConfiguration.read(raledConfig, System.getenv()));
  }

  private static void requireSingleCluster(SetupContext context)
      throws Failure, InterruptedException {
    boolean hasDatabase = context.store(context.draft()).read().has(Key.SYSTEM);
    SecondClusterCheck.run(
        context.raled()::status,
        !hasDatabase && !context.options().containsKey(SecondClusterCheck.OVERRIDE),
        context.listener());
  }

  private static Summary setUp(SetupContext context) throws Failure, InterruptedException {
    return new SetupExecutor(context).carryOut(new SetupPlanner(context).plan());
  }

  private static Summary takeOver(SetupContext context, PatroniTakeover takeover)
      throws Failure, InterruptedException {
    DraftSettings draft = context.draft();
    TakeoverPlan plan = takeover.plan(draft, context.store(draft).read(), context.options());
    if (context.options().putIfAbsent("--yes", "true") == null) {
      context.listener().confirm(plan.text());
    }
    plan.untranslated().forEach(context.listener()::warn);
    if (!context.service(draft).isRunning()) {
      takeover.prepare(draft, context.store(draft));
    }
    Summary summary = setUp(context);
    takeover.finish(summary);
    return summary;
  }
}
