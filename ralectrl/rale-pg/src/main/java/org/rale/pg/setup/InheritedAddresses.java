package org.rale.pg.setup;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteToken;
import org.rale.pg.host.RemoteSite;
import org.rale.pg.site.SiteDirectory;

/** Learns where the primary listens, and gives a further server its {@link CloneAddresses}. */
record InheritedAddresses(DraftSettings draft, SetupListener listener) {
  private static final String SHOW = "select current_setting('listen_addresses')";

  /** Runs a query, and returns the empty string if that fails. */
  interface Psql {
    String ask(String conninfo, String sql) throws Failure;
  }

  /**
   * Does nothing if the file exists, or if an option or an adoption has provided the list.
   *
   * @param token that of --follow
   * @param version the major version of psql
   */
  void apply(ClusterState state, @Nullable SiteToken token, int version, Psql psql) throws Failure {
    if (!draft.fresh || draft.values().containsKey(ListenAddresses.NAME)) {
      return;
    }
    // A following site has no primary, and its own servers are in likelier subnets than the
    // other's.
    Optional<AgentReport> model =
        state.members().stream()
            .filter(member -> member.address() != null && !member.name().equals(draft.get("node")))
            .max(
                Comparator.comparing((AgentReport member) -> member.name().equals(state.holder()))
                    .thenComparing(member -> !listOf(member).isEmpty())
                    .thenComparing(AgentReport::mayLead));
    if (model.isPresent()) {
      AgentReport source = model.get();
      Address address = Objects.requireNonNull(source.address());
      // BESIDE-0.9: its agents do not report the list.
      String list =
          listOf(source).isEmpty()
              ? psql.ask(conninfo(address, draft.settings().replicationLogin("")), SHOW)
              : listOf(source);
      List<String> floating =
          state.members().stream()
              .filter(member -> !member.name().equals(source.name()))
              .flatMap(member -> ListenAddresses.of(listOf(member)).items().stream())
              .toList();
      translate(source.name(), list, List.of(address), floating);
    } else if (token != null) {
      Collection<Address> servers = token.issuer().servers().values();
      String login =
          RemoteSite.login(new SiteDirectory(draft.path("data_directory")).passfile(), version);
      translate("the other site's primary", askPrimary(servers, login, psql), servers, List.of());
    } else {
      translate("the primary", "", List.of(), List.of());
    }
  }

  private static String askPrimary(Collection<Address> servers, String login, Psql psql)
      throws Failure {
    for (Address server : servers) {
      String list = psql.ask(conninfo(server, login), SHOW + " where not pg_is_in_recovery()");
      if (!list.isEmpty()) {
        return list;
      }
    }
    return "";
  }

  private static String conninfo(Address server, String login) {
    return "host=%s port=%d dbname=postgres %s".formatted(server.host(), server.port(), login);
  }

  private static String listOf(AgentReport member) {
    return member.agent().inventory().settings().getOrDefault(ListenAddresses.NAME, "");
  }

  private void translate(
      String name, String text, Collection<Address> addresses, List<String> floating) {
    ListenAddresses theirs = ListenAddresses.of(text);
    if (theirs.items().contains("*")) {
      return;
    }
    List<String> warnings = new ArrayList<>();
    if (theirs.items().isEmpty()) {
      warnings.add("could not learn where " + name + " listens");
      theirs = ListenAddresses.of("localhost");
    }
    CloneAddresses own =
        CloneAddresses.of(
            new CloneAddresses.Source(
                name, theirs, addresses.stream().map(Address::host).toList(), floating),
            CloneAddresses.machine(),
            CloneAddresses.resolve(draft.get("host")));
    warnings.addAll(own.warnings());
    draft.listenOn(
        own.list(),
        addresses.stream()
            .map(CloneAddresses::facing)
            .flatMap(Optional::stream)
            .findFirst()
            .orElse(""));
    listener.changed(
        "chose listen_addresses = %s, which is no wider than on %s"
            .formatted(draft.get(ListenAddresses.NAME), name));
    for (String warning : warnings) {
      listener.warn(
          "%s: to listen on more addresses, change listen_addresses in %s, and restart rale-pg"
              .formatted(warning, draft.file));
    }
  }
}
