package org.rale.raled.io;

import io.netty.util.NetUtil;
import java.net.Inet6Address;
import java.util.Optional;

/** Tells people why a link-local IPv6 address leads nowhere. */
public final class LinkLocal {
  private LinkLocal() {}

  /** Returns a sentence if this is a link-local address without a zone, and otherwise nothing. */
  public static Optional<String> problem(String host) {
    return !host.contains("%")
            && NetUtil.createInetAddressFromIpAddressString(host) instanceof Inet6Address address
            && address.isLinkLocalAddress()
        ? Optional.of(
            "The link-local address "
                + host
                + " needs an interface, as in "
                + host
                + "%eth0. Prefer an address at which every host can reach the node.")
        : Optional.empty();
  }
}
