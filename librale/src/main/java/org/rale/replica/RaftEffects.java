package org.rale.replica;

import org.rale.clusterdb.Batch;
import org.rale.clusterdb.DiskTask;
import org.rale.raft.Effect;
import org.rale.raft.Input;
import org.rale.raft.Message;
import org.rale.replica.membership.GracefulShutdown;
import org.rale.replica.membership.MembershipCoordinator;
import org.rale.replica.membership.MembershipGossip;
import org.rale.replica.node.Disputes;
import org.rale.replica.node.NodeContext;
import org.rale.replica.requests.FreshnessProbe;
import org.rale.replica.snapshot.Snapshots;
import org.rale.wire.PeerMessage;

/**
 * Carries out Raft's effects: sends, writes, applies, and reports results to whichever part asked.
 */
final class RaftEffects {
  private final NodeContext context;
  private final Snapshots snapshots;
  private final Applier applier;
  private final RequestRouter requests;
  private final MembershipCoordinator coordinator;
  private final GracefulShutdown shutdown;
  private final MembershipGossip gossip;

  RaftEffects(
      NodeContext context,
      Snapshots snapshots,
      Applier applier,
      RequestRouter requests,
      MembershipCoordinator coordinator,
      GracefulShutdown shutdown,
      MembershipGossip gossip) {
    this.context = context;
    this.snapshots = snapshots;
    this.applier = applier;
    this.requests = requests;
    this.coordinator = coordinator;
    this.shutdown = shutdown;
    this.gossip = gossip;
  }

  void carryOut(Effect effect) {
    if (effect instanceof Effect.Send send) {
      post(send);
    } else if (effect instanceof Effect.Persist persist) {
      persist(persist);
    } else if (effect instanceof Effect.Apply apply) {
      applier.apply(apply.entries());
    } else if (effect instanceof Effect.Accepted accepted) {
      if (accepted.token() < NodeContext.LEAVE_TOKEN) {
        coordinator.accepted(accepted.token(), accepted.index());
      } else {
        requests.proposals.accepted(accepted.token(), accepted.index(), accepted.term());
      }
    } else if (effect instanceof Effect.Refused refused) {
      if (refused.token() == Disputes.READ_TOKEN) {
        context.disputes.readRefused();
      } else if (refused.token() == FreshnessProbe.TOKEN) {
        requests.probe.refused();
      } else if (refused.token() == NodeContext.LEAVE_TOKEN) {
        shutdown.refused(refused.refusal());
      } else if (refused.token() < NodeContext.LEAVE_TOKEN) {
        coordinator.refused(refused.token(), refused.refusal());
      } else {
        requests.refused(refused.token(), refused.refusal());
      }
    } else if (effect instanceof Effect.ReadReady ready) {
      if (ready.token() == Disputes.READ_TOKEN) {
        context.disputes.readConfirmed(ready.index());
      } else if (ready.token() == FreshnessProbe.TOKEN) {
        requests.probe.confirmed(ready.index());
      } else {
        requests.reads.confirmed(ready);
      }
    } else if (effect instanceof Effect.Note note) {
      context.out.note(note.event());
    } else if (effect instanceof Effect.MembershipChanged) {
      context.viewChanged();
      gossip.tellAll();
    } else {
      snapshots.carryOut(effect);
    }
  }

  private void post(Effect.Send send) {
    if (send.message() instanceof Message.Syncing && context.disk.lack().isPresent()) {
      // A full disk is not worth waiting for.
      return;
    }
    if (!context.succession.ignores(send.to())) {
      context.out.send(send.to(), new PeerMessage.Raft(send.message()));
    }
  }

  private void persist(Effect.Persist persist) {
    snapshots.written(persist.entries());
    context.disk.order(
        sequence ->
            new DiskTask.Write(
                sequence, new Batch(persist.hardState(), persist.entries(), persist.commit())),
        () -> {
          persist.then().forEach(this::post);
          context.ask(new Input.Persisted(persist.batch()));
        });
  }
}
