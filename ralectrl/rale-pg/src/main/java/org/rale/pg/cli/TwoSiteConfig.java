package org.rale.pg.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteOverrides;
import org.rale.agentkeys.SiteUnion;
import org.rale.client.output.Failure;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.ConfigurationText;
import org.rale.pg.admin.OtherSiteProfile;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.config.Settings;
import org.rale.pg.host.OperationException;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.InheritedLines;
import org.rale.pg.server.configuration.RuleDifferences;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.server.configuration.SharedBlock;
import org.rale.pg.server.configuration.SharedFiles;
import org.rale.pg.setup.SitePasswordSetup;
import org.rale.pg.site.SiteProfile;
import org.rale.pg.store.ConfigurationStore;

/**
 * What a second site means for the {@link ConfigActions}.
 *
 * @param cipher null unless this machine has the database
 */
record TwoSiteConfig(
    ClusterAdmin admin,
    ClientSettings settings,
    ConfigOutput output,
    @Nullable SecretCipher cipher) {

  boolean writes() throws Failure {
    return admin.state().site().state().writes();
  }

  /**
   * Returns the version on which a change builds. An administrator must not vouch for what any user
   * of the store may have written.
   *
   * @param imports whether the change takes its contents from the server's files
   */
  ConfigurationStore.Stored base(boolean imports) throws Failure {
    ConfigurationStore.Stored current = admin.configuration().current();
    if (current.seal() == null
        || (cipher != null && cipher.accepts(current.version(), current.seal()))) {
      return current;
    } else if (cipher == null) {
      throw Failure.failed(
          "the current version came from the other site, and only a database server can check it",
          "Run this on a database server, as root.");
    } else if (!imports) {
      throw Failure.failed(
          SharedFiles.NOT_GENUINE, "Run rale-pg config import on a server whose files are right.");
    }
    ConfigurationStore.Stored committed = admin.configuration().committed();
    return new ConfigurationStore.Stored(
        current.revision(), committed.version(), null, committed.basis());
  }

  /** Fails if the change is not this site's to make. */
  void check(SharedConfiguration present, SharedConfiguration next) throws Failure {
    requireAllowed(present, next, SiteUnion.receives(admin.state()));
    for (String name : next.overrides().settings().keySet()) {
      if (!Objects.equals(present.settings().get(name), next.settings().get(name))) {
        output.warn(
            "this site overrides %1$s; to end that, run rale-pg config reset --this-site %1$s"
                .formatted(name));
      }
    }
  }

  static void requireAllowed(
      SharedConfiguration present, SharedConfiguration next, boolean receives) throws Failure {
    if (receives && !next.common().equals(present.common())) {
      throw Failure.failed(
          "nothing was changed: this site takes its settings and access rules from the writing"
              + " site",
          "Make the change at the writing site. To override a value here, run rale-pg config set"
              + " --this-site NAME=VALUE. To add a rule here, run rale-pg config add-rule"
              + " --this-site RULE.");
    }
    for (String name : next.overrides().settings().keySet()) {
      if (SharedConfiguration.belongsToSite(name)) {
        throw Failure.usage(
            name + " never reaches the other site, so it needs no override",
            "Put it below [postgresql.conf].");
      }
    }
    if (next.rules().isEmpty()
        && !present.overrides().rules().containsAll(next.overrides().rules())) {
      throw Failure.failed(
          "a site can add rules only to shared ones, and each server has its own",
          "Run rale-pg config import-rules at the writing site first.");
    }
  }

  /** Returns the result of a rollback, which at a following site concerns only its own part. */
  SharedConfiguration rolledBack(SharedConfiguration present, SharedConfiguration earlier)
      throws Failure {
    if (!SiteUnion.receives(admin.state())) {
      return earlier;
    } else if (!earlier.common().equals(present.common())) {
      output.warn("what the writing site shares stays as it is: to undo that, run this there");
    }
    return earlier.withCommonOf(present);
  }

  /** Says what becomes of a change that was made. */
  void noteOtherSite(SharedConfiguration present, SharedConfiguration next) throws Failure {
    if (SiteUnion.exists(admin.state()) && !next.common().equals(present.common())) {
      output.progress(
          "the other site takes this change by itself; rale-pg check warns if it can't");
    }
  }

  /** Returns this following site's version with what the writing site shares. */
  SharedConfiguration united(SharedConfiguration present) throws Failure, InterruptedException {
    Settings server = Settings.read(settings.serverFile());
    SiteProfile primary = otherSite(server);
    SharedConfiguration next = present.withCommonOf(commonOf(primary));
    if (SiteUnion.exists(admin.state())) {
      if (primary.union() != SiteProfile.Union.UNITED && !next.equals(present)) {
        output.warn("the writing site does not know of the union, as after the loss of its store");
      }
      return next;
    }
    Path data = server.dataDirectory();
    Path hba = ServerConfiguration.ofData(data).path("hba_file", data, "pg_hba.conf");
    if (next.rules().isEmpty()) {
      output.warn(
          "the writing site shares no access rules, so each server keeps its own: to share them,"
              + " run rale-pg config import-rules there");
    } else if (present.rules().isEmpty()) {
      // The first block replaces them, which the difference of the versions does not show.
      List<String> local = SharedBlock.localRules(read(hba), server.replicationUser());
      RuleDifferences.lacking(local, next.effective().rules())
          .forEach(rule -> output.warn("this removes the rule " + rule));
    }
    SiteOverrides own = present.overrides();
    List<String> inherited = new ArrayList<>(own.inherited());
    inherited.addAll(
        InheritedLines.names(read(data.resolve("postgresql.conf")), primary.inForce().ownLines()));
    return next.with(new SiteOverrides(own.settings(), own.rules(), inherited));
  }

  /**
   * The primary's agent learns of a union by itself, unless its store has lost what the other site
   * has taken. Then the administrator must confirm that the other site is to lose it too.
   */
  void uniteAtWritingSite(SharedConfiguration present, ParsedCommand arguments)
      throws Failure, InterruptedException {
    SiteProfile follower = otherSite(Settings.read(settings.serverFile()));
    if (follower.union() != SiteProfile.Union.UNITED) {
      throw Failure.failed(
          "nothing was changed: this site writes, so it keeps its configuration",
          "Run rale-pg config unite at the following site, which shows what changes there.");
    } else if (present.number() == 0 && !commonOf(follower).equals(SharedConfiguration.NONE)) {
      throw Failure.failed(
          "nothing was changed: this site's store has lost the shared configuration",
          "Run rale-pg config import here, and repeat the command.");
    }
    List<String> difference =
        SiteUnion.exists(admin.state())
            ? List.of()
            : ConfigurationText.difference(commonOf(follower), present.common());
    output.difference(difference);
    if (arguments.has(CommonOptions.DRY_RUN)) {
      output.unchanged(present, List.of());
      return;
    } else if (!difference.isEmpty() && !arguments.yes()) {
      output.terminal().confirm("Apply this to the other site?");
    }
    recordUnion();
    if (output.json()) {
      output.unchanged(present, difference);
    }
  }

  void recordUnion() throws Failure {
    admin.unite();
    output.progress("the two sites have one configuration, which is changed at the writing site");
  }

  private SiteProfile otherSite(Settings server) throws Failure, InterruptedException {
    ClusterState state = admin.state();
    if (!state.site().isPaired()) {
      throw Failure.failed("this cluster has no other site", "To make one, run rale-pg site add.");
    }
    return new OtherSiteProfile(admin, SitePasswordSetup.find(server, state)).require(state);
  }

  private SharedConfiguration commonOf(SiteProfile profile) {
    SharedConfiguration common = Objects.requireNonNull(profile.common());
    return cipher == null ? common : cipher.decrypt(common);
  }

  private static String read(Path file) throws Failure {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      throw Failure.failed(
          OperationException.of(e).text(), "Run this on a database server, as root.");
    }
  }
}
