package org.rale.pg.admin;

import java.io.IOException;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.client.output.Failure;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.pg.backup.StandbyBackup;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.rejoin.CloneCheck;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.session.BadPages;
import org.slf4j.helpers.NOPLogger;

/** Asks the local agent to clone its server. The agent repeats each check before it acts. */
public final class Reinit {
  private final Settings local;
  private final ClusterState state;
  private final Consumer<String> warn;

  /** What an administrator must agree to before a clone in place. */
  public record Plan(Consent.ToReinit consent, ReinitRequest.Terms terms) {}

  /** The process becomes the owner of the state directory. */
  public Reinit(Settings local, ClusterState state, Consumer<String> warn) throws Failure {
    this.local = local;
    this.state = state;
    this.warn = warn;
    if (state.holder().equals(local.node())) {
      throw Failure.failed(local.node() + " is the primary", "Run rale-pg switchover first.");
    }

    try {
      Optional<Owner> owner = Owner.along(local.stateDirectory());
      if (owner.isEmpty()) {
        owner = Owner.along(local.dataDirectory());
      }
      if (owner.isPresent()) {
        Root.become(owner.get());
      }
    } catch (IOException e) {
      throw Failure.failed(String.valueOf(e.getMessage()), null);
    }
  }

  /**
   * Fails if a clone beside the data is known to fail.
   *
   * @param force whether to do without a trial copy of a primary that has counted bad pages
   */
  public void checkBeside(boolean force) throws Failure {
    try {
      if (source(state) != null) {
        CloneCheck check = check(Job.Clone.Method.BESIDE);
        requireRoom(check);
        requireCopyable(check, force);
      }
    } catch (IOException | OperationException e) {
      warn.accept("could not tell whether a clone fits: " + e.getMessage());
    }
  }

  /** Asks for a clone beside the data, after {@link #checkBeside}. */
  public void request(boolean force) throws Failure {
    checkBeside(force);
    try {
      new ReinitRequest(local).submit();
    } catch (IOException e) {
      throw unrecorded(e);
    }
  }

  /** The count of bad pages outlasts a repair, so only a trial is a reason to refuse. */
  private void requireCopyable(CloneCheck check, boolean force) throws Failure, IOException {
    Optional<BadPages> found = check.badPages();
    if (found.isEmpty()) {
      return;
    }
    warn.accept(found.get().beforeClone(sourceName(state)));
    if (!check.hasOldData()) {
      return;
    }
    if (!force && local.cloneCommand().isEmpty() && check.trialMeetsBadPage()) {
      throw Failure.failed(
          "a trial copy of %s has met a page with a wrong checksum, so a clone can't succeed"
              .formatted(sourceName(state)),
          "%s was not stopped or changed. Repair the pages on %s, which its PostgreSQL log names, or switch over to a sound server."
              .formatted(local.node(), sourceName(state)));
    }
    warn.accept(
        "%s stays stopped while the clone fails: %s"
            .formatted(local.node(), new ReinitRequest(local).withdrawal()));
  }

  /**
   * Checks a clone in place, and chooses its source.
   *
   * @param force see {@link ReinitRequest.Terms#force}
   */
  public Plan planInPlace(boolean force) throws Failure {
    if (state.member(local.node()) == null) {
      throw Failure.failed("the agent of " + local.node() + " is not running", "Start it first.");
    }
    try {
      CloneCheck check = check(Job.Clone.Method.IN_PLACE);
      requireRoom(check);
      if (!force) {
        check.requireSoundSource();
      }
      check.badPages().ifPresent(found -> warn.accept(found.beforeClone(sourceName(state))));
      String source =
          check
              .findBackup(label -> true, warn)
              .map(StandbyBackup::label)
              .orElse(ReinitRequest.Terms.PRIMARY);
      return new Plan(
          new Consent.ToReinit(
              state.get(Key.LAST).revision(),
              state.hasFormerDatabase(local.node()) || check.mayLoseCommits()),
          new ReinitRequest.Terms(source, force));
    } catch (IOException e) {
      throw OperationException.of(e).toFailure();
    } catch (OperationException e) {
      throw e.toFailure();
    }
  }

  /** Asks for a clone in place, unless the cluster has changed while the plan was read. */
  public void request(Plan plan, ClusterState now) throws Failure {
    if (plan.consent().allows(now) == Job.Clone.Method.BESIDE
        || !Objects.equals(source(now), source(state))) {
      throw Failure.failed(
          "the primary has changed since the plan, so nothing was done", "Try again.");
    }
    try {
      new ReinitRequest(local).submit(plan.consent(), plan.terms());
    } catch (IOException e) {
      throw unrecorded(e);
    }
  }

  /** Returns the primary to be cloned, at whichever site it runs; null if there is none. */
  static @Nullable Address source(ClusterState state) {
    if (state.site().state().follows()) {
      return state.otherSite().servers().get(remotePrimary(state));
    }
    AgentReport leader = state.leader();
    return leader == null || !state.hasPrimary() ? null : leader.address();
  }

  /** Returns that server as messages name it. Both sites may use the same names. */
  public static String sourceName(ClusterState state) {
    return state.site().state().follows()
        ? "the other site's " + remotePrimary(state)
        : state.holder();
  }

  /** Returns its name as the agents report it; empty if they know of none. */
  private static String remotePrimary(ClusterState state) {
    return state.members().stream()
        .map(member -> Objects.requireNonNullElse(member.agent().site(), AgentSiteView.NONE))
        .flatMap(status -> status.remote().stream())
        .filter(remote -> remote.condition() == AgentSiteView.Condition.PRIMARY)
        .max(Comparator.comparing(AgentSiteView.Remote::position))
        .map(AgentSiteView.Remote::name)
        .orElse("");
  }

  private CloneCheck check(Job.Clone.Method method) throws IOException, OperationException {
    Address source = source(state);
    if (source == null) {
      throw new OperationException("there is no primary to clone", "see rale-pg list");
    } else if (Root.isCurrentUser()) {
      throw new OperationException(
          "no other user than root owns " + local.dataDirectory(), "start the agent first");
    }
    Host host = new Host(local, NOPLogger.NOP_LOGGER);
    return new CloneCheck(
        host, new Runner(host), new Job.Clone(source, null, /* keep= */ false, method), state);
  }

  private static void requireRoom(CloneCheck check)
      throws Failure, IOException, OperationException {
    Optional<String> shortage = check.shortage();
    if (shortage.isPresent()) {
      throw Failure.failed(shortage.get(), "The server was not stopped or changed.");
    }
  }

  private static Failure unrecorded(IOException e) {
    return Failure.failed(
        "could not record the request as user %s (%s): check that the directory above data_directory belongs to the agent's user, and run this as that user or as root"
            .formatted(System.getProperty("user.name"), OperationException.of(e).text()),
        null);
  }
}
