package org.rale.pg.rules.model;

import org.rale.agentkeys.Address;

/**
 * How a run of PostgreSQL is kept from production (P-24).
 *
 * @param drill whether it applies no subscription, archives nothing, and ends without on_demote
 * @param portShift what is added to its port. It is 0 in a drill that release 0.9 has begun, which
 *     is read-only by default instead
 */
public record Confinement(boolean drill, int portShift) {
  public static final Confinement NONE = new Confinement(false, 0);

  public static Confinement ofDrill(int portShift) {
    return new Confinement(true, portShift);
  }

  /** Returns where the server listens that has this address outside a drill. */
  public Address addressOf(Address usual) {
    return portShift == 0 ? usual : new Address(usual.host(), usual.port() + portShift);
  }
}
