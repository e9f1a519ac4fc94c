package org.rale.raled.peer;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Message;
import org.rale.raled.peer.udp.DatagramPort;
import org.rale.raled.peer.udp.ReplayWindow;
import org.rale.raled.peer.udp.TransportCounters.Drop;
import org.rale.raled.security.seal.DatagramOpener;
import org.rale.raled.security.seal.DatagramSealer;
import org.rale.raled.security.seal.Secrets;
import org.rale.replica.Admission;
import org.rale.replica.ClusterView;
import org.rale.wire.Datagram;
import org.rale.wire.DatagramCodec;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;

/**
 * Sends and receives the messages that travel by UDP. The node's loop calls {@link #offer} and
 * {@link #flush}; everything else runs on the peer event loop.
 */
final class Datagrams implements DatagramPort.Listener {
  private static final int SEQUENCE_SHIFT = 20;

  private static final long PROBE_MS = 1_000;

  /**
   * What followers send each other, so that a firewall between them shows before an election needs
   * the path. No leader has term 0, so it is no answer to a heartbeat.
   */
  private static final Message PROBE =
      new Message.HeartbeatResponse(0, 0, Message.HeartbeatResponse.LOSS_UNKNOWN);

  private record Outgoing(Identity sender, Peer peer, Message message) {}

  private final PeerTable peers;
  private final DatagramPort port;

  /** The datagrams of this turn. */
  private List<Outgoing> outgoing = new ArrayList<>();

  private boolean ignoresPlain;

  /** Set by the node's loop at once, whereas the table's view follows a moment later. */
  private volatile @Nullable ClusterView view;

  Datagrams(PeerTable peers, DatagramPort port) {
    this.peers = peers;
    this.port = port;
  }

  /**
   * Whether the message belongs to an election or is a heartbeat or its response. These are short
   * and worthless when late, so it is better to lose one than to queue it behind entries.
   */
  static boolean carry(PeerMessage message) {
    return message instanceof PeerMessage.Raft raft && DatagramCodec.carries(raft.message());
  }

  /**
   * The wall clock in milliseconds times 2^20, so that a restarted process continues above its
   * predecessor, whose replayed datagrams are then recognised. If the clock was set back, the peer
   * drops datagrams only until it knows the new process and clears its {@link ReplayWindow}.
   */
  static long firstSequence() {
    return System.currentTimeMillis() << SEQUENCE_SHIFT;
  }

  void viewChanged(ClusterView next) {
    view = next;
  }

  /** Stops accepting datagrams that the current security settings no longer allow. */
  void applySecurity() {
    ignoresPlain = !peers.layers.allowsPlainDatagrams();
    Secrets secrets = peers.layers.security().secrets();
    peers.all().forEach(peer -> peer.datagramKeys.keepOnly(secrets));
  }

  /** Queues the message until {@link #flush}. Returns false if it can't be sent as a datagram. */
  boolean offer(Peer peer, PeerMessage message) {
    ClusterView now = view;
    if (carry(message)
        && now != null
        && now.self().inCluster()
        && peer.datagramAddress() != null
        && maySend(peer.datagramKeys.sealer())) {
      outgoing.add(new Outgoing(now.self(), peer, ((PeerMessage.Raft) message).message()));
      return true;
    }
    return false;
  }

  private boolean maySend(@Nullable DatagramSealer sealer) {
    return sealer != null || peers.layers.allowsPlainDatagrams();
  }

  void flush() {
    if (outgoing.isEmpty()) {
      return;
    }
    List<Outgoing> batch = outgoing;
    outgoing = new ArrayList<>();
    if (peers.loop.loop().inEventLoop()) {
      send(batch);
    } else {
      peers.loop.execute(() -> send(batch));
    }
  }

  /** Probes the paths to the other followers, now and then. */
  void probe() {
    ClusterView now = view;
    if (now != null
        && now.self().inCluster()
        && now.leaderId() >= 0
        && now.leaderId() != now.self().nodeId()) {
      send(
          peers.all().stream()
              .filter(peer -> peer.nodeId != now.leaderId() && peer.linked())
              .map(peer -> new Outgoing(now.self(), peer, PROBE))
              .toList());
    }
    if (!peers.isClosed()) {
      peers.loop.schedule(this::probe, PROBE_MS);
    }
  }

  private void send(List<Outgoing> batch) {
    for (Outgoing each : batch) {
      Peer peer = each.peer();
      InetSocketAddress address = peer.datagramAddress();
      DatagramSealer sealer = peer.datagramKeys.sealer();
      if (address != null && maySend(sealer)) {
        Datagram datagram =
            new Datagram(
                each.sender(),
                peers.process,
                peer.nodeId,
                peer.nextSequence(),
                peer.udpPath.hears(),
                peer.quality.stampsToSend(),
                each.message());
        port.send(datagram, sealer, address);
      }
    }
    port.flush();
  }

  @Override
  public @Nullable DatagramOpener opener(long id) {
    for (Peer peer : peers.all()) {
      DatagramOpener opener = peer.datagramKeys.opener(id);
      if (opener != null) {
        return opener;
      }
    }
    return null;
  }

  @Override
  public void received(Datagram datagram, @Nullable DatagramOpener opener) {
    Peer peer = sender(datagram);
    if (peer == null || !comesFrom(peer, datagram, opener)) {
      peers.counters.count(Drop.FOREIGN_DATAGRAM);
    } else if (!peer.replayWindow.accept(datagram.sequence())) {
      peers.counters.count(Drop.REPLAYED_DATAGRAM);
    } else if (datagram.message().term() == 0
        && datagram.message() instanceof Message.HeartbeatResponse) {
      // A probe is too rare to say that the path works now, so votes keep using the link as well.
      peer.noteDatagram(2 * PROBE_MS);
    } else if (opener != null && !peer.quality.isFresh(datagram.stamps())) {
      peers.counters.count(Drop.STALE_DATAGRAM);
      // An attacker may have delayed it. Only its clock reading is used, so that this node's next
      // datagram can prove to be recent.
      peer.quality.arrived(datagram.sequence(), datagram.stamps());
    } else {
      peer.noteDatagram(0);
      peer.datagramReceived(datagram);
      if (!peers.events().received(datagram.sender(), new PeerMessage.Raft(datagram.message()))) {
        peers.counters.count(Drop.INBOX_FULL);
      }
    }
  }

  /**
   * The sender, or null if it is not accepted or the datagram is for another node. Datagrams have
   * no handshake, so nodes that are in no cluster neither send nor accept any (S-06).
   */
  private @Nullable Peer sender(Datagram datagram) {
    ClusterView now = view;
    Identity sender = datagram.sender();
    if (now == null
        || datagram.target() != now.self().nodeId()
        || !now.self().inCluster()
        || sender.clusterId() != now.self().clusterId()
        || Admission.judge(now, sender).isPresent()) {
      return null;
    }
    Peer peer = peers.get(sender.nodeId());
    if (!Strangers.isKnown(now, sender)) {
      // Anyone can send a datagram, so an unknown node needs a link first (S-26).
      return peer != null && peer.isLinkedTo(sender) ? peer : null;
    }
    return peer == null && peers.all().size() < PeerTable.MAX_KNOWN
        ? peers.getOrAdd(sender.nodeId())
        : peer;
  }

  private boolean comesFrom(Peer peer, Datagram datagram, @Nullable DatagramOpener opener) {
    return opener == null
        ? !ignoresPlain && peer.acceptsProcess(datagram.process())
        : peer.datagramKeys.opener(opener.id()) == opener;
  }
}
