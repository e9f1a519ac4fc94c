package org.rale.pg.rules.sites;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.LostData;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteHints;
import org.rale.agentkeys.SiteSplit;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;

/**
 * The decisions of {@code rale-pg site demote} and {@code promote} (P-17, P-18). A command reads
 * the store, then asks the servers, and then writes once. The agents do the rest, so the command
 * may be killed and repeated. The model {@code src/test/promela/sites.pml} must agree with this
 * class.
 *
 * @param cluster as it was read before the questions. The write is void if the site has changed
 *     since, so no answer is used after the demotion that it has reported was used or taken back
 * @param replies to questions of this very command, from the servers of the other site
 */
public record SiteSwitch(ClusterState cluster, List<SiteReply> replies) {

  /** A promotion replays this much WAL in about a second. */
  private static final long MAX_UNREPLAYED_BYTES = 64 << 20;

  private static final String LAGS_IN_REPLAY =
      "lags in replay, which would prolong the time without writes";

  /** A forced demotion can interrupt a rewind or a clone, and then no site has a source for it. */
  private static final String AWAITS_PRIMARY =
      " If it needs a primary to rewind or clone from, take the demotion back with rale-pg site"
          + " promote --force at the other site, and switch again when this site follows.";

  /** What the command is to do. */
  public sealed interface Verdict {}

  /** The site has the wanted role already. */
  public record Unchanged() implements Verdict {}

  /**
   * @param temporary whether the obstacle usually ends by itself within seconds
   * @param message a phrase without a final period
   * @param hint a sentence
   */
  public record Refusal(boolean temporary, String message, String hint) implements Verdict {}

  /** If the conditions of the update do not hold, the command must read and ask again. */
  public record Change(Update update, Risk risk) implements Verdict {}

  /** What the administrator must confirm. */
  public enum Risk {
    /** The other site has been checked, and no commit is lost. */
    NONE,
    /**
     * The other site writes, or may write. This site sets aside the commits that the other lacks.
     */
    COMMITS_SET_ASIDE,
    /** Like {@link #COMMITS_SET_ASIDE}, and a primary runs here that production may be using. */
    PRIMARY_GIVEN_UP,
    /** This site may lack commits, and the other site may write until it learns of this. */
    COMMITS_LOST,
    /** Like {@link #COMMITS_LOST}, and a server that may be its primary replies with an error. */
    MAY_BOTH_WRITE,
    /** Like {@link #COMMITS_LOST}, and a server of the other site has said that it writes. */
    BOTH_WRITE;

    public boolean needsBothWrite() {
      return this == MAY_BOTH_WRITE || this == BOTH_WRITE;
    }
  }

  public Verdict demote(boolean force) {
    Site site = cluster.site();
    if (site.state().isDrill()) {
      return drills().end();
    } else if (site.state().follows() && !cluster.isRestored()) {
      return new Unchanged();
    }
    Refusal refusal = obstacleHere();
    if (refusal != null) {
      return refusal;
    }
    OtherSite other = other();
    Risk risk = force || other.state().writes() ? Risk.COMMITS_SET_ASIDE : Risk.NONE;
    if (other.state().writes() && cluster.hasPrimary() && !SiteSplit.of(cluster).bothWrite()) {
      risk = Risk.PRIMARY_GIVEN_UP;
    }
    if (!force && answers().isEmpty()) {
      return new Refusal(
          false,
          heard().absence(),
          "Repair the connection. If this site is to be given up, with the commits that the other"
              + " lacks, add --force.");
    }
    refusal = risk == Risk.NONE ? obstacleToHandover() : null;
    if (refusal != null) {
      return refusal;
    }
    // Nothing makes sure that the next primary has this site's commits (P-07).
    long abandoned =
        Math.max(cluster.get(Key.ABANDONED).number(), cluster.get(Key.TIMELINE).number());
    Site demoted = site.demoted(other.state(), cluster.get(Key.TIMELINE).number());
    if (site.isChoosing() && site.followed()) {
      // No server has written since, so the other site's WAL must still outrank that of a drill.
      demoted = demoted.havingFollowed();
    }
    return new Change(write(demoted).put(Key.ABANDONED, abandoned), risk);
  }

  /** Returns why {@code promote} at the other site would refuse, or take long; null if neither. */
  private @Nullable Refusal obstacleToHandover() {
    Optional<Refusal> drill = drills().obstacleToHandover();
    if (drill.isPresent()) {
      return drill.get();
    }
    AgentReport primary = cluster.leader();
    if (primary == null || !primary.acceptsWrites()) {
      return new Refusal(
          true,
          "this site has no primary, so its WAL cannot be compared with the other site's",
          "See rale-pg list. If this site is to be given up, with the commits that the other lacks,"
              + " add --force.");
    }
    for (KnownServer server : cluster.servers()) {
      AgentReport member = cluster.member(server.name());
      if (member != null && (member.delayed() || member.pause() != AgentReport.Pause.NONE)) {
        return replayHeld(server.name(), server.name());
      } else if (member == null || !(member.equals(primary) || member.streaming())) {
        return new Refusal(
            member != null,
            server.name() + " does not stream, and the other site will need its answer",
            "Start or repair that server. If it is gone, run rale-pg forget --node %s."
                .formatted(server.name()));
      } else if (member.streaming() && lagsInReplay(member.replayed())) {
        return new Refusal(true, server.name() + " " + LAGS_IN_REPLAY, "See rale-pg list.");
      }
    }
    Refusal incomplete = obstacleInAnswers();
    if (incomplete != null) {
      return incomplete;
    }
    Position written = cluster.position();
    for (SiteReply.Answer answer : answers()) {
      if (!answer.hasAgent()) {
        return there(false, "the agent of " + answer.node(), "does not run");
      } else if (!answer.report().system().equals(cluster.system())) {
        return there(false, answer.node(), "has another database");
      } else if (answer.replayHeld()) {
        return replayHeld("at the other site, " + answer.node(), answer.node());
      } else if (!answer.report().streaming()
          || !answer.report().settled()
          || answer.wal().end().timeline() != primary.timeline()) {
        return there(true, answer.node(), "does not stream from this site's primary");
      } else if (!answer.wal().includes(written)) {
        return there(true, answer.node(), "has not received the WAL up to " + written);
      } else if (lagsInReplay(answer.replayed())) {
        return there(true, answer.node(), LAGS_IN_REPLAY);
      }
    }
    for (AgentReport member : cluster.members()) {
      AgentSiteView status = member.agent().site();
      // The streams prove that the primary can be reached, even while it admits no session.
      if (status != null && status.unasked() && !member.equals(primary)) {
        return new Refusal(
            true,
            "the other site does not reach " + member.name() + ", and will need its answer",
            "See rale-pg list there for the reason.");
      }
    }
    return answers().stream().anyMatch(each -> each.report().ready())
        ? null
        : there(true, "no server", "could be promoted");
  }

  private boolean lagsInReplay(long replayed) {
    return cluster.position().lsn() - replayed > MAX_UNREPLAYED_BYTES;
  }

  /** A promotion waits until every server of both sites has replayed all WAL. */
  private static Refusal replayHeld(String subject, String node) {
    return new Refusal(
        false,
        subject
            + " has delayed or paused its replay, so no site would accept writes until that ends",
        "If rale-pg list at its site shows that replay is paused, follow that hint. To lift a delay"
            + " until the switch is complete, and give up the standby's earlier state, run on %s: rale-pg delay 0 --yes"
                .formatted(node));
  }

  /**
   * @param local the replies of this site's own servers, to questions that followed {@link
   *     #replies}
   */
  public Verdict promote(List<SiteReply> local) {
    Site site = cluster.site();
    OtherSite other = other();
    if (site.state().writes() && !cluster.isRestored()) {
      return other.state().supersedes(site.state()) && !cluster.hasPrimary()
          ? new Refusal(
              false,
              "the other site was promoted after this one",
              Phrases.sentence(SiteHints.ofSuperseded(cluster)))
          : new Unchanged();
    }
    Refusal refusal = obstacleHere();
    refusal = refusal != null ? refusal : drills().obstacleToPromotion(local).orElse(null);
    refusal = refusal != null ? refusal : obstacleInAnswers();
    if (refusal != null) {
      return refusal;
    }
    if (!site.state().mayPromoteBeside(other.state())) {
      return new Refusal(
          false,
          "this site was demoted last, so it is the other site's turn",
          "Run rale-pg site promote there. If the other site has failed, take the demotion back"
              + " with rale-pg site promote --force here.");
    }
    Position required = Position.ZERO;
    for (SiteReply.Answer answer : answers()) {
      if (!answer.report().settled()) {
        return unsettled("at the other site, " + answer.node(), "See rale-pg list there.");
      }
      required = answer.wal().end().isAfter(required) ? answer.wal().end() : required;
    }
    for (KnownServer server : cluster.servers()) {
      refusal = obstacleOn(server, local);
      if (refusal != null) {
        return refusal;
      }
    }
    return candidateless()
        .orElse(
            new Change(
                open(site.become(SiteState.Role.WRITING, other.state()).requiring(required)),
                Risk.NONE));
  }

  /** Any server may become the primary later, and one may still have the history of a drill. */
  private @Nullable Refusal obstacleOn(KnownServer server, List<SiteReply> local) {
    SiteReply.Answer own = answerOf(server.name(), local);
    if (own == null) {
      // A server that has just been rewound admits no session until a primary has sent it WAL.
      return new Refusal(
          true,
          server.name() + " does not answer, so it is not known to have all WAL",
          cluster.member(server.name()) != null
              ? "See rale-pg list." + AWAITS_PRIMARY
              : "Start that server. If it is gone, run rale-pg forget --node %s."
                  .formatted(server.name()));
    }
    if (own.mayWrite()) {
      return new Refusal(true, server.name() + " does not follow yet", "See rale-pg list.");
    } else if (!own.report().settled()) {
      return unsettled(server.name(), "See rale-pg list.");
    }
    for (SiteReply.Answer answer : answers()) {
      if (!own.report().system().equals(answer.report().system())
          || !own.wal().includes(answer.wal().end())) {
        return new Refusal(
            true,
            "%s lacks WAL of the other site: it ends at %s, and %s there at %s"
                .formatted(server.name(), own.wal().end(), answer.node(), answer.wal().end()),
            "To lose nothing, take the demotion back with rale-pg site promote --force at the other"
                + " site, and switch again when this site follows.");
      }
    }
    return null;
  }

  /**
   * A timeline that no agent has promoted is left by a promotion by hand, or by a demotion during a
   * restore. Only a primary can bring such a server back, so waiting would leave both sites without
   * one.
   */
  private static Refusal unsettled(String subject, String whereToLook) {
    return new Refusal(
        true,
        subject + " has not replayed all its WAL yet, or has a timeline that no agent has promoted",
        whereToLook
            + " If that server is not replaying, take the demotion back with rale-pg site promote"
            + " --force at the other site, and switch again when this site follows.");
  }

  /**
   * @param bothWrite whether the administrator has accepted that both sites write. Otherwise the
   *     other site is to stop when it learns of the promotion (P-20)
   */
  public Verdict promoteByForce(boolean bothWrite) {
    Site site = cluster.site();
    OtherSite other = other();
    boolean superseded = other.state().supersedes(site.state());
    boolean waitsForWal = site.isChoosing() && !Position.ZERO.equals(site.required());
    if (site.state().writes() && !superseded && !waitsForWal && !cluster.isRestored()) {
      return new Unchanged();
    }
    Refusal refusal = obstacleHere();
    if (refusal != null) {
      return refusal;
    }
    Site promoted = site.become(SiteState.Role.WRITING, other.state());
    promoted = bothWrite ? promoted : promoted.replacing(other.state());
    // A site that has only stayed out still knows which servers have its commits.
    // The primary of a drill must stop, because its settings end only with a restart (P-24).
    promoted =
        site.hasNoLeader() || site.state().isDrill() ? promoted.requiring(Position.ZERO) : promoted;
    // A site between two primaries will write again in a moment, so its role counts.
    boolean writes = answers().stream().anyMatch(SiteReply.Answer::mayWrite);
    Risk otherwise = possiblePrimaries().isEmpty() ? Risk.COMMITS_LOST : Risk.MAY_BOTH_WRITE;
    SiteSplit split = new SiteSplit(bothWrite, SiteSplit.of(cluster).sinceMs());
    Update update = open(promoted).put(Key.SITE_SPLIT, split.encode(promoted.state()));
    return candidateless().orElse(new Change(update, writes ? Risk.BOTH_WRITE : otherwise));
  }

  /** Returns the errors of those servers of the other site that may be its primary. */
  public List<SiteReply.ErrorReply> possiblePrimaries() {
    return heard().errorsOfPossiblePrimaries(other().state());
  }

  /**
   * Ends the wait of a {@link ColdBoot}. The site keeps its number, so that a real promotion of the
   * other site still outranks it.
   */
  public Verdict confirm() {
    Site site = cluster.site();
    Refusal refusal = obstacleHere();
    if (refusal != null) {
      return refusal;
    } else if (!site.state().writes()) {
      return new Refusal(
          false, "this site does not write, so there is nothing to confirm", "See rale-pg list.");
    } else if (cluster.hasPrimary() && !SiteSummary.awaitsConfirmation(cluster)) {
      return new Unchanged();
    } else if (other().state().supersedes(site.state())) {
      return new Refusal(
          false,
          "the other site was promoted after this one",
          Phrases.sentence(SiteHints.ofSuperseded(cluster)));
    }
    return new Change(open(site), Risk.COMMITS_LOST);
  }

  private Optional<Verdict> candidateless() {
    // A server whose WAL was reset then waits for an administrator's choice (P-25).
    boolean hasCandidate =
        cluster.members().stream()
            .anyMatch(each ->
                each.mayLead() && (each.timeline() > 0 || each.hasProblem(ProblemCode.WAL_RESET)));
    return hasCandidate
        ? Optional.empty()
        : Optional.of(
            new Refusal(
                false,
                "no server of this site could be promoted",
                LostData.withoutMissing(cluster).isPresent()
                    ? Phrases.sentence(LostData.hint(cluster, ""))
                    : "Start a server that has the data and may lead. See rale-pg list."));
  }

  public DrillSwitch drills() {
    return new DrillSwitch(this);
  }

  @Nullable Refusal obstacleHere() {
    if (cluster.isRestored()) {
      return new Refusal(
          true,
          "raled was restored or emptied, and the servers have yet to agree on the site's state",
          "See rale-pg list.");
    } else if (!cluster.site().isPaired()) {
      return new Refusal(false, "this cluster has no other site", "See rale-pg site add.");
    } else if (cluster.has(Key.PAUSE)) {
      return new Refusal(false, "the cluster is in maintenance", "Run rale-pg resume first.");
    } else if (Cutover.underWay(cluster) != null) {
      return new Refusal(false, "a restore or an upgrade is under way", "Wait until it has ended.");
    }
    return null;
  }

  /**
   * Returns null only if every server of the other site has answered "following", with one number.
   * A server that was away may still report a demotion that its site has taken back.
   */
  private @Nullable Refusal obstacleInAnswers() {
    SiteState state = other().state();
    for (SiteReply.Answer answer : answers()) {
      if (answer.mayWrite() && state.writes()) {
        return new Refusal(
            true, "the other site has not been demoted", "Run rale-pg site demote there first.");
      } else if (answer.mayWrite() || !answer.report().site().equals(state)) {
        return there(true, answer.node(), "has yet to take part in the last change of its site");
      }
    }
    Map<String, Address> servers = new TreeMap<>();
    answers().forEach(answer -> servers.putAll(answer.report().servers()));
    if (servers.isEmpty()) {
      return new Refusal(
          true, heard().absence(), "Repair the connection, and see rale-pg list there.");
    }
    for (String name : servers.keySet()) {
      if (answerOf(name, replies) == null) {
        Address address = servers.get(name);
        boolean error = heard().errors().stream().anyMatch(each -> each.address().equals(address));
        return new Refusal(
            true,
            "at the other site, "
                + name
                + (error ? " replies with an error" : " does not answer")
                + reasons(),
            "Start or repair that server. If it is gone, run rale-pg forget --node %s there."
                    .formatted(name)
                + (cluster.site().state().mayPromoteBeside(state) ? AWAITS_PRIMARY : ""));
      }
    }
    // Two stores that were set up with one token could both be promoted after a single demotion.
    for (SiteReply.Answer answer : answers()) {
      for (SiteReply.Answer peer : answers()) {
        if (!peer.address().equals(answer.report().servers().get(peer.node()))
            && !answer.address().equals(peer.report().servers().get(answer.node()))
            && !answer.equals(peer)) {
          return new Refusal(
              true,
              "the servers at %s and %s do not belong to the same store"
                  .formatted(answer.address().display(), peer.address().display()),
              "Only one cluster may be the other site. Stop the servers of any other.");
        }
      }
    }
    return null;
  }

  private static Refusal there(boolean temporary, String subject, String predicate) {
    return new Refusal(
        temporary, "at the other site, " + subject + " " + predicate, "See rale-pg list there.");
  }

  /** Whoever promotes a site knows that it may write, even if its servers have just booted. */
  private Update open(Site next) {
    return WarmServers.admit(write(next), cluster);
  }

  Update write(Site next) {
    return new SiteMark(next, other())
        .replacing(cluster)
        .ifUnchanged(cluster, Key.RESTORED, Key.CUTOVER, Key.PAUSE, Key.TIMELINE, Key.ABANDONED);
  }

  /** Returns the other site with the highest number that is known. */
  public OtherSite other() {
    OtherSite other = cluster.otherSite();
    for (SiteReply.Answer answer : answers()) {
      other = other.raisedTo(answer.report().site());
    }
    return other;
  }

  public SiteReplies heard() {
    return new SiteReplies(replies);
  }

  private List<SiteReply.Answer> answers() {
    return heard().answers();
  }

  private static SiteReply.@Nullable Answer answerOf(String node, List<SiteReply> among) {
    for (SiteReply reply : among) {
      if (reply instanceof SiteReply.Answer answer && answer.node().equals(node)) {
        return answer;
      }
    }
    return null;
  }

  private String reasons() {
    List<SiteReply.NoAnswer> missing = heard().missing();
    return missing.isEmpty() ? "" : " (" + SiteReplies.reasons(missing) + ")";
  }
}
