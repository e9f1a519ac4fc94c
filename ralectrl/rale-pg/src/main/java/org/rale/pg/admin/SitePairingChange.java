package org.rale.pg.admin;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Text;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.SitePairing;
import org.rale.pg.site.LinkCertificate;

/** Begins and ends a pairing at the site that writes, and changes its password. */
public record SitePairingChange(ClusterAdmin admin, Consumer<String> warn) {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Duration QUIET = Duration.ofSeconds(5);

  /** Each failed login leaves a line in the server's log. */
  private static final long LOGIN_POLL_MS = 500;

  /** PostgreSQL's default for max_wal_senders and for max_replication_slots. */
  private static final String DEFAULT_LIMIT = "10";

  private static final int RANDOM_BYTES = 12;

  /**
   * Pairs the cluster unless it is paired, or changes the password.
   *
   * @return whether the store was changed
   */
  public boolean add(ClusterState state, boolean newPassword) throws Failure, InterruptedException {
    if (!state.site().isPaired()) {
      check(state, awaitSettings(state)).forEach(warn);
      requireUsableCertificates(state);
      admin.write(SitePairing.begin(state, random(), random()));
      return true;
    }
    state.missing().forEach(name -> warn.accept("the agent of " + name + " is not running"));
    if (newPassword) {
      admin.write(SitePairing.changeSalt(state, random()));
    }
    return newPassword;
  }

  private static void requireUsableCertificates(ClusterState state) throws Failure {
    for (AgentReport member : state.members()) {
      Optional<String> algorithm =
          Optional.ofNullable(member.address()).flatMap(LinkCertificate::unusableAt);
      if (algorithm.isPresent()) {
        throw Failure.failed(
            "the certificate of PostgreSQL on %s is signed with %s, which the link between sites cannot use"
                .formatted(member.name(), algorithm.get()),
            LinkCertificate.REMEDY);
      }
    }
  }

  /** A server that has just started reports its settings a moment after it streams. */
  private Map<String, Map<String, String>> awaitSettings(ClusterState state)
      throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(PATIENCE);
    Map<String, Map<String, String>> settings = admin.serverSettings(state);
    while (settings.size() < state.members().size() && !deadline.isOver()) {
      var _ = admin.next();
      settings = admin.serverSettings(state);
    }
    return settings;
  }

  private static String random() {
    byte[] bytes = new byte[RANDOM_BYTES];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /**
   * Fails unless this site has a primary, which alone can change the login.
   *
   * @param atFollowingSite the hint if this site follows
   */
  public static void requireWriting(ClusterState state, String atFollowingSite) throws Failure {
    if (state.site().state().follows()) {
      throw Failure.failed("this site follows the other site", atFollowingSite);
    }
    SiteRefusal.requireRealPrimary(state);
    if (!state.hasPrimary()) {
      throw Failure.failed("there is no primary", "See rale-pg list.");
    } else if (state.has(Key.PAUSE)) {
      throw Failure.failed("the cluster is in maintenance", "Run rale-pg resume first.");
    } else if (Cutover.underWay(state) != null) {
      throw Failure.failed("a restore or an upgrade is under way", "Wait until it has ended.");
    }
  }

  /**
   * Fails unless the cluster can have a second site, and returns warnings.
   *
   * @param settings see {@link ClusterAdmin#serverSettings}
   */
  static List<String> check(ClusterState state, Map<String, Map<String, String>> settings)
      throws Failure {
    if (!state.missing().isEmpty()) {
      String name = state.missing().getFirst();
      throw Failure.failed(
          "the agent of " + name + " is not running, so it is not known to support a second site",
          "Start it. If that server is gone, run rale-pg forget --node " + name + ".");
    }
    for (AgentReport member : state.members()) {
      Map<String, String> own = settings.get(member.name());
      if (own == null) {
        throw Failure.failed(
            member.name() + " has not reported the settings of a running PostgreSQL",
            "Repeat the command when rale-pg list shows that it runs.");
      } else if (!"on".equals(own.get("ssl"))) {
        throw Failure.failed(
            "PostgreSQL on " + member.name() + " has no TLS, which the link between sites needs",
            "Set ssl_cert_file and ssl_key_file in rale-pg.conf on every server, as"
                + " operate/SECURITY.md describes.");
      }
    }
    int servers = state.members().size();
    Inventory slots = Objects.requireNonNull(state.leader()).agent().inventory();
    int clients = slots.physicalSlots().size() + slots.logicalSlots().size();
    List<String> warnings = new ArrayList<>();
    for (String name : List.of("max_wal_senders", "max_replication_slots")) {
      long limit =
          settings.values().stream()
              .mapToLong(own -> Text.number(own.getOrDefault(name, DEFAULT_LIMIT)))
              .min()
              .orElse(0);
      // Besides the standbys and clients, one is the agent's own, and a clone takes a further one.
      int needed = servers + clients + 2;
      int advised = needed + servers;
      String remedy = "rale-pg config set %s=%d --restart".formatted(name, advised);
      if (limit < needed) {
        throw Failure.failed(
            "%s = %d leaves no room for a server of another site".formatted(name, limit),
            "Run " + remedy + ", and repeat this command.");
      } else if (limit < advised - 1) {
        warnings.add(
            "%s = %d is too low for a second site of %d servers: run %s before you set them up"
                .formatted(name, limit, servers, remedy));
      }
    }
    return warnings;
  }

  /** Waits until the sites' login works on every running server, and returns the token. */
  public SiteToken issue(Pairing pairing, String password) throws Failure, InterruptedException {
    ClusterState state =
        await(
            pairing,
            password,
            /* paired= */ true,
            reply -> reply instanceof SiteReply.Answer,
            "the sites' login does not work yet");
    Map<String, Address> servers = new TreeMap<>();
    for (KnownServer server : state.servers()) {
      if (server.address() != null) {
        servers.put(server.name(), server.address());
      }
    }
    Inventory primary = Objects.requireNonNull(state.leader()).agent().inventory();
    return new SiteToken(
        pairing,
        password,
        new OtherSite(state.site().state(), servers),
        state.system(),
        (int) (primary.version() / 10_000),
        state.otherSite().state(),
        "strict".equals(primary.settings().get("synchronous_mode")),
        primary.settings(),
        "on".equals(primary.settings().get("shared_configuration")));
  }

  /** Ends the pairing unless it has ended, and waits until every running server rejects it. */
  public void remove(ClusterState state, String password) throws Failure, InterruptedException {
    if (state.site().isPaired()) {
      admin.write(SitePairing.end(state));
    }
    var _ =
        await(
            state.site().pairing(),
            password,
            /* paired= */ false,
            reply -> reply instanceof SiteReply.ErrorReply error && error.rejected(),
            "the sites' login is not known to be gone yet");
  }

  private ClusterState await(
      Pairing pairing, String password, boolean paired, Predicate<SiteReply> wanted, String failure)
      throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(PATIENCE);
    Deadline quiet = Deadline.in(QUIET);
    while (true) {
      ClusterState state = admin.state();
      if (!state.site().pairing().equals(pairing) || state.site().isPaired() != paired) {
        throw Failure.failed("another command has changed the pairing", "See rale-pg list.");
      }
      List<Address> servers = new ArrayList<>();
      for (AgentReport member : state.members()) {
        // A server that is being cloned gets the login with the data.
        if (member.address() != null && (member.acceptsWrites() || member.isHotStandby())) {
          servers.add(member.address());
        }
      }
      List<String> late = new ArrayList<>();
      // A session outlasts its password, so each round logs in again.
      try (SiteSurvey survey = new SiteSurvey(password, pairing)) {
        for (SiteReply reply : survey.begin(servers, false).await()) {
          if (!wanted.test(reply)) {
            String finding =
                switch (reply) {
                  case SiteReply.NoAnswer why -> why.reason();
                  case SiteReply.Answer _ -> "it admits it";
                };
            late.add(reply.address().display() + ": " + finding);
          }
        }
      }
      AgentReport leader = state.leader();
      if (leader == null || !state.hasPrimary() || leader.agent().inventory().version() == 0) {
        late.add("there is no primary");
      }
      String obstacle = failure + " (" + String.join("; ", late) + ")";
      if (late.isEmpty()) {
        return state;
      } else if (deadline.isOver()) {
        throw Failure.failed(
            "the change is recorded, but " + obstacle,
            "See rale-pg list, and then run rale-pg site " + (paired ? "add." : "remove."));
      } else if (quiet.isOver()) {
        admin.progress(obstacle);
      }
      Thread.sleep(LOGIN_POLL_MS);
    }
  }
}
