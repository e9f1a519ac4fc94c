package org.rale.replica;

import org.rale.clusterdb.Batch;
import org.rale.clusterdb.DiskTask;
import org.rale.raft.Effect;
import org.rale.raft.Input;
import org.rale.raft.Message;
import org.rale.raft.Refusal;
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
    switch (effect) {
      case Effect.Send send -> post(send);
      case Effect.Persist persist -> persist(persist);
      case Effect.Apply apply -> applier.apply(apply.entries());
      case Effect.Accepted(long token, long index, long term) -> {
        if (token < NodeContext.LEAVE_TOKEN) {
          coordinator.accepted(token, index);
        } else {
          requests.proposals.accepted(token, index, term);
        }
      }
      case Effect.ReadReady ready -> readReady(ready);
      case Effect.Refused(long token, Refusal refusal) -> refused(token, refusal);
      case Effect.Note note -> context.out.note(note.event());
      case Effect.MembershipChanged _ -> {
        context.viewChanged();
        gossip.tellAll();
      }
      case Effect.SendSnapshot(int to) -> snapshots.send(to);
      case Effect.StopSnapshot(int to) -> snapshots.stop(to);
      case Effect.PieceAnswer(int from, Message.SnapshotResponse answer) ->
          snapshots.answered(from, answer);
      case Effect.Piece piece -> snapshots.receive(piece);
      case Effect.Install install -> snapshots.install(install);
    }
  }

  private void readReady(Effect.ReadReady ready) {
    if (ready.token() == Disputes.READ_TOKEN) {
      context.disputes.readConfirmed(ready.index());
    } else if (ready.token() == FreshnessProbe.TOKEN) {
      requests.probe.confirmed(ready.index());
    } else {
      requests.reads.confirmed(ready);
    }
  }

  private void refused(long token, Refusal refusal) {
    if (token == Disputes.READ_TOKEN) {
      context.disputes.readRefused();
    } else if (token == FreshnessProbe.TOKEN) {
      requests.probe.refused();
    } else if (token == NodeContext.LEAVE_TOKEN) {
      shutdown.refused(refusal);
    } else if (token < NodeContext.LEAVE_TOKEN) {
      coordinator.refused(token, refusal);
    } else {
      requests.refused(token, refusal);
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
