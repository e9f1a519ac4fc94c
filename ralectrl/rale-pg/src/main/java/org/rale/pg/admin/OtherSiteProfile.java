package org.rale.pg.admin;

import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteUnion;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.site.SiteLink;
import org.rale.pg.site.SiteProfile;

/** Reads the other site's {@link SiteProfile} for a command. */
public record OtherSiteProfile(ClusterAdmin admin, String password) {
  /** A change needs a round of the agents at each site, and a trial may delay either. */
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final long POLL_MS = 250;

  /**
   * Returns that of the primary if this site follows, and otherwise that of a following server.
   *
   * @throws Failure if no such server answers, or it can't share its configuration
   */
  public SiteProfile require(ClusterState state) throws Failure, InterruptedException {
    SiteReply.Answer answer =
        find(state)
            .orElseThrow(() ->
                Failure.failed(
                    state.site().state().writes()
                        ? "no server of the other site answers that it follows this one"
                        : "no primary of the other site answers that has this database",
                    "See rale-pg list, and repeat the command."));
    try (SiteLink link = linkTo(answer, state)) {
      return read(link)
          .filter(each -> each.union() != SiteProfile.Union.IMPOSSIBLE && each.common() != null)
          .orElseThrow(() ->
              Failure.failed(
                  answer.node() + " at the other site offers no shared configuration",
                  "All servers there need shared_configuration = on."
                      + " If they have it, see rale-pg check there, and try again."));
    }
  }

  /**
   * Waits until the other site of a united pair has stored the last change. After a switch, its
   * earlier version would otherwise replace that change here too.
   */
  public void awaitReceipt(ClusterState state) throws Failure, InterruptedException {
    boolean gives = SiteUnion.exists(state) && state.site().state().writes() && state.hasPrimary();
    Optional<SiteReply.Answer> answer = gives ? find(state) : Optional.empty();
    if (answer.isEmpty()) {
      // The switch has its own checks of a site that does not answer.
      return;
    }
    Deadline deadline = Deadline.in(PATIENCE);
    try (SiteLink link = linkTo(answer.get(), state)) {
      while (lags(read(link), admin.configuration().current().version().common())) {
        if (deadline.isOver()) {
          throw Failure.failed(
              "nothing was changed: the other site has yet to receive the last change of the"
                  + " shared configuration",
              "See rale-pg check at both sites, and repeat the command. If this site's store was"
                  + " restored, run rale-pg config import here first.");
        }
        admin.progress("waiting for the other site to receive the shared configuration");
        Thread.sleep(POLL_MS);
      }
    }
  }

  private static boolean lags(Optional<SiteProfile> profile, SharedConfiguration common) {
    return profile
        .filter(each -> each.union() == SiteProfile.Union.UNITED && !common.equals(each.common()))
        .isPresent();
  }

  private Optional<SiteReply.Answer> find(ClusterState state) throws InterruptedException {
    boolean writes = state.site().state().writes();
    try (SiteSurvey survey = new SiteSurvey(password, answering(state))) {
      for (int rounds = 1; ; rounds++) {
        SiteSurvey.Round round =
            survey.begin(state.otherSite().servers().values(), /* discovers= */ true);
        Optional<SiteReply.Answer> found =
            SiteSurvey.answers(round.await()).stream()
                .filter(each -> each.report().system().equals(state.system()))
                .filter(each -> SiteProfile.counts(each, writes))
                .max(Comparator.comparingLong(each -> each.wal().end().timeline()));
        if (found.isPresent() || !round.wasSlow() || rounds == SiteSurvey.MAX_SLOW_ROUNDS) {
          return found;
        }
      }
    }
  }

  private SiteLink linkTo(SiteReply.Answer answer, ClusterState state) {
    return new SiteLink(answer.address(), password, answering(state));
  }

  private static Pairing answering(ClusterState state) {
    return state.site().pairing().opposite();
  }

  private static Optional<SiteProfile> read(SiteLink link) throws InterruptedException {
    // A slow login may outlast the first question.
    SiteReply reply = link.ask();
    if (!(reply instanceof SiteReply.Answer)) {
      reply = link.ask();
    }
    return reply instanceof SiteReply.Answer answer
        ? link.read(SiteProfile.FILE, "").flatMap(text -> SiteProfile.of(answer, text))
        : Optional.empty();
  }
}
