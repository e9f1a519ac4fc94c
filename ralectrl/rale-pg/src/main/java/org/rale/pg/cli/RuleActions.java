package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.ConfigurationChange;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.configuration.RuleDifferences;
import org.rale.pg.server.configuration.RuleList;

/** The parts of the {@link ConfigActions} that concern only access rules. */
record RuleActions(ParsedCommand arguments, ConfigOutput output) {

  /** Returns the rule that the operands spell, as one word or as several. */
  static AccessRule rule(ParsedCommand arguments, List<String> operands) throws Failure {
    String text = String.join(" ", operands).strip();
    AccessRule rule = AccessRule.parse(text);
    if (text.lines().count() != 1 || !rule.isComplete()) {
      throw Failure.usage(
          "config %s takes one line of pg_hba.conf".formatted(arguments.operands().getFirst()),
          "Give its type, database, user, address and method, as in 'hostssl app guest 10.0.0.0/24"
              + " scram-sha-256'. A rule of the type local has no address.");
    }
    return rule;
  }

  SharedConfiguration add(SharedConfiguration base, AccessRule rule) throws Failure {
    List<String> next = listIn(base).with(rule);
    SharedConfiguration wanted = withList(base, next);
    for (AccessRule earlier : new RuleList(wanted.effective().rules()).exceptionsTo(rule)) {
      output.warn(
          "the earlier rule %s takes precedence where both match; to change the order, run rale-pg config edit"
              .formatted(earlier));
    }
    return wanted;
  }

  SharedConfiguration remove(SharedConfiguration base, AccessRule rule) throws Failure {
    RuleList present = listIn(base);
    SharedConfiguration wanted = withList(base, present.without(rule));
    if (wanted.rules().isEmpty()) {
      throw Failure.failed(
          "nothing was changed, because that is the last shared rule",
          "Add another one first. To let each server keep its own rules, run rale-pg config"
              + " unshare-rules.");
    } else if (!present.contains(rule)) {
      output.warn(
          "the rule %s, with these options, is not among %s rules"
              .formatted(rule, isForThisSite() ? "this site's own" : "the shared"));
    }
    if (!rule.rejects()) {
      new RuleList(wanted.effective().rules())
          .admitting(rule)
          .forEach(wider -> output.warn("the rule " + wider + " still admits these clients"));
    }
    return wanted;
  }

  private RuleList listIn(SharedConfiguration base) throws Failure {
    if (base.rules().isEmpty()) {
      throw Failure.failed(
          "nothing was changed, because each server has its own access rules",
          "To share them, run rale-pg config import-rules on the primary, and try again.");
    } else if (base.effective().hasEncryptedRule()) {
      throw Failure.failed(
          "a shared rule is encrypted, and this machine can't read it",
          "Run this on a database server, as root.");
    }
    return new RuleList(isForThisSite() ? base.overrides().rules() : base.rules());
  }

  private SharedConfiguration withList(SharedConfiguration base, List<String> rules) {
    return isForThisSite()
        ? base.with(base.overrides().with(base.overrides().settings(), rules))
        : base.with(base.settings(), rules);
  }

  private boolean isForThisSite() {
    return arguments.has(ConfigCommand.THIS_SITE);
  }

  /** Names the servers that can't say whether they have the maps of the new rules. */
  void warnOfUncheckedMaps(
      ClusterAdmin admin, SharedConfiguration present, SharedConfiguration next) throws Failure {
    List<String> maps =
        RuleDifferences.lacking(next.effective().rules(), present.effective().rules()).stream()
            .flatMap(rule -> rule.map().stream())
            .distinct()
            .toList();
    if (maps.isEmpty()) {
      return;
    }
    ClusterState state = admin.state();
    Map<String, ConfigurationReport> reports = admin.configurationReports(state);
    for (KnownServer server : state.servers()) {
      ConfigurationReport report = reports.get(server.name());
      // BESIDE-0.9: its agents test a rule without looking for the map.
      if (report == null || report.discarded() == Text.UNKNOWN) {
        output.warn(
            "%s can't be asked for the map %s: make sure that its pg_ident.conf has it"
                .formatted(server.name(), String.join(", ", maps)));
      }
    }
  }

  /** Fails unless every one of these servers has the shared rules in its file. */
  static void requireInForce(Map<String, ConfigurationReport> reports) throws Failure {
    Set<String> edited = edited(reports);
    if (!edited.isEmpty()) {
      throw Failure.failed(
          "the rules are stored, but their block in pg_hba.conf was edited or removed on "
              + String.join(", ", edited),
          "To put the shared rules back, run rale-pg config discard-edits %s. For the other choices, see rale-pg check."
              .formatted(String.join(" ", edited)));
    }
  }

  private static Set<String> edited(Map<String, ConfigurationReport> reports) {
    return reports.entrySet().stream()
        .filter(each -> each.getValue().editedRules())
        .map(Map.Entry::getKey)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Puts the shared rules back on these servers. */
  void discardEdits(ClusterAdmin admin, List<String> servers) throws Failure, InterruptedException {
    SharedConfiguration current = admin.configuration().current().version();
    if (current.rules().isEmpty()) {
      throw Failure.failed(
          "there are no shared rules to put back",
          "To share them, run rale-pg config import-rules on the primary.");
    }
    ConfigurationChange change = new ConfigurationChange(admin, /* force= */ true, null);
    List<String> absent = new ArrayList<>(servers);
    absent.removeAll(change.servers());
    if (!absent.isEmpty()) {
      boolean known =
          admin.state().servers().stream().map(KnownServer::name).toList().containsAll(absent);
      throw Failure.failed(
          "nothing was changed: no agent that obeys the shared configuration is running on "
              + String.join(", ", absent),
          known ? "Start it, and try again." : "Check the name with rale-pg list.");
    }
    // An empty request makes the agents look at their files, which may just have been edited.
    var _ = change.discardEdits(List.of(), /* onlyEquivalent= */ true);
    Set<String> edited = edited(admin.configurationReports(admin.state()));
    edited.retainAll(servers);
    String names = String.join(", ", edited);
    if (edited.isEmpty()) {
      output.discarded(
          current, false, "nothing was changed; the shared rules are not edited there");
      return;
    } else if (arguments.has(CommonOptions.DRY_RUN)) {
      output.discarded(current, false, "nothing was changed; the rules are edited on " + names);
      return;
    } else if (!arguments.yes()) {
      output.terminal().confirm("Put the shared rules back into pg_hba.conf on " + names + "?");
    }
    Map<String, ConfigurationReport> after =
        change.discardEdits(List.copyOf(edited), /* onlyEquivalent= */ false);
    if (!after.keySet().containsAll(edited) || !edited(after).isEmpty()) {
      throw Failure.failed(
          "not all of " + names + " have put the shared rules back", "See rale-pg check.");
    }
    output.discarded(
        current,
        true,
        "the shared rules are back on " + names + "; the edited file is kept as DATA.hba-TIME");
  }
}
