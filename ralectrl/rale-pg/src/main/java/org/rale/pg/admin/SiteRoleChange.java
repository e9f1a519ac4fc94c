package org.rale.pg.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.DrillSwitch;
import org.rale.pg.rules.sites.SecondOpinion;
import org.rale.pg.rules.sites.SiteSwitch;

/**
 * Carries out what {@link SiteSwitch} decides. It reads the store, then asks the servers, and then
 * writes once (P-18).
 */
public final class SiteRoleChange implements AutoCloseable {

  /** How long an obstacle that usually passes may last without any progress of the WAL. */
  private static final Duration OBSTACLE = Duration.ofSeconds(10);

  private static final Duration QUIET = Duration.ofSeconds(2);
  private static final long RETRY_MS = 50;
  private static final long ERROR_RETRY_MS = 500;

  /** The time beyond this site's own answers for a server that no agent reaches either. */
  private static final Duration FOR_LOST_SERVER = Duration.ofMillis(300);

  /** Within this time, each agent has asked the other site again, and has reported the result. */
  private static final Duration FOR_AGENTS = Duration.ofMillis(3 * SiteReply.TIMEOUT_MS);

  /** The limit for waits in which no agent judges the progress. */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** The commands. */
  public enum Kind {
    DEMOTE,
    DEMOTE_BY_FORCE,
    PROMOTE,
    PROMOTE_BY_FORCE,
    CONFIRM,
    BEGIN_DRILL,
    END_DRILL;

    /** Returns whether the site is to have a primary afterwards. */
    public boolean promotes() {
      return this != DEMOTE && this != DEMOTE_BY_FORCE && this != END_DRILL;
    }

    boolean hasLedTo(SiteState site) {
      return this == BEGIN_DRILL ? site.isDrill() : promotes() ? site.writes() : site.follows();
    }

    String noun() {
      return this == CONFIRM ? "confirmation" : promotes() ? "promotion" : "demotion";
    }
  }

  /**
   * A change that the rules allow.
   *
   * @param local the replies of this site's servers; empty for a demotion
   * @param exposure known only if this site is to write beside the other
   */
  public record Proposal(
      SiteSwitch basis, List<SiteReply> local, SiteSwitch.Risk risk, Exposure exposure) {
    public Proposal(SiteSwitch basis, List<SiteReply> local, SiteSwitch.Risk risk) {
      this(basis, local, risk, Exposure.UNKNOWN);
    }
  }

  /** The administrator's part. */
  public interface Consent {
    /**
     * Fails unless the change is agreed to.
     *
     * @return whether a person or the primary was asked, so that the answers are too old now
     */
    boolean obtain(Proposal proposal) throws Failure, InterruptedException;

    /** Returns whether the administrator has accepted that both sites write. */
    boolean acceptsBothWrite();

    /** Returns the verdict on the start of a drill, on the administrator's terms. */
    default SiteSwitch.Verdict beginDrill(DrillSwitch drills) {
      return drills.begin(DrillSwitch.DEFAULT_PORT_SHIFT, /* force= */ false);
    }
  }

  /**
   * @param changed false if the site had the role already
   */
  public record Result(ClusterState state, boolean changed) {}

  private record Reading(SiteSwitch basis, List<SiteReply> local, SiteSwitch.Verdict verdict) {}

  private final ClusterAdmin admin;
  private final Kind kind;
  private final Pairing pairing;
  private final SiteSurvey here;
  private final SiteSurvey there;
  private int rounds;

  /**
   * @param password the one for the salt of this pairing
   */
  public SiteRoleChange(ClusterAdmin admin, Kind kind, Pairing pairing, String password) {
    this.admin = admin;
    this.kind = kind;
    this.pairing = pairing;
    here = new SiteSurvey(password, pairing);
    there = new SiteSurvey(password, pairing.opposite());
  }

  /** Changes the site's role unless it has the wanted one, and waits for the effect. */
  public Result run(Consent consent) throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(OBSTACLE);
    Deadline quiet = Deadline.in(QUIET);
    Deadline slowLogins = Deadline.in(PATIENCE);
    Deadline errorsPass = Deadline.in(OBSTACLE);
    long leastBacklog = Long.MAX_VALUE;
    while (true) {
      Reading reading = read(consent);
      ClusterState cluster = reading.basis().cluster();
      switch (reading.verdict()) {
        case SiteSwitch.Change change -> {
          if (mayBeRestarting(reading, change)
              && !consent.acceptsBothWrite()
              && !errorsPass.isOver()) {
            if (quiet.isOver()) {
              admin.progress("waiting: a server of the other site replies with an error");
              quiet = Deadline.in(OBSTACLE);
            }
            Thread.sleep(ERROR_RETRY_MS);
          } else if (consent.obtain(propose(reading, change.risk(), consent))) {
            deadline = Deadline.in(OBSTACLE);
            quiet = Deadline.in(QUIET);
          } else if (admin.tryWrite(change.update())) {
            return new Result(awaitEffect(admin.state()), true);
          } else if (deadline.isOver()) {
            throw Failure.failed(
                "the cluster keeps changing, so nothing was done",
                "See rale-pg list and try again.");
          }
        }
        case SiteSwitch.Refusal refusal -> {
          long backlog = backlog(reading);
          if (backlog < leastBacklog) {
            leastBacklog = backlog;
            deadline = Deadline.in(OBSTACLE);
          }
          // On a busy machine, the first login of a process can take several rounds.
          boolean temporary =
              refusal.temporary() || (kind == Kind.DEMOTE && isUnanswered(reading.basis()));
          boolean slow = !slowLogins.isOver() && isOnlyThisCommandUnanswered(reading.basis());
          if (!temporary || (deadline.isOver() && !slow)) {
            throw refused(refusal);
          } else if (quiet.isOver()) {
            admin.progress("waiting: " + refusal.message());
            quiet = Deadline.in(QUIET);
          }
          Thread.sleep(RETRY_MS);
        }
        case SiteSwitch.Unchanged _ -> {
          return new Result(awaitEffect(cluster), false);
        }
      }
    }
  }

  private Proposal propose(Reading reading, SiteSwitch.Risk risk, Consent consent)
      throws InterruptedException {
    boolean beside =
        kind == Kind.BEGIN_DRILL || risk.needsBothWrite() || consent.acceptsBothWrite();
    Exposure exposure = beside ? exposure(reading) : Exposure.UNKNOWN;
    return new Proposal(reading.basis(), reading.local(), risk, exposure);
  }

  private Exposure exposure(Reading reading) throws InterruptedException {
    List<Address> own = SiteSurvey.running(reading.basis().cluster());
    Exposure exposure = Exposure.read(here, reading.local());
    for (int round = 1; round < SiteSurvey.MAX_SLOW_ROUNDS && !exposure.isComplete(); round++) {
      exposure = Exposure.read(here, here.begin(own, false).await());
    }
    return exposure;
  }

  /** A server that is being stopped, or starts as a standby, replies with errors for a moment. */
  private static boolean mayBeRestarting(Reading reading, SiteSwitch.Change change) {
    return change.risk() == SiteSwitch.Risk.MAY_BOTH_WRITE
        && reading.basis().possiblePrimaries().stream().anyMatch(each -> !each.rejected());
  }

  public static Failure refused(SiteSwitch.Refusal refusal) {
    return Failure.failed("nothing was changed: " + refusal.message(), refusal.hint());
  }

  private static boolean isUnanswered(SiteSwitch basis) {
    return !basis.replies().isEmpty() && SiteSurvey.answers(basis.replies()).isEmpty();
  }

  /** After a demotion no site writes, so an overloaded machine is no reason to give up early. */
  private boolean isOnlyThisCommandUnanswered(SiteSwitch basis) {
    ClusterState cluster = basis.cluster();
    Set<Address> lost = SecondOpinion.lostServers(cluster);
    return kind == Kind.PROMOTE
        && cluster.site().state().mayPromoteBeside(basis.other().state())
        && basis.heard().missing().stream()
            .filter(each -> !(each instanceof SiteReply.ErrorReply error && error.rejected()))
            .anyMatch(each -> !lost.contains(each.address()));
  }

  private Reading read(Consent consent) throws Failure, InterruptedException {
    ClusterState cluster = admin.state();
    if (!cluster.site().pairing().equals(pairing)) {
      throw Failure.failed(
          "the pairing or its password has just changed, so nothing was done", "Try again.");
    }
    rounds++;
    SiteSurvey.Round remote = there.begin(cluster.otherSite().servers().values(), true);
    List<Address> own = SiteSurvey.running(cluster);
    if (kind == Kind.DEMOTE) {
      SiteSwitch basis = new SiteSwitch(cluster, remote.await());
      return new Reading(basis, List.of(), basis.demote(false));
    } else if (kind == Kind.PROMOTE) {
      // These logins need not wait, but only answers that follow the other site's count.
      SiteSurvey.Round logins = here.begin(rounds == 1 ? own : List.of(), false);
      SiteSwitch basis = new SiteSwitch(cluster, remote.await());
      var _ = logins.await();
      List<SiteReply> local = here.begin(own, false).await();
      return new Reading(basis, local, basis.promote(local));
    }
    Deadline agentsNotice = Deadline.in(FOR_AGENTS);
    SiteSurvey.Round yardstick = here.begin(own, false);
    List<SiteReply> local = yardstick.await();
    Set<Address> lost = SecondOpinion.lostServers(cluster);
    SiteSwitch basis = new SiteSwitch(cluster, remote.await(lost, FOR_LOST_SERVER));
    return switch (kind) {
      case DEMOTE_BY_FORCE -> new Reading(basis, List.of(), basis.demote(true));
      case CONFIRM -> new Reading(basis, local, basis.confirm());
      case BEGIN_DRILL -> new Reading(basis, local, consent.beginDrill(basis.drills()));
      case END_DRILL -> new Reading(basis, List.of(), basis.drills().end());
      case PROMOTE_BY_FORCE -> {
        // This machine's own delay must not pass for the silence of a site that writes.
        boolean doubtful =
            basis.heard().missing().stream().anyMatch(each -> !lost.contains(each.address()));
        if (yardstick.wasSlow() && doubtful && rounds < SiteSurvey.MAX_SLOW_ROUNDS) {
          yield read(consent);
        }
        SiteSwitch.Verdict verdict = basis.promoteByForce(consent.acceptsBothWrite());
        yield new Reading(basis, local, withAgentsView(verdict, basis, admin::next, agentsNotice));
      }
      case DEMOTE, PROMOTE -> throw new IllegalStateException("a planned switch is decided above");
    };
  }

  /** Waits for the next state of the cluster. */
  interface Changes {
    ClusterState next() throws Failure, InterruptedException;
  }

  /**
   * Waits for as long as the agents' {@link SecondOpinion} differs from the verdict.
   *
   * @param noticed the time by which the agents have reported a primary that is really lost
   */
  static SiteSwitch.Verdict withAgentsView(
      SiteSwitch.Verdict verdict, SiteSwitch basis, Changes changes, Deadline noticed)
      throws Failure, InterruptedException {
    for (ClusterState state = basis.cluster(); ; state = changes.next()) {
      Optional<SiteSwitch.Change> graver = SecondOpinion.on(verdict, basis, state);
      if (graver.isEmpty()) {
        return verdict;
      } else if (noticed.isOver()) {
        return graver.get();
      }
    }
  }

  /**
   * Returns the bytes of WAL that the standbys have yet to replay. A rising position alone is no
   * progress, since a primary may write faster than they follow.
   */
  private static long backlog(Reading reading) {
    List<SiteReply.Answer> answers = new ArrayList<>(SiteSurvey.answers(reading.local()));
    answers.addAll(SiteSurvey.answers(reading.basis().replies()));
    long end =
        answers.stream()
            .mapToLong(SiteReply.Answer::lsn)
            .reduce(reading.basis().cluster().position().lsn(), Math::max);
    return answers.stream()
        .filter(each -> !each.writable())
        .mapToLong(each -> end - each.replayed())
        .reduce(Long::sum)
        .orElse(Long.MAX_VALUE);
  }

  /**
   * A shutdown or a promotion may take any time, since its agent gives up if it stalls. Only the
   * time in which no server holds the lock or replays WAL is limited.
   */
  private ClusterState awaitEffect(ClusterState first) throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(PATIENCE);
    Deadline quiet = Deadline.in(QUIET);
    long replayed = 0;
    for (ClusterState state = first; ; state = admin.next()) {
      SiteState site = state.site().state();
      if (!kind.hasLedTo(site)) {
        throw Failure.failed("another command has changed the site's role", "See rale-pg list.");
      }
      String awaited = kind.promotes() ? awaitedByPromotion(state) : awaitedByDemotion(state);
      if (awaited == null) {
        return state;
      }
      AgentReport leader = state.leader();
      long sum = state.members().stream().mapToLong(AgentReport::replayed).sum();
      if ((leader != null && leader.agent().problem() == null)
          || (kind.promotes() && sum > replayed)) {
        replayed = Math.max(replayed, sum);
        deadline = Deadline.in(PATIENCE);
      }
      String waiting = "waiting for " + awaited + problems(state);
      if (deadline.isOver()) {
        throw Failure.failed(
            "the %s is recorded, but it is still %s".formatted(kind.noun(), waiting),
            "The agents go on by themselves. See rale-pg list, or repeat the command to wait"
                + " again.");
      } else if (quiet.isOver()) {
        admin.progress(waiting);
      }
    }
  }

  /** Returns null once the primary has stopped, and each running agent has the new mark. */
  static @Nullable String awaitedByDemotion(ClusterState state) {
    if (state.has(Key.PRIMARY)) {
      return state.holder() + " to stop";
    }
    return state.members().stream()
        .filter(member -> !isMarked(member, state.site()))
        .map(member -> member.name() + " to record the demotion")
        .findFirst()
        .orElse(null);
  }

  /** Returns null once a primary accepts writes, and is not the one that a demotion is stopping. */
  static @Nullable String awaitedByPromotion(ClusterState state) {
    AgentReport leader = state.leader();
    if (leader == null || state.site().isChoosing() || SiteSummary.awaitsConfirmation(state)) {
      return "the servers to choose a primary";
    }
    return leader.acceptsWrites() && isMarked(leader, state.site())
        ? null
        : leader.name() + " to accept writes";
  }

  private static boolean isMarked(AgentReport member, Site site) {
    AgentSiteView status = member.agent().site();
    return status != null && status.marked() == site.state().number();
  }

  private static String problems(ClusterState state) {
    List<String> problems =
        state.members().stream()
            .filter(member -> member.agent().problem() != null)
            .map(member -> member.name() + ": " + member.agent().problemText())
            .toList();
    return problems.isEmpty() ? "" : " (" + String.join("; ", problems) + ")";
  }

  @Override
  public void close() {
    here.close();
    there.close();
  }
}
