package org.rale.raled.peer;

import java.net.InetAddress;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Location;
import org.rale.raled.security.Layers;

/**
 * One location at which a {@link Dialer} looks for its member, and what the attempts there have
 * shown. A host name may have several addresses, of which the member listens on one, so each failed
 * attempt is followed by one at the next address.
 */
final class PeerRoute {
  final Location location;

  /** The layers that the next attempt omits, if {@code allow_plain} is on. */
  final Set<Layers.Layer> leftOut = EnumSet.noneOf(Layers.Layer.class);

  /** The latest known addresses. They stay in use while the name server gives no answer. */
  private List<InetAddress> addresses = List.of();

  /** The address of the last attempt; null before the first one. */
  private @Nullable InetAddress lastAddress;

  private boolean lastAddressFailed;

  PeerRoute(Location location) {
    this.location = location;
  }

  void resolved(List<InetAddress> found) {
    addresses = found;
  }

  /** How many addresses are known. */
  int size() {
    return addresses.size();
  }

  @Nullable InetAddress lastAddress() {
    return lastAddress;
  }

  /** Chooses the address of an attempt. At least one must be known. */
  InetAddress nextAddress() {
    int last = lastAddress == null ? -1 : addresses.indexOf(lastAddress);
    boolean stay = last >= 0 && !lastAddressFailed;
    InetAddress next = addresses.get(stay ? last : (last + 1) % addresses.size());
    lastAddress = next;
    return next;
  }

  void attemptEnded(boolean failed) {
    lastAddressFailed = failed;
  }
}
