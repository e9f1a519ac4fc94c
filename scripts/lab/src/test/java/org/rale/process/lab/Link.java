package org.rale.process.lab;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A machine's connection to the switch. Faults and shapes apply both ways, and outlast a reboot.
 */
public final class Link {
  private final Site site;
  private final String name;
  private final String hardwareAddress;
  private @Nullable Namespace machine;
  private @Nullable Wire wire;
  private int megabits;

  Link(Site site, String name, int number) {
    this.site = site;
    this.name = name;
    hardwareAddress = "02:00:00:00:00:%02x".formatted(number);
  }

  /** The namespace must still have the host's /proc. */
  void plug(Namespace booting, String address) {
    booting.script(
        """
        ip -batch - <<END
        link add eth0 address %s type veth peer name %s netns %s
        address add %s/24 dev eth0
        link set eth0 up
        link set lo up
        END
        """
            .formatted(hardwareAddress, name, site.hub.proc("ns/net"), address));
    machine = booting;
    attach();
    if (megabits > 0) {
      setRate(megabits);
    }
  }

  private void attach() {
    if (machine != null) {
      site.hub.script(
          "ip link set dev " + name + " up master " + (wire == null ? "hub" : name + "-bridge"));
    }
  }

  void unplug() {
    machine = null;
    site.hub.script("ip link delete dev " + name);
  }

  /** Drops everything from and to the machine. */
  public Fault cut() {
    return drop("is cut off", "ether saddr " + hardwareAddress, "ether daddr " + hardwareAddress);
  }

  /** Drops everything on the switch, so that all machines are cut off at the same moment. */
  public Fault cutAll() {
    return drop("and all others are cut off", "");
  }

  /** Drops everything between the two machines. */
  public Fault cutFrom(Machine other) {
    return drop("is cut off from " + other, from(other.link()), other.link().from(this));
  }

  private String from(Link sender) {
    return "ether saddr " + sender.hardwareAddress + " ether daddr " + hardwareAddress;
  }

  /** Drops what other machines send to a TCP port, also on open connections. */
  public Fault closePort(int port) {
    return dropIncoming("tcp dport " + port);
  }

  /** Drops the incoming packets that match an expression of nftables. */
  public Fault dropIncoming(String match) {
    return drop("drops " + match, "ether daddr " + hardwareAddress + " " + match);
  }

  private Fault drop(String what, String... matches) {
    String table = "bridge fault" + site.nextNumber();
    StringBuilder rules =
        new StringBuilder(
            "add table %1$s; add chain %1$s frames { type filter hook forward priority 0; }"
                .formatted(table));
    for (String match : matches) {
      rules.append("; add rule %s frames %s drop".formatted(table, match));
    }
    site.hub.script("nft " + Namespace.quote(rules));
    return site.fault(name + " " + what, () -> site.hub.script("nft delete table " + table));
  }

  /** A shape: limits the bandwidth. */
  public Fault limit(int megabitsPerSecond) {
    setRate(megabitsPerSecond);
    return site.shape(name + " has " + megabitsPerSecond + " Mbit/s", () -> setRate(0));
  }

  private void setRate(int rate) {
    megabits = rate;
    if (machine != null) {
      String queue = rate == 0 ? "pfifo" : "tbf rate " + rate + "mbit burst 128kb latency 20ms";
      machine.script("tc qdisc replace dev eth0 root " + queue);
      site.hub.script("tc qdisc replace dev " + name + " root " + queue);
    }
  }

  /** A shape: adds to each round trip from or to this machine. */
  public Fault delay(Duration roundTrip) {
    return site.shape(name + " is " + roundTrip + " away", wire().delay(roundTrip));
  }

  /** A shape: loses packets at random. */
  public Fault lose(double percent) {
    return site.shape(name + " loses " + percent + " %", wire().lose(percent));
  }

  /** Queues all packets, and delivers them when it is healed. */
  public Fault hold() {
    return site.fault(name + " has its packets held", wire().hold());
  }

  /** The wire costs processor time for each frame, so it is inserted only when needed. */
  private Wire wire() {
    if (wire == null) {
      wire = new Wire(site, name);
      site.hub.script(
          """
          ip link add %1$s-bridge up type bridge
          ip link set %1$s-near up master %1$s-bridge
          ip link set %1$s-far up master hub
          """
              .formatted(name));
      attach();
    }
    return wire;
  }
}
