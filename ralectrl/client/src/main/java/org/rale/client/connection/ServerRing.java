package org.rale.client.connection;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;

/**
 * Servers that are tried in turn. The ring stays with a server until an attempt there fails.
 * Whether a request may be sent again is up to the {@link Attempt}.
 *
 * <p>Only one thread may change the ring. Others may read it unless servers are added.
 */
public final class ServerRing<S> {
  /**
   * A cluster has fewer members, so this only stops a faulty server that keeps recommending more.
   */
  private static final int MAX_SERVERS = 16;

  private final List<S> servers;
  private volatile int current;

  /** One request at one server. */
  public interface Attempt<S, R> {
    /**
     * Returns the result, or null to try the next server.
     *
     * @param remaining how many servers are left in this round, including this one
     * @throws Failure if no other server may be tried
     */
    @Nullable R at(S server, int remaining) throws Failure;
  }

  /**
   * @param servers at least one, in the order to try them
   */
  public ServerRing(List<S> servers) {
    this.servers = new ArrayList<>(servers);
  }

  /**
   * Tries each server once, from the current one. Returns the first result; null if there is none.
   */
  public <R> @Nullable R tryEach(Attempt<S, R> attempt) throws Failure {
    for (int tried = 0; tried < servers.size(); tried++) {
      R result = attempt.at(current(), servers.size() - tried);
      if (result != null) {
        return result;
      }
      advance();
    }
    return null;
  }

  public S current() {
    return servers.get(current);
  }

  public void advance() {
    current = (current + 1) % servers.size();
  }

  /** Returns to the first server. */
  public void rewind() {
    current = 0;
  }

  public boolean isAtFirst() {
    return current == 0;
  }

  /** Returns the servers in their original order. */
  public List<S> all() {
    return Collections.unmodifiableList(servers);
  }

  /** Returns the servers in cyclic order, beginning with the current one. */
  public List<S> fromCurrent() {
    List<S> rotated = new ArrayList<>(servers);
    Collections.rotate(rotated, -current);
    return rotated;
  }

  /** Appends those servers that are new, which extends the current round. */
  void addAll(List<S> more) {
    for (S server : more) {
      if (servers.size() < MAX_SERVERS && !servers.contains(server)) {
        servers.add(server);
      }
    }
  }
}
