package org.rale.pg.setup;

import java.nio.file.Path;
import java.util.Objects;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.Traits;
import org.rale.pg.clients.Connection;
import org.rale.pg.clients.Servers;
import org.rale.pg.config.Settings;
import org.rale.pg.rules.model.Policy;
import org.rale.protocol.JsonLine;

/**
 * What a finished set-up tells the user.
 *
 * @param origin decides which next steps are advised
 * @param ownRules whether this server's access rules could be shared, and are not
 */
public record Summary(Settings settings, ClusterState state, Origin origin, boolean ownRules) {
  /** Where this server's database has come from. */
  public enum Origin {
    /** This run has created the database, so it has no roles for applications. */
    CREATED,
    /** The database was adopted, cloned, or set up before. */
    EXISTING,
    /** The cluster was Patroni's, and so has its applications and other servers. */
    PATRONI
  }

  private static final String GUARANTEE =
      """
      With synchronous_mode = on and failover = fast, a standby takes over %s after the
      primary is lost, and has every acknowledged commit. While no standby streams, the primary goes on
      alone, and there is no failover until one has caught up. Commits that don't wait for the standby
      (synchronous_commit = local or off) can be lost, and a primary whose machine was suspended can
      serve stale reads for a moment; see reference/GUARANTEES.md.
      """;

  private static final String DELAYED =
      """
      It replays each commit %s late. It never leads, and no commit waits for it, so a failover needs
      another standby. operate/DELAYED_STANDBY.md shows how to get a dropped table back from it.
      """;

  private static final String PAUSES =
      """

      If the primary's machine pauses for one second, as a virtual machine can during a snapshot or a
      live migration, a standby replaces the primary. To allow pauses of 5 s,
      %s.
      start/PRODUCTION.md has the full checklist.
      """;

  private static final String DERIVED =
      """
      Unless pause_tolerance is set, the agents wait longer while a failover would lose a replication
      slot or the rows of unlogged tables. rale-pg list then says so.
      """;

  private boolean isPrimary() {
    return state.holder().equals(settings.node());
  }

  private String caFile() {
    return Objects.toString(Connection.authority(settings), "");
  }

  /** Returns libpq's parameters that lead to the primary, without user and database. */
  private String connection() {
    Connection connection =
        new Connection(Servers.of(settings, state), null, Connection.authority(settings));
    return String.join(" ", connection.parameters());
  }

  public JsonLine addTo(JsonLine json) {
    return json.fieldOrNull("cluster", settings.cluster())
        .fieldOrNull("node", settings.node())
        .fieldOrNull("role", isPrimary() ? "primary" : "standby")
        .fieldOrNull("primary", state.holder())
        .fieldOrNull("data_directory", settings.dataDirectory().toString())
        .fieldOrNull("passfile", Objects.toString(settings.passfile(), ""))
        .fieldOrNull("ca_file", caFile())
        .fieldOrNull("connection", connection());
  }

  public String text() {
    if (state.site().state().follows()) {
      return ofFollowingSite();
    }
    Policy configured = settings.in(state).policy();
    Policy policy = configured.in(state);
    boolean quick = policy.pauseToleranceMs() == Policy.SHORTEST_TOLERANCE_MS;
    StringBuilder text = new StringBuilder("\n" + settings.node());
    text.append(isPrimary() ? " is the primary" : " is a standby of " + state.holder());
    text.append(" in the cluster " + settings.cluster() + ".\n\n");
    if (settings.applyDelayMs() != 0) {
      return text + DELAYED.formatted(Phrases.duration(settings.applyDelayMs()));
    }
    text.append(
        policy.mode() == Policy.Mode.ON && state.members().stream().allMatch(AgentReport::fast)
            ? GUARANTEE.formatted(quick ? "about a second" : "some seconds")
            : "The guarantees depend on synchronous_mode and failover of all servers: see"
                + " reference/GUARANTEES.md.\n");
    if (policy.fast() && quick) {
      text.append(
          PAUSES.formatted(
              SharedSettings.howToSet(
                  SharedSettings.areObeyed(state), Traits.PAUSE_TOLERANCE, "5s")));
    }
    if (policy.fast() && policy.cautiousToleranceMs() > configured.pauseToleranceMs()) {
      text.append(quick ? "" : "\n").append(DERIVED);
    }
    text.append("\nThis server's postgresql.conf and pg_hba.conf are in ");
    text.append(settings.dataDirectory()).append(".\n");
    if (ownRules) {
      text.append(
          origin == Origin.PATRONI
              ? "To keep the access rules the same on all servers, run this when all are taken"
                  + " over:\n"
              : "To keep the access rules the same on all servers, run on the primary:\n");
      text.append("  rale-pg config import-rules --yes\n");
    } else if (settings.sharedConfiguration()) {
      text.append(
          "All servers share the access rules. Change them with rale-pg config add-rule,"
              + " remove-rule or edit.\n");
    }
    return text
        + (origin == Origin.PATRONI
            ? "When this command has finished on all servers, run ralectrl DOCTOR.\n"
            : firstSteps());
  }

  private String ofFollowingSite() {
    return """

    %s is a standby in the cluster %s, which follows the other site.

    This site has no primary, and its servers accept only reads. Replication between the sites is
    asynchronous: rale-pg list shows how many seconds of commits a disaster would lose.
    To move the writes here, run rale-pg site demote at the other site, and then rale-pg site promote
    here. Nothing does that automatically. operate/SECOND_SITE.md says what to do after a disaster.

    This server's postgresql.conf and pg_hba.conf are in %s.
    The sites share no configuration, so make later changes at both.
    %s\
    """
        .formatted(
            settings.node(),
            settings.cluster(),
            settings.dataDirectory(),
            (caFile().isEmpty()
                    ? ""
                    : "Clients need this site's authority too, which is in " + caFile() + ".\n")
                + (Servers.of(settings, state).all().size() == 1
                    ? "\nNext, run the same command on the other servers of this site.\n"
                    : ""));
  }

  private String firstRole() {
    int port = settings.address().port();
    boolean usualSocket = settings.socketDirectory().equals(Path.of("/var/run/postgresql"));
    return """
    To create a role and a database for an application, run on %1$s:
      %2$screateuser%3$s --pwprompt app
      %2$screatedb%3$s --owner app app
    """
        .formatted(
            settings.node(),
            Account.isRoot() ? "runuser -u postgres -- " : "",
            (usualSocket ? "" : " -h " + settings.socketDirectory())
                + (port == 5432 ? "" : " -p " + port));
  }

  private String firstSteps() {
    StringBuilder text = new StringBuilder(origin == Origin.CREATED ? firstRole() : "");
    text.append(
        """
        This connection string follows the primary%s:
          dbname=app user=app %s
        For bulk loads, JDBC and the faster way through HAProxy, see rale-pg client-config --help.
        """
            .formatted(
                caFile().isEmpty() ? "" : " (copy " + caFile() + " to the client)", connection()));
    if (Servers.of(settings, state).all().size() == 1) {
      text.append("\nNext, run rale-pg setup on another server");
      text.append(
          settings.passfile() == null
              ? ""
              : ", with --passfile and a copy of " + settings.passfile());
      text.append(". It prints the string with both.\n");
    }
    return text.toString();
  }
}
