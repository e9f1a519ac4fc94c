package org.rale.pg.admin;

import java.io.IOException;
import java.util.Optional;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.Consent;
import org.rale.pg.rules.Job;
import org.rale.pg.server.rejoin.CloneCheck;
import org.rale.postgres.Address;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.ralectrl.output.Failure;
import org.slf4j.helpers.NOPLogger;

/** Asks the local agent to clone its server. The agent repeats each check before it acts. */
public final class Reinit {
  private final ClusterAdmin admin;
  private final Settings local;
  private final ClusterState state;

  /** The process becomes the owner of the state directory. */
  public Reinit(ClusterAdmin admin) throws Failure {
    this.admin = admin;
    local = Settings.read(admin.settings.file());
    state = admin.state();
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

  /** Returns the state on which the checks are based. */
  public ClusterState state() {
    return state;
  }

  /** Fails unless every running agent knows the option --in-place. */
  public static void requireOverwriting(ClusterState state) throws Failure {
    for (Member member : state.members()) {
      if (!member.overwrites()) {
        throw Failure.failed(
            "the agent of " + member.name() + " is older than release 0.6, which --in-place needs",
            "Upgrade RALE there first.");
      }
    }
  }

  /** Asks for a clone beside the data, unless that is known not to fit. */
  public void request() throws Failure {
    try {
      if (state.hasPrimary()) {
        requireRoom(check(Job.Clone.Method.BESIDE));
      }
    } catch (IOException | OperationException e) {
      admin.listener.note("warning: could not tell whether a clone fits: " + e.getMessage());
    }
    try {
      new ReinitRequest(local).submit();
    } catch (IOException e) {
      throw unrecorded(e);
    }
  }

  /** Checks a clone in place, and returns what the administrator must consent to. */
  public Consent.ToReinit planInPlace() throws Failure {
    requireOverwriting(state);
    if (state.member(local.node()) == null) {
      throw Failure.failed("the agent of " + local.node() + " is not running", "Start it first.");
    }
    try {
      CloneCheck check = check(Job.Clone.Method.IN_PLACE);
      requireRoom(check);
      return new Consent.ToReinit(state.get(Key.LAST).revision(), check.mayLoseCommits(state));
    } catch (IOException e) {
      throw Failure.failed(OperationException.of(e).text(), null);
    } catch (OperationException e) {
      throw Failure.failed(e.text(), null);
    }
  }

  public void request(Consent.ToReinit consent) throws Failure {
    ClusterState now = admin.state();
    requireOverwriting(now);
    if (consent.allows(now) == Job.Clone.Method.BESIDE) {
      throw Failure.failed(
          "the primary has changed since the plan, so nothing was done", "Try again.");
    }
    try {
      new ReinitRequest(local).submit(consent);
    } catch (IOException e) {
      throw unrecorded(e);
    }
  }

  private CloneCheck check(Job.Clone.Method method) throws IOException, OperationException {
    Member leader = state.leader();
    Address source = leader == null || !state.hasPrimary() ? null : leader.address();
    if (source == null) {
      throw new OperationException("there is no primary to clone: see rale-pg list");
    } else if (Root.isCurrentUser()) {
      throw new OperationException(
          "no other user than root owns " + local.dataDirectory() + ": start the agent first");
    }
    Host host = new Host(local, NOPLogger.NOP_LOGGER);
    return new CloneCheck(
        host, new Runner(host), new Job.Clone(source, null, /* keep= */ false, method));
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
        "could not record the request as user %s (%s): start the agent, check that state_directory belongs to its user, and run this as that user or as root"
            .formatted(System.getProperty("user.name"), OperationException.of(e).text()),
        null);
  }
}
