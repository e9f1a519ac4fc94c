package org.rale.agentkeys;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * The client of a physical slot that does not belong to rale-pg, as the primary sees it.
 *
 * @param lagBytes the WAL that it has not received; {@link Text#UNKNOWN} if that is not known
 */
public record SlotClient(State state, long lagBytes) {
  /** For how long a client may lack WAL without progress. It is enough for a reboot. */
  public static final Duration PATIENCE = Duration.ofMinutes(5);

  static final SlotClient UNKNOWN = new SlotClient(State.UNKNOWN, Text.UNKNOWN);

  public enum State {
    /** No client has been seen to follow through the slot. */
    UNUSED,
    /** A base backup uses the slot, and will leave it when it is complete. */
    BACKUP,
    STREAMING,
    DISCONNECTED,
    /**
     * The client was following, and has lacked WAL without progress for {@link
     * SlotClient#PATIENCE}.
     */
    STALLED,
    INVALIDATED,
    /** The state is not reported. */
    UNKNOWN;

    public String word() {
      return Text.word(this);
    }
  }

  /** Returns the clients of the primary, by the names of their slots; empty without a primary. */
  public static Map<String, SlotClient> of(ClusterState cluster) {
    Map<String, SlotClient> clients = new TreeMap<>();
    AgentReport primary = cluster.leader();
    if (primary == null || !primary.acceptsWrites()) {
      return clients;
    }
    Inventory inventory = primary.agent().inventory();
    for (String slot : inventory.physicalSlots()) {
      SlotClient client = inventory.client(slot);
      long position = inventory.position(slot);
      if (client.equals(UNKNOWN) && position > 0) {
        client = new SlotClient(State.UNKNOWN, Math.max(0, primary.lsn() - position));
      }
      clients.put(slot, client);
    }
    return clients;
  }

  public boolean needsAttention() {
    return state == State.STALLED || state == State.INVALIDATED;
  }

  /** A later release may add words. */
  static SlotClient parse(String text) {
    String[] words = text.split(" ", 3);
    return new SlotClient(
        Text.constant(words[0], State.UNKNOWN),
        words.length > 1 ? Text.number(words[1]) : Text.UNKNOWN);
  }

  String encode() {
    return state.word() + " " + lagBytes;
  }
}
