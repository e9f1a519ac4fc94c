package org.rale.raled.limits;

import java.util.Locale;
import java.util.Optional;

/**
 * Divides the file descriptors of the process between clients and the node (S-16). The node comes
 * first: without descriptors it could neither rewrite its file nor link to other nodes.
 *
 * @param served how many clients can be served, over TCP and the control socket together
 * @param late how many more connections each of the two accepts, since any of them may be a node or
 *     an operator
 */
public record ConnectionSlots(int served, int late) {
  /**
   * The descriptors that the daemon has open before its first client: JAR files, logs, ports and
   * {@code cluster.db}.
   */
  private static final int OPEN_AT_START = 48;

  /**
   * For links to other nodes, a second {@code cluster.db}, hooks, name lookups and log rotation.
   */
  private static final int RESERVED_FOR_NODE = 64;

  private static final int MAX_LATE = 128;

  /**
   * @param descriptors how many the system allows this process
   */
  public static ConnectionSlots within(int descriptors) {
    int free = Math.max(0, descriptors - OPEN_AT_START);
    int clients = free - Math.min(RESERVED_FOR_NODE, free / 2);
    int late = Math.clamp(clients / 8, 1, MAX_LATE);
    return new ConnectionSlots(Math.max(1, clients - 2 * late), late);
  }

  /**
   * Returns a warning if that is too few for {@code max_connections}.
   *
   * @param wanted {@code max_connections}
   */
  public static Optional<String> warning(int descriptors, int wanted) {
    int served = within(descriptors).served();
    int enough = descriptorsFor(wanted);
    return served >= wanted
        ? Optional.empty()
        : Optional.of(
            String.format(
                Locale.ROOT,
                "the limit on open files is %d, which allows %d clients at a time instead of the %d"
                    + " of max_connections. Raise the limit (ulimit -n %d, or LimitNOFILE=%d in a"
                    + " systemd unit), or set max_connections = %d",
                descriptors,
                served,
                wanted,
                enough,
                enough,
                served));
  }

  /**
   * Returns how many descriptors let TCP and the control socket each serve this many connections.
   */
  public static int descriptorsFor(int connections) {
    return OPEN_AT_START + RESERVED_FOR_NODE + 2 * (MAX_LATE + connections);
  }
}
