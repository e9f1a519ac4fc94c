package org.rale.process.lab;

import java.time.Duration;

/** The link between the switches of two sites. Faults and shapes apply both ways. */
public final class Trunk {
  /** The usual time of a round trip. */
  public static final Duration DISTANCE = Duration.ofMillis(40);

  private static final String PLUG = "ip link set trunk-near up master hub";

  private final Site site;
  private final Wire wire;

  Trunk(Site near, Site far) {
    site = near;
    wire = new Wire(near, "trunk");
    wire.delay(DISTANCE);
    near.hub.script(PLUG + "; ip link set trunk-far netns " + far.hub.proc("ns/net"));
    far.hub.script("ip link set trunk-far up master hub");
  }

  /** Drops everything between the sites. */
  public Fault cut() {
    site.hub.script("ip link set trunk-near nomaster");
    return site.fault("the sites are cut off from each other", () -> site.hub.script(PLUG));
  }

  /** Queues all packets, and delivers them when it is healed. */
  public Fault hold() {
    return site.fault("the packets between the sites are held", wire.hold());
  }

  /** A shape: replaces {@link #DISTANCE}. */
  public Fault delay(Duration roundTrip) {
    wire.delay(roundTrip);
    return site.shape("the sites are " + roundTrip + " apart", () -> wire.delay(DISTANCE));
  }

  /** A shape: loses packets at random. */
  public Fault lose(double percent) {
    return site.shape("the link between the sites loses " + percent + " %", wire.lose(percent));
  }
}
