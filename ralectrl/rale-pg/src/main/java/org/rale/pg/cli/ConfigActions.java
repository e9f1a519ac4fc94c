package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.diagnosis.FailoverChanges;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ProgramSyntax;
import org.rale.pg.admin.ChangeReview;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.ConfigurationChange;
import org.rale.pg.admin.ConfigurationText;
import org.rale.pg.admin.Turn;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.configuration.HiddenRules;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.server.configuration.Secrets;
import org.rale.pg.setup.LocalCipher;
import org.rale.pg.store.ConfigurationStore;

/** Carries out the actions of the {@link ConfigCommand}. */
final class ConfigActions {
  private static final List<String> ACTIONS =
      List.of(
          "show",
          "set",
          "reset",
          "add-rule",
          "remove-rule",
          "edit",
          "apply",
          "import",
          "import-rules",
          "discard-edits",
          "unshare-rules",
          "history",
          "rollback",
          "unite");

  private final ParsedCommand arguments;
  private final Terminal terminal;
  private final ClientSettings settings;
  private final ClusterAdmin.Listener listener;
  private final ConfigCompletion.Overrides overrides;
  private final String action;
  private final List<String> operands;
  private final ConfigOutput output;
  private final RuleActions rules;
  private final ConfigEditor editor;

  private @Nullable SecretCipher cipher;

  /** Why a change that was made, and whose result was printed, has not had its effect. */
  private Optional<Failure> ineffective = Optional.empty();

  ConfigActions(
      ParsedCommand arguments,
      Terminal terminal,
      ClientSettings settings,
      ClusterAdmin.Listener listener,
      ConfigCompletion.Overrides overrides) {
    this.arguments = arguments;
    this.terminal = terminal;
    this.settings = settings;
    this.listener = listener;
    this.overrides = overrides;
    List<String> words = arguments.operands();
    this.action = words.isEmpty() ? "show" : words.getFirst().toLowerCase(Locale.ROOT);
    this.operands = words.isEmpty() ? words : words.subList(1, words.size());
    this.output =
        new ConfigOutput(
            settings.cluster(),
            terminal,
            arguments.json(),
            /* partOfOther= */ overrides == ConfigCompletion.Overrides.FAIL);
    this.rules = new RuleActions(arguments, output);
    this.editor = new ConfigEditor(terminal);
  }

  void run(ClusterAdmin admin) throws Failure, InterruptedException {
    checkUsage();
    try {
      ClientSettings privileged = Administrator.settings(arguments, settings, admin, changes());
      try (ClusterAdmin used = ClusterAdmin.patient(privileged, listener);
          Turn turn = new Turn(used, Turn.Subject.CONFIG)) {
        if (waitsItsTurn()) {
          turn.take();
        }
        dispatch(used);
      }
    } catch (Failure e) {
      output.failure(e);
      editor.changeFailed();
      throw e;
    }
    if (ineffective.isPresent()) {
      throw ineffective.get();
    }
  }

  /**
   * A question or an editor would keep the others waiting, and a second rollback would undo the
   * first.
   */
  private boolean waitsItsTurn() {
    return changes()
        && (arguments.yes() || arguments.has(CommonOptions.DRY_RUN))
        && !action.equals("edit")
        && !(action.equals("rollback") && operands.isEmpty());
  }

  private boolean changes() {
    return !action.equals("show") && !action.equals("history");
  }

  private boolean imports() {
    return action.equals("import") || action.equals("import-rules");
  }

  private boolean changesOneRule() {
    return action.equals("add-rule") || action.equals("remove-rule");
  }

  private void checkUsage() throws Failure {
    if (!ACTIONS.contains(action)) {
      throw Failure.usage(
          "config has no action \"" + action + "\"", ProgramSyntax.actionHint(action, ACTIONS));
    }
    String expected =
        switch (action) {
          case "set" ->
              !operands.isEmpty() && operands.stream().allMatch(word -> word.contains("="))
                  ? ""
                  : "one or more NAME=VALUE";
          case "reset" ->
              operands.isEmpty() || operands.stream().anyMatch(word -> word.contains("="))
                  ? "one or more names of settings"
                  : "";
          case "add-rule", "remove-rule" -> {
            var _ = RuleActions.rule(arguments, operands);
            yield "";
          }
          case "discard-edits" -> operands.isEmpty() ? "one or more names of servers" : "";
          case "apply" -> operands.size() == 1 ? "" : "one FILE";
          case "show", "rollback" ->
              operands.isEmpty() || (operands.size() == 1 && Text.number(operands.getFirst()) >= 0)
                  ? ""
                  : "at most the number of a version";
          default -> operands.isEmpty() ? "" : "no arguments";
        };
    if (!expected.isEmpty()) {
      throw arguments.usage("config " + action + " takes " + expected);
    }
    if (arguments.has(ConfigCommand.THIS_SITE)
        && !action.equals("set")
        && !action.equals("reset")
        && !changesOneRule()) {
      throw arguments.usage("--this-site is only for config set, reset, add-rule and remove-rule");
    }
    for (Option option :
        List.of(ConfigCommand.RESTART, CommonOptions.DRY_RUN, CommonOptions.FORCE)) {
      if (!changes() && arguments.has(option)) {
        throw arguments.usage(option.name() + " is not for config " + action);
      }
    }
  }

  private void dispatch(ClusterAdmin admin) throws Failure, InterruptedException {
    ConfigurationStore store = admin.configuration();
    cipher = LocalCipher.find(settings.file(), admin.state().system());
    if (action.equals("history")) {
      output.history(versions(store).stream().map(this::decrypted).toList());
    } else if (action.equals("show")) {
      SharedConfiguration stored =
          operands.isEmpty()
              ? store.current().version()
              : version(versions(store), Text.number(operands.getFirst()));
      warnIfExposed(stored);
      output.show(
          decrypted(stored), operands.isEmpty() ? AgentConfig.current(admin, output) : Map.of());
    } else if (AgentConfig.handles(action, operands)) {
      ineffective = new AgentConfig(arguments, output, operands).run(admin);
    } else if (action.equals("discard-edits")) {
      rules.discardEdits(admin, operands);
    } else {
      TwoSiteConfig sites = new TwoSiteConfig(admin, settings, output, cipher);
      ConfigurationStore.Stored base = sites.base(imports());
      if (!action.equals("unite")) {
        change(admin, base, sites, wanted(admin, decrypted(base.version()), sites));
      } else if (!sites.writes()) {
        change(admin, base, sites, sites.united(decrypted(base.version())));
      } else {
        sites.uniteAtWritingSite(decrypted(base.version()), arguments);
      }
      editor.changeEnded(arguments.has(CommonOptions.DRY_RUN));
    }
  }

  /** Returns the history, and a current version that came from the other site. */
  private static List<SharedConfiguration> versions(ConfigurationStore store) throws Failure {
    List<SharedConfiguration> versions = new ArrayList<>(store.history());
    ConfigurationStore.Stored current = store.current();
    if (current.seal() != null) {
      versions.add(current.version());
    }
    return versions;
  }

  private void change(
      ClusterAdmin admin,
      ConfigurationStore.Stored base,
      TwoSiteConfig sites,
      SharedConfiguration requested)
      throws Failure, InterruptedException {
    ConfigurationChange change = new ConfigurationChange(admin, arguments.force(), cipher);
    SharedConfiguration present = decrypted(base.version());
    SharedConfiguration wanted = decrypted(requested);
    String user = System.getenv().getOrDefault("SUDO_USER", System.getProperty("user.name"));
    SharedConfiguration next =
        wanted.as(
            base.nextNumber(),
            System.currentTimeMillis(),
            Text.isName(user)
                ? user + (settings.node().isEmpty() ? "" : "@" + settings.node())
                : "unknown");
    ConfigurationText.requireStorable(next);
    boolean unites = action.equals("unite");
    if (!unites) {
      sites.check(present, next);
    }
    List<String> nextRules = next.effective().rules();
    if (!imports() && !nextRules.isEmpty() && !nextRules.equals(present.effective().rules())) {
      change.requireCurrentRules();
    }
    List<String> difference = ConfigurationText.difference(present, next);
    output.difference(difference);
    String replicationUser =
        SettingsFile.read(settings.file()).values().getOrDefault("replication_user", "");
    boolean concernsRules = !action.equals("set") && !action.equals("reset");
    if (concernsRules) {
      warnOfRules(present.effective(), next.effective(), replicationUser);
      rules.warnOfUncheckedMaps(admin, present, next);
    }
    boolean dryRun = arguments.has(CommonOptions.DRY_RUN);
    boolean imports = action.equals("import");
    // The servers accept only a new version, even if the lost ones have changed nothing in the end.
    boolean stores = !difference.isEmpty() || (imports && change.isStoreBehind());
    if (stores) {
      ClusterState state = admin.state();
      new ChangeReview(state, admin.serverSettings(state).getOrDefault(state.holder(), Map.of()))
          .check(changed(present, next))
          .forEach(output::warn);
      if (!arguments.yes() && !dryRun) {
        terminal.confirm("Apply this to all servers?");
      }
      change.submit(base, next, imports, dryRun);
    }
    if (unites && !dryRun) {
      sites.recordUnion();
    } else if (!dryRun) {
      sites.noteOtherSite(present, next);
    }
    if (dryRun || (difference.isEmpty() && base.revision() == 0)) {
      output.unchanged(base.version(), difference);
      return;
    }
    encryptStored(change);
    warnIfExposed(admin.configuration().current().version());
    Set<String> given = given(present, next);
    // The reports on a new version are up to date.
    Map<String, ConfigurationReport> reports =
        change.awaitApplied(difference.isEmpty() ? given : Set.of());
    if (imports() && next.effective().rules().equals(present.effective().rules())) {
      // An edit that has removed only the markers leaves the version as it is.
      reports = change.discardEdits(change.servers(), /* onlyEquivalent= */ true);
    }
    if (changesOneRule() || !next.effective().rules().equals(present.effective().rules())) {
      RuleActions.requireInForce(reports);
    }
    if (concernsRules) {
      reports.forEach((server, report) -> output.warn(server, report.hiddenRules()));
    }
    ineffective =
        new ConfigCompletion(admin, arguments, output, given, overrides)
            .run(stores ? next : base.version(), difference, reports);
  }

  /** Returns the settings that the command names or changes. */
  private Set<String> given(SharedConfiguration present, SharedConfiguration next) {
    if (action.equals("set")) {
      return operands.stream()
          .map(word -> word.split("=", 2)[0].strip().toLowerCase(Locale.ROOT))
          .collect(Collectors.toSet());
    }
    return changed(present, next).keySet();
  }

  private static Map<String, String> changed(
      SharedConfiguration present, SharedConfiguration next) {
    Map<String, String> changed = new TreeMap<>(next.effective().settings());
    changed.entrySet().removeAll(present.effective().settings().entrySet());
    return changed;
  }

  private SharedConfiguration decrypted(SharedConfiguration stored) {
    return cipher == null ? stored : cipher.decrypt(stored);
  }

  /** The change has been made, so a damaged version in the history must not make it fail. */
  private void encryptStored(ConfigurationChange change) {
    try {
      if (change.encryptStored()) {
        output.warn(
            "commands, passwords or keys that an older release stored readably are now encrypted:"
                + " change any secret in them, because raled's earlier revisions and backups still"
                + " have it");
      }
    } catch (Failure e) {
      output.warn("could not check the earlier versions for passwords: " + e.sentence());
    }
  }

  private void warnIfExposed(SharedConfiguration stored) {
    if (Secrets.areIn(stored)) {
      output.warn(
          "this version has commands, passwords or keys that monitoring can read: run"
              + " rale-pg config edit on a database server, which encrypts them, and"
              + " change any secret in them");
    }
  }

  private void warnOfRules(
      SharedConfiguration present, SharedConfiguration next, String replicationUser) {
    HiddenRules.among(AccessRule.of(next.rules()), replicationUser).forEach(output::warn);
    for (AccessRule rule : AccessRule.of(present.rules())) {
      if (rule.isForReplication(replicationUser)
          && !rule.rejects()
          && !next.rules().isEmpty()
          && !next.rules().contains(rule.text())) {
        output.warn("the standbys may need the rule " + rule + ", which this change removes");
      }
    }
  }

  private SharedConfiguration wanted(
      ClusterAdmin admin, SharedConfiguration base, TwoSiteConfig sites)
      throws Failure, InterruptedException {
    Map<String, String> shared = new TreeMap<>(base.settings());
    Map<String, String> own = new TreeMap<>(base.overrides().settings());
    // What belongs to a site has no shared value to override.
    Function<String, Map<String, String>> placeOf =
        name ->
            arguments.has(ConfigCommand.THIS_SITE) && !SharedConfiguration.belongsToSite(name)
                ? own
                : shared;
    switch (action) {
      case "set" -> {
        for (String word : operands) {
          String[] pair = word.split("=", 2);
          String name = pair[0].strip().toLowerCase(Locale.ROOT);
          placeOf.apply(name).put(name, ConfigurationText.value(word));
        }
      }
      case "reset" -> {
        for (String word : operands) {
          String name = word.toLowerCase(Locale.ROOT);
          if (placeOf.apply(name).remove(name) == null) {
            terminal.note(
                word
                    + (arguments.has(ConfigCommand.THIS_SITE)
                        ? " is not among this site's own settings"
                        : " is not among the shared settings"));
          }
        }
      }
      case "rollback" -> {
        long number = operands.isEmpty() ? base.number() - 1 : Text.number(operands.getFirst());
        List<SharedConfiguration> known = new ArrayList<>(admin.configuration().history());
        known.add(base);
        return sites.rolledBack(base, version(known, number));
      }
      case "add-rule" -> {
        return rules.add(base, RuleActions.rule(arguments, operands));
      }
      case "remove-rule" -> {
        return rules.remove(base, RuleActions.rule(arguments, operands));
      }
      case "unshare-rules" -> {
        output.progress("each server keeps the rules that it has now, as its own");
        return base.with(shared, List.of());
      }
      case "import", "import-rules" -> {
        requireAlike(admin, base);
        SharedConfiguration local =
            ConfigurationText.ofServer(Settings.read(settings.serverFile()), base);
        return action.equals("import") ? local : base.with(shared, local.rules());
      }
      default -> {
        String file =
            action.equals("edit")
                ? editor
                    .edit(ConfigurationText.format(base, admin.state().site().isPaired()))
                    .toString()
                : operands.getFirst();
        return ConfigurationText.parse(file, editor.read(file), base);
      }
    }
    return base.with(shared, base.rules())
        .with(base.overrides().with(own, base.overrides().rules()));
  }

  /**
   * An import would silently replace what the other servers have. Once the rules are shared, it
   * replaces neither a server's own rules nor its edits.
   */
  private void requireAlike(ClusterAdmin admin, SharedConfiguration base) throws Failure {
    Set<String> differing = new TreeSet<>(FailoverChanges.ofImport(admin.state()));
    differing.removeIf(name ->
        name.equals("pg_hba.conf") ? !base.rules().isEmpty() : action.equals("import-rules"));
    if (!differing.isEmpty() && !arguments.force()) {
      throw Failure.failed(
          "the servers differ in " + String.join(", ", differing),
          action.equals("import-rules")
              ? "Make the files the same, or add --force to give all servers the rules of this one."
              : "See rale-pg status, and make them the same. An import does not end a difference"
                  + " that comes from ALTER SYSTEM, or from a setting that only another server"
                  + " has.");
    }
  }

  private static SharedConfiguration version(List<SharedConfiguration> known, long number)
      throws Failure {
    return number == 0
        ? SharedConfiguration.NONE
        : known.stream()
            .filter(version -> version.number() == number)
            .findAny()
            .orElseThrow(
                () -> Failure.failed("there is no such version", "See rale-pg config history."));
  }
}
