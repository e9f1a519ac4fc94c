package org.rale.pg.site;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Problem;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.server.session.LoginRoles;
import org.rale.pg.server.session.Passfile;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;

/**
 * Keeps the role {@link Pairing#LOGIN} and watches its sessions, during one run of PostgreSQL. Only
 * the poll thread uses it.
 */
public final class SiteLogin {

  private static final String STATE =
      """
      select rolpassword, rolcanlogin and rolreplication and not rolsuper and rolconnlimit < 0
          and coalesce(rolvaliduntil, 'infinity') = 'infinity' as fit
        from pg_authid where rolname = '%s'
      """
          .formatted(Pairing.LOGIN);

  private static final String WITHOUT_PASSWORD =
      "select rolname from pg_authid where rolpassword is null and rolname = ";

  private static final String ATTRIBUTES =
      "login replication nosuperuser connection limit -1 valid until 'infinity'";

  /** Whoever has a verifier can pose as a server. The agent's sessions log no statements. */
  private static final String UNRECORDED =
      "set local log_min_error_statement = panic; set local pg_stat_statements.track = 'none';";

  private static final String SESSIONS = "from pg_stat_get_activity(null) where usesysid = ";

  private final Host host;
  private final SitePassword password;
  private final Consumer<Map<String, Address>> callers;
  private final RemoteSenders senders = new RemoteSenders();
  private final Interval sessionsInterval = new Interval(250);
  private final Interval removalInterval = new Interval(2000);
  private final Interval roleInterval = new Interval(5000);

  /** The sessions of a dropped role have nothing but its OID. */
  private long oid;

  private String verifier = "";
  private boolean removed;

  SiteLogin(Host host, SitePassword password, Consumer<Map<String, Address>> callers) {
    this.host = host;
    this.password = password;
    this.callers = callers;
  }

  /** Returns whether to call {@link #maintain}. */
  public boolean isDue() {
    SiteMark mark = host.remote().mark();
    if (mark.site().isPaired()) {
      removed = false;
      return sessionsInterval.due();
    }
    return !mark.equals(SiteMark.NONE) && !removed && removalInterval.due();
  }

  /** Returns what needs attention; null if nothing does. */
  public @Nullable Problem warning() {
    return senders.warning();
  }

  public void maintain(SqlSession session, boolean primary, ClusterState cluster)
      throws SQLException {
    long current = session.row("select to_regrole('" + Pairing.LOGIN + "')::oid").number();
    oid = current == 0 ? oid : current;
    if (!host.remote().own().isPaired()) {
      close();
      senders.forget();
      remove(session, primary, current != 0);
      return;
    }
    listCallers(session);
    List<String> standbys =
        cluster.servers().stream()
            .map(KnownServer::name)
            .filter(name -> primary && !name.equals(host.settings().node()))
            .toList();
    if (oid != 0) {
      senders.makeRoom(session, oid, standbys);
    }
    Optional<String> wanted = password.verifier(host.remote().own().pairing().salt());
    if (primary && wanted.isPresent() && (roleInterval.due() || !verifier.equals(wanted.get()))) {
      verifier = wanted.get();
      provide(session);
    }
  }

  /** Takes note that the sessions have ended. */
  public void close() {
    callers.accept(Map.of());
  }

  private void listCallers(SqlSession session) throws SQLException {
    Map<String, Address> found = new HashMap<>();
    // The session of a server that has moved may linger, so the latest counts.
    for (ResultRow row :
        session.query(
            "select application_name, query " + SESSIONS + oid + " order by backend_start")) {
      found.putAll(SiteLink.callerOf(row.text("application_name"), row.text("query")));
    }
    callers.accept(OtherSite.NONE.withServers(found).servers());
  }

  private void provide(SqlSession session) throws SQLException {
    LoginRoles.provide(session, Pairing.LOGIN);
    ResultRow state = session.row(STATE);
    if (!state.isTrue("fit") || !state.text("rolpassword").equals(verifier)) {
      alter(session, Pairing.LOGIN, ATTRIBUTES, verifier);
      host.log().info("let the other site log in as " + Pairing.LOGIN);
    }
    provideOwnPassword(session);
  }

  /** The second site's own replication role is only created when that site is first promoted. */
  private void provideOwnPassword(SqlSession session) throws SQLException {
    Pairing pairing = host.remote().own().pairing();
    String role = host.settings().replicationUser();
    String own = pairing.first() ? "" : Passfile.forReplication(host.settings());
    if (!own.isEmpty() && !session.query(WITHOUT_PASSWORD + SqlSession.literal(role)).isEmpty()) {
      alter(session, role, "", SitePassword.scram(new SiteDirectory.Password(pairing.id(), own)));
    }
  }

  private static void alter(SqlSession session, String role, String attributes, String verifier)
      throws SQLException {
    session.change(
        UNRECORDED
            + "alter role \"%s\" %s password %s"
                .formatted(role, attributes, SqlSession.literal(verifier)));
  }

  /** The role is locked out first, since it can't be dropped while another database names it. */
  private void remove(SqlSession session, boolean primary, boolean exists) throws SQLException {
    verifier = "";
    if (primary && exists) {
      session.change("alter role " + Pairing.LOGIN + " nologin");
    }
    List<ResultRow> ended = session.change("select pg_terminate_backend(pid) " + SESSIONS + oid);
    if (primary && exists) {
      session.change("drop owned by %1$s; drop role %1$s".formatted(Pairing.LOGIN));
      host.log().info("dropped the role " + Pairing.LOGIN + ", because the pairing has ended");
    }
    removed = !exists && ended.isEmpty();
  }
}
