package org.rale.raft;

import java.util.HashSet;
import java.util.Set;

/**
 * Runs elections: asks for pre-votes and votes, and answers such requests.
 *
 * <ol>
 *   <li>A node that hears no leader for its timeout asks the others whether they would vote for it
 *       (pre-vote, dissertation 9.6). No term changes yet.
 *   <li>With a majority of pre-votes it starts a new term, votes for itself and asks for votes.
 *   <li>With a majority of votes, its own durable one included, it leads.
 * </ol>
 *
 * <p>A node that hears a leader grants neither (dissertation 4.2.3). So a node that was cut off or
 * removed does not disturb the cluster when it comes back.
 */
final class Election {
  /**
   * The limit for {@link #loggedFailures}. A node that is alone campaigns several times a second,
   * maybe for days, and must not fill its log.
   */
  private static final int MAX_LOGGED_FAILURES = 8;

  private final Core core;

  /** The answers in the current campaign. This node's own vote is among them once it is durable. */
  private Ballot ballot;

  /**
   * The reasons for lost pre-votes that were logged since a leader was heard; each is logged once.
   */
  private final Set<String> loggedFailures = new HashSet<>();

  /** Whether the current campaign is the first since this node was last a follower. */
  private boolean firstCampaign;

  /**
   * The leader that handed over to this node, which started the current campaign. {@link
   * Core#NOBODY} if an election timeout started it.
   */
  private int transferredFrom = Core.NOBODY;

  /** The incarnation of the candidate that got this process's last vote. */
  private long votedForIncarnation;

  private boolean removed;
  private long askedAt;

  /** The tick at which this node last became a candidate. */
  private long candidateSince;

  Election(Core core) {
    this.core = core;
    this.ballot = new Ballot(core.self());
  }

  /** Whether enough voters have said that this node is no member. */
  boolean saidToBeRemoved() {
    return removed;
  }

  /**
   * Returns the leader that handed over to this node, or {@link Core#NOBODY} if an election timeout
   * started the campaign.
   */
  int transferredFrom() {
    return transferredFrom;
  }

  /** Notes that a leader sent something to this node, which is therefore still a member. */
  void heardLeader() {
    removed = false;
  }

  /** Starts a pre-vote, because no leader was heard for the election timeout. */
  void timedOut() {
    if (!core.mayLead()) {
      core.follow(core.term(), Core.NOBODY);
      askWhetherMember();
      return;
    }
    if (core.isDiskSlow()) {
      postponeCampaign();
      return;
    }
    firstCampaign = core.role() == Role.FOLLOWER;
    if (!removed) {
      logReason();
    }
    core.becomePreCandidate();
    begin(Core.NOBODY);
    ballot.answered(core.self(), Denial.NONE);
    if (hasMajority()) {
      campaign(Core.NOBODY);
    } else {
      askPreVotes();
    }
  }

  /**
   * Waits for another timeout, because the disk is still busy (S-11). If it is full or hangs, no
   * peer would learn of a new term, and this node would ignore a leader that is alive after all.
   */
  private void postponeCampaign() {
    if (core.leaderId() != Core.NOBODY) {
      core.out.note(
          Event.Level.INFO,
          "node "
              + core.leaderId()
              + ", leader of term "
              + core.term()
              + ", is silent; this node will not campaign until its disk has finished writing");
    }
    core.follow(core.term(), Core.NOBODY);
    // The refusals tell whether this node is cut off or removed. It claims an empty log, so that no
    // rival gives way to it.
    begin(Core.NOBODY);
    askPreVotes(0, 0);
  }

  /**
   * Logs why this node asks for pre-votes: which leader was silent for how long, or why the last
   * pre-vote was lost.
   */
  private void logReason() {
    String silence = (long) core.timer.elapsed() * core.settings.tickMs() + " ms";
    String question =
        "starting a pre-vote for node " + core.self() + " in term " + (core.term() + 1);
    if (!firstCampaign) {
      String lost = "not elected: " + ballot.describeRefusals(core.membership());
      if (loggedFailures.size() < MAX_LOGGED_FAILURES && loggedFailures.add(lost)) {
        core.out.note(Event.Level.INFO, lost + "; " + question);
      }
      return;
    }
    loggedFailures.clear();
    int leader = core.leaderId();
    if (leader == Core.NOBODY) {
      core.out.note(Event.Level.INFO, "no contact with a leader for " + silence + "; " + question);
      return;
    }
    int longest = core.timer.longestSilence(leader, core.term(), core.now);
    String before =
        longest == LeaderSilenceHistory.UNKNOWN
            ? ""
            : " ("
                + (long) longest * core.settings.tickMs()
                + " ms was the longest silence before)";
    core.out.note(
        Event.Level.INFO,
        "node "
            + leader
            + ", leader of term "
            + core.term()
            + ", has been silent for "
            + silence
            + before
            + "; "
            + question);
  }

  /**
   * Asks the voters whether this learner is still a member. A learner that was removed while it was
   * offline would otherwise wait for a leader forever. It sends pre-vote requests, but only the
   * answer {@link Denial#NOT_MEMBER} counts.
   */
  private void askWhetherMember() {
    begin(Core.NOBODY);
    if (core.membership().contains(core.self())) {
      askPreVotes();
    }
  }

  /**
   * Takes over from the leader that asked for it (dissertation 3.10). There is no pre-vote, because
   * the leader itself wants the election.
   */
  void timeoutNow(int from) {
    if (mayCampaign()) {
      loggedFailures.clear();
      core.out.note(Event.Level.INFO, "node " + from + " is handing leadership over to this node");
      campaign(from);
    }
  }

  /** Repeats requests to voters that have not answered, because datagrams may get lost. */
  void tick() {
    // Twice per heartbeat interval: these messages are few, and each lost one prolongs the time
    // without a leader.
    if (core.now - askedAt < Math.max(1, core.settings.heartbeatTicks() / 2)) {
      return;
    }
    if (core.role() == Role.PRE_CANDIDATE) {
      askPreVotes();
    } else if (core.role() == Role.CANDIDATE) {
      askVotes();
    }
  }

  private void campaign(int fromLeader) {
    core.becomeCandidate();
    candidateSince = core.now;
    String would =
        fromLeader == Core.NOBODY
            ? ": " + ballot.describeGrants(core.membership()) + " would elect node " + core.self()
            : "";
    begin(fromLeader);
    core.out.note(Event.Level.INFO, "asking for votes in term " + core.term() + would);
    askVotes();
  }

  private void begin(int fromLeader) {
    ballot = new Ballot(core.self());
    transferredFrom = fromLeader;
  }

  private void askPreVotes() {
    askPreVotes(core.log.lastIndex(), core.log.lastTerm());
  }

  private void askPreVotes(long lastIndex, long lastTerm) {
    askedAt = core.now;
    for (int voter : core.membership().voters()) {
      if (voter != core.self() && !ballot.hasAnswered(voter)) {
        core.out.send(
            voter, new Message.PreVoteRequest(core.term(), core.term() + 1, lastIndex, lastTerm));
      }
    }
  }

  private void askVotes() {
    askedAt = core.now;
    for (int voter : core.membership().voters()) {
      if (voter != core.self() && !ballot.hasAnswered(voter)) {
        core.out.sendDurably(
            voter,
            new Message.VoteRequest(
                core.term(),
                core.log.lastIndex(),
                core.log.lastTerm(),
                transferredFrom != Core.NOBODY,
                core.incarnation()));
      }
    }
  }

  /**
   * Counts this node's own vote once it is durable, and not before (S-01, S-02).
   *
   * @return whether this vote completes a majority
   */
  boolean ownVoteDurable() {
    if (core.role() != Role.CANDIDATE || waitsForDisk()) {
      return false;
    }
    if (ballot.answered(core.self(), Denial.NONE)) {
      // The vote requests are sent only now, so the wait for their answers starts now.
      core.timer.reset();
    }
    return hasMajority();
  }

  /**
   * Whether this node's vote, for itself or for another, is not durable yet. It waits for that
   * without a time limit: starting another term would only give a slow disk more to write.
   */
  boolean waitsForDisk() {
    return core.awaitsElection() && !core.out.durable().equals(core.hardState());
  }

  /**
   * A voter is writing its vote for this node. That is worth waiting for, unless another voter has
   * refused: the votes may be split then, and the disk may hang.
   */
  void onSyncing(int from) {
    if (core.role() == Role.CANDIDATE
        && core.membership().isVoter(from)
        && !ballot.hasRefusals()
        && core.now - candidateSince < core.settings.hangingDiskTicks()) {
      core.timer.reset();
    }
  }

  void onPreVoteRequest(int from, Message.PreVoteRequest request) {
    Denial denial = compareLogs(request.lastIndex(), request.lastTerm());
    if (request.campaignTerm() <= core.term()) {
      denial = Denial.OLD_TERM;
    } else if (hearsLeaderOtherThan(from)) {
      denial = Denial.LEADER_HEARD;
    } else if (denial == Denial.NONE
        && core.role() == Role.PRE_CANDIDATE
        && core.membership().isVoter(from)) {
      denial = answerRival(from, request);
    }
    core.out.sendDurably(
        from,
        new Message.PreVoteResponse(
            core.term(), request.campaignTerm(), orNotMember(denial, from)));
  }

  /**
   * Answers a pre-vote request while this node asks for pre-votes itself.
   *
   * <p>If both nodes granted the other's request they would split the votes and wait for another
   * timeout. So one gives way at once: the one with the shorter log or, if the logs are equal, the
   * one with the higher id. Both nodes decide alike. Only a voter is treated so: a removed node
   * keeps asking, and must not stop anybody's campaign (S-10).
   *
   * <p>The other node is refused only while it has not answered this node's own request, and only
   * in this node's first campaign. In a partly broken network, the node that gives way may be the
   * only one that reaches a majority.
   */
  private Denial answerRival(int from, Message.PreVoteRequest request) {
    boolean longer =
        request.lastTerm() != core.log.lastTerm() || request.lastIndex() != core.log.lastIndex();
    if (longer || from < core.self()) {
      core.follow(core.term(), Core.NOBODY);
      return Denial.NONE;
    }
    return firstCampaign && !ballot.hasAnswered(from) ? Denial.VOTED_OTHER : Denial.NONE;
  }

  void onPreVoteResponse(int from, Message.PreVoteResponse response) {
    boolean asks =
        core.role() == Role.PRE_CANDIDATE
            || (core.role() == Role.FOLLOWER && core.leaderId() == Core.NOBODY && !mayCampaign());
    if (!asks || response.campaignTerm() != core.term() + 1 || !core.membership().isVoter(from)) {
      return;
    }
    answered(from, response.denial());
    if (core.role() == Role.PRE_CANDIDATE && hasMajority()) {
      campaign(Core.NOBODY);
    }
  }

  /**
   * Answers a vote request of the current term. {@link Raft} has already adopted a higher term or
   * refused the request.
   */
  void onVoteRequest(int from, Message.VoteRequest request) {
    Denial denial = compareLogs(request.lastIndex(), request.lastTerm());
    if (core.votedFor() != 0 && core.votedFor() != from) {
      denial = Denial.VOTED_OTHER;
    } else if (core.leaderId() != Core.NOBODY) {
      denial = Denial.LEADER_HEARD;
    }
    if (denial == Denial.NONE) {
      boolean newVote = core.votedFor() != from;
      core.vote(from);
      votedForIncarnation = request.incarnation();
      // Also ends this node's own pre-vote, because it has just voted for another node.
      core.follow(core.term(), Core.NOBODY);
      if (newVote) {
        String why = request.transfer() ? ": the leader is handing over to it" : "";
        core.out.note(
            Event.Level.INFO, "voting for node " + from + " in term " + core.term() + why);
      } else if (core.isDiskSlow()) {
        core.out.send(from, new Message.Syncing(core.term()));
      }
    }
    answer(from, request, orNotMember(denial, from));
  }

  /**
   * Answers a vote request of an older term. If its sender has this node's vote in the current
   * term, the answer grants that one, since the sender may be a candidate in this term by now.
   */
  void onLateVoteRequest(int from, Message.VoteRequest request) {
    boolean hasMyVote = core.votedFor() == from && request.incarnation() == votedForIncarnation;
    answer(from, request, hasMyVote ? Denial.NONE : Denial.OLD_TERM);
  }

  void answer(int from, Message.VoteRequest request, Denial denial) {
    core.out.sendDurably(
        from, new Message.VoteResponse(core.term(), denial, request.incarnation()));
  }

  /**
   * Counts a vote.
   *
   * @return whether this node has a majority now
   */
  boolean onVoteResponse(int from, Message.VoteResponse response) {
    // OLD_TERM answers a request of an older term, so it says nothing about this term's request.
    if (core.role() != Role.CANDIDATE
        || response.term() != core.term()
        || response.denial() == Denial.OLD_TERM
        || response.incarnation() != core.incarnation()
        || !core.membership().isVoter(from)) {
      return false;
    }
    answered(from, response.denial());
    if (ballot.isLost(core.membership()) && !waitsForDisk()) {
      core.lostElection();
    }
    return hasMajority();
  }

  /**
   * Whether this node leads, or heard a leader so recently that it votes for nobody else (S-10). A
   * leader that asks for a later term has stepped down, however fresh its last messages seem after
   * a pause of this process.
   */
  boolean hearsLeaderOtherThan(int candidate) {
    return core.role() == Role.LEADER
        || (core.leaderId() != Core.NOBODY && core.leaderId() != candidate && core.timer.fresh());
  }

  /** Whether the candidate's log is at least as up to date as this one (section 5.4.1). */
  private Denial compareLogs(long lastIndex, long lastTerm) {
    if (lastIndex < core.lostIndex) {
      return Denial.LOG_BEHIND;
    }
    return core.log.isUpToDate(lastIndex, lastTerm) ? Denial.NONE : Denial.LOG_BEHIND;
  }

  /** Returns NOT_MEMBER in place of any other refusal if the asking node is no member. */
  private Denial orNotMember(Denial denial, int from) {
    boolean stranger =
        !core.memberships.at(core.commit()).contains(from) && !core.membership().contains(from);
    return denial != Denial.NONE && stranger ? Denial.NOT_MEMBER : denial;
  }

  private void answered(int from, Denial denial) {
    if (!ballot.answered(from, denial) || denial == Denial.NONE) {
      return;
    }
    core.out.note(Event.Level.DEBUG, "node " + from + " refused its vote: " + denial);
    if (!removed && ballot.count(Denial.NOT_MEMBER) >= denialsThatProveRemoval()) {
      removed = true;
      core.out.note(
          Event.Level.WARNING,
          "the cluster says that node "
              + core.self()
              + " is not a member: it was removed. ADD it to bring it back");
    }
  }

  /**
   * Returns how many voters must say that this node is no member: a majority, or all others if
   * these are fewer.
   */
  private int denialsThatProveRemoval() {
    Membership members = core.membership();
    int others = members.voters().size() - (members.isVoter(core.self()) ? 1 : 0);
    return Math.min(members.quorum(), others);
  }

  private boolean mayCampaign() {
    return core.mayLead() && !core.isDiskSlow();
  }

  private boolean hasMajority() {
    return ballot.isWon(core.membership());
  }

  /** Returns a text for the log that names the voters that elected this node. */
  String electors() {
    return ballot.describeGrants(core.membership());
  }
}
