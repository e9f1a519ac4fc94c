package org.rale.pg.setup;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.SetupClaim;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.SiteUnion;
import org.rale.agentkeys.Update;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteRefusal;
import org.rale.pg.admin.SiteSurvey;
import org.rale.pg.admin.SiteToken;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.SitePairing;
import org.rale.pg.rules.sites.SiteReplies;
import org.rale.pg.site.LinkCertificate;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;

/**
 * The site that {@code rale-pg setup --follow} is to follow.
 *
 * @param live its state and servers, as its primary has just reported them
 */
record FollowedSite(SiteToken token, OtherSite live) {

  /** Outlasts a failover there. */
  private static final Duration PATIENCE = Duration.ofSeconds(15);

  /** Each failed login leaves a line in the server's log. */
  private static final long LOGIN_POLL_MS = 1000;

  private static final String NEW_TOKEN =
      "Run rale-pg site add at the writing site, and use the token that it prints.";

  /** Logs in to the site that has issued the token, and finds its primary. */
  static FollowedSite reach(SiteToken token, SetupListener listener)
      throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(PATIENCE);
    try (SiteSurvey survey = new SiteSurvey(token.password(), token.pairing())) {
      while (true) {
        List<SiteReply> replies = survey.ask(token.issuer().servers().values());
        for (SiteReply.Answer answer : SiteSurvey.answers(replies)) {
          if (answer.isPrimary()) {
            return of(token, answer);
          }
        }
        boolean rejected = new SiteReplies(replies).rejections().size() == replies.size();
        if (rejected || deadline.isOver()) {
          throw noPrimary(replies);
        }
        listener.waiting("waiting for the primary of the other site");
        Thread.sleep(LOGIN_POLL_MS);
      }
    }
  }

  private static FollowedSite of(SiteToken token, SiteReply.Answer primary) throws Failure {
    if (!primary.report().system().equals(token.system())) {
      throw Failure.failed(
          "the database of the other site has been replaced since the token was made", NEW_TOKEN);
    }
    Map<String, Address> servers = new TreeMap<>(primary.report().servers());
    servers.putIfAbsent(primary.node(), primary.address());
    return new FollowedSite(token, new OtherSite(primary.report().site(), servers));
  }

  static Failure noPrimary(List<SiteReply> replies) {
    SiteReplies heard = new SiteReplies(replies);
    String reasons = " (" + SiteReplies.reasons(heard.missing()) + ")";
    if (!heard.rejections().isEmpty()) {
      return Failure.failed(
          "the other site rejects the token's login" + reasons,
          "Its password may have been changed, or the pairing removed. " + NEW_TOKEN);
    }
    return heard.answers().isEmpty() && heard.errors().isEmpty()
        ? Failure.failed(
            "no server of the other site answers" + reasons,
            "Let this machine reach PostgreSQL's port on those servers, and repeat the command.")
        : Failure.failed(
            "no primary of the other site answers" + (heard.missing().isEmpty() ? "" : reasons),
            "See rale-pg list there, and repeat the command when it has a primary.");
  }

  /** Fails unless the cluster follows the token's site already, or may begin to. */
  static void check(SiteToken token, ClusterState state, Founder founder, String node)
      throws Failure {
    Pairing own = state.site().pairing();
    boolean samePairing = own.id().equals(token.pairing().id());
    if (samePairing && own.first() == token.pairing().first()) {
      throw Failure.failed(
          "this machine's raled belongs to the site that has made the token",
          "A second site needs a store of its own: run ralectrl INIT on its first machine, and"
              + " JOIN on the others. To add a server to this site, run rale-pg setup alone.");
    } else if (state.isRestored()) {
      throw Failure.failed(
          "raled was restored, and the servers have yet to agree on the site's state",
          "See rale-pg list.");
    } else if (state.site().state().isDrill()) {
      SiteRefusal.requireNoDrill(state);
    } else if (samePairing && state.site().state().writes()) {
      throw Failure.failed(
          "this site does not follow the other site",
          "To add a server here, run rale-pg setup without --follow. To make this site follow,"
              + " run rale-pg site demote here first.");
    } else if (state.site().state().follows() && (samePairing || mayPairAgain(token, state))) {
      return;
    } else if (!state.knowsNoDatabase() || !state.members().isEmpty()) {
      throw Failure.failed(
          "the cluster in this machine's raled has a database of its own, which is left as it is",
          "A second site begins with a new store: run ralectrl INIT on its first machine, and JOIN"
              + " on the others. To keep both databases in this store, add --cluster NAME.");
    } else if (!founder.admits(node, state)) {
      throw Failure.failed(
          "rale-pg setup on " + founder.node() + " has begun to make a database",
          "Run this command there first.");
    }
  }

  /** After site remove and site add at the writing site, this one still has the former pairing. */
  private static boolean mayPairAgain(SiteToken token, ClusterState state) {
    return state.system().equals(token.system())
        && state.get(Key.TIMELINE).number() <= token.pairing().timeline();
  }

  /**
   * Returns what the store lacks, after {@link #check}; {@link Update#NONE} if nothing.
   *
   * @param claim tells later set-ups how the servers of this site log in to each other
   */
  Update update(ClusterState state, SetupClaim claim) {
    Pairing own = state.site().pairing();
    if (own.id().equals(token.pairing().id()) && state.site().isPaired()) {
      return own.salt().equals(token.pairing().salt())
          ? Update.NONE
          : SitePairing.changeSalt(state, token.pairing().salt());
    }
    // A lost site that is built again may have been promoted and demoted since the token was made.
    SiteState earlier = live.raisedTo(token.follower()).state();
    Update follow =
        SitePairing.follow(state, token.pairing().opposite(), live, earlier, token.system());
    // A site that has had a configuration of its own keeps it until an administrator gives it up.
    if (token.unites() && (!state.site().isPaired() || SiteUnion.exists(state))) {
      follow = SiteUnion.addTo(follow, token.pairing());
    }
    return state.site().isPaired() ? follow : claim.addTo(follow);
  }

  /** Gives a new rale-pg.conf the other site's tolerance for pauses. */
  InheritedSettings handDown(DraftSettings draft) throws Failure {
    String source = "the other site";
    Map<String, String> taken = draft.toTakeFrom(token.settings());
    try {
      draft.setAll(taken);
      return new InheritedSettings(source, taken, List.of());
    } catch (Failure e) {
      return new InheritedSettings(
          source, Map.of(), List.of(InheritedSettings.notCopied(source, e)));
    }
  }

  /** Fails unless this machine can clone the other site's database, with TLS. */
  void requireFit(
      DraftSettings draft,
      List<Installation> installations,
      LocalDatabases databases,
      boolean raledHasTls,
      boolean withPassfile)
      throws Failure {
    // Only a clone removes the other site's archive settings (P-19).
    if (databases.adoption() != null
        || (draft.fresh && databases.version() != Installation.NEWEST)) {
      throw Failure.failed(
          "%s has a database, whose settings may name the other site's archive"
              .formatted(draft.get("data_directory")),
          "A following server begins with a clone. Add --ignore-local to leave the package's"
              + " database aside, or stop this database and move its directory away.");
    }
    if (draft.fresh
        ? !raledHasTls || withPassfile
        : draft.settings().serverTls() == null && databases.version() == Installation.NEWEST) {
      throw Failure.failed(
          "the link between sites needs TLS, which this server's PostgreSQL would lack",
          !draft.fresh
              ? "Set ssl_cert_file and ssl_key_file in " + draft.file + "."
              : raledHasTls
                  ? "Leave out --passfile."
                  : "Turn on TLS for this site's raled, as operate/SECURITY.md describes.");
    }
    if (!draft.get("ssl_cert_file").isEmpty()) {
      requireUsable(draft.path("ssl_cert_file"));
    }
    if (databases.version() == Installation.NEWEST) {
      var _ = Installation.choose(installations, token.version());
    }
  }

  /** Fails unless the other site could log in to a server with this certificate. */
  static void requireUsable(Path certificate) throws Failure {
    Optional<String> algorithm = LinkCertificate.unusableIn(certificate);
    if (algorithm.isPresent()) {
      throw Failure.failed(
          "the certificate in %s is signed with %s, which the link between sites cannot use"
              .formatted(certificate, algorithm.get()),
          LinkCertificate.REMEDY);
    }
  }

  /** Writes what the store lacks, and returns false if another set-up was faster. */
  boolean record(
      LocalRaled raled,
      String cluster,
      ClusterState state,
      SetupClaim claim,
      SetupListener listener)
      throws Failure {
    Update update = update(state, claim);
    if (update.equals(Update.NONE)) {
      return true;
    } else if (!new ClusterStore(raled, cluster).write(update)) {
      return false;
    }
    if (state.site().pairing().id().equals(token.pairing().id())) {
      listener.changed("changed the password with which the sites log in");
      return true;
    }
    if (!state.site().isPaired()) {
      // An earlier database of this name may have left its settings.
      new ConfigurationStore(raled, cluster).deleteAll();
    }
    listener.changed("made this cluster follow the other site");
    return true;
  }
}
