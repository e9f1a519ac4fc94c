package org.rale;

import org.rale.clusterdb.Lack;
import org.rale.loop.DiskWork;
import org.rale.loop.Inbox;
import org.rale.raft.Location;
import org.rale.replica.ReplicaInput;
import org.rale.wire.Handshake;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/** Puts what the transport and the disk thread report into the inbox. */
record InboxEvents(Inbox inbox) implements PeerEvents, DiskWork.Reports {
  @Override
  public boolean received(Identity sender, PeerMessage message) {
    return inbox.offer(new ReplicaInput.FromPeer(sender, message));
  }

  @Override
  public void linkUp(Identity peer, int priority, int version) {
    inbox.force(new ReplicaInput.LinkUp(peer, priority, version));
  }

  @Override
  public void reached(int peer, Location at) {
    inbox.force(new ReplicaInput.Reached(peer, at));
  }

  @Override
  public void linkDown(int peer) {
    inbox.force(new ReplicaInput.LinkDown(peer));
  }

  @Override
  public void linkBroke(int peer) {
    inbox.force(new ReplicaInput.LinkBroke(peer));
  }

  @Override
  public void pathChanged(int peer) {
    inbox.force(new ReplicaInput.PathChanged(peer));
  }

  @Override
  public void forwardDropped(int peer, long id) {
    inbox.force(new ReplicaInput.ForwardDropped(peer, id));
  }

  @Override
  public void linkFailed(int peer, String reason) {
    inbox.force(new ReplicaInput.LinkFailed(peer, reason));
  }

  @Override
  public void linkRefused(int peer, Handshake.Refused refused) {
    inbox.force(new ReplicaInput.LinkRefused(peer, refused));
  }

  @Override
  public void claimed(Identity caller, boolean proven) {
    inbox.force(new ReplicaInput.Claimed(caller, proven));
  }

  @Override
  public void called(Identity caller, PeerMessage.Call call) {
    inbox.force(new ReplicaInput.Called(caller, call));
  }

  @Override
  public void listensAt(String host) {
    inbox.force(new ReplicaInput.ListensAt(host));
  }

  @Override
  public void done(long sequence) {
    inbox.force(new ReplicaInput.DiskDone(sequence));
  }

  @Override
  public void givenUp(long sequence, Lack lack, String why) {
    inbox.force(new ReplicaInput.NoRoom(sequence, lack, why));
  }

  @Override
  public void full(Lack lack, String why) {
    inbox.force(new ReplicaInput.DiskFull(lack, why));
  }
}
