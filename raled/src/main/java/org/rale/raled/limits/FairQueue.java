package org.rale.raled.limits;

import java.net.SocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Expensive work for clients, whose hosts take turns. A host that floods it delays another one by
 * one task at most.
 */
public final class FairQueue {
  private final Executor thread;
  private final int maxHosts;
  private final int maxOfHost;

  /** In the order of their turns. */
  private final SequencedMap<String, Deque<Runnable>> hosts = new LinkedHashMap<>();

  /**
   * @param thread does the work, and refuses none
   * @param maxHosts how many hosts may wait
   * @param maxOfHost how many tasks of one host may wait
   */
  public FairQueue(Executor thread, int maxHosts, int maxOfHost) {
    this.thread = thread;
    this.maxHosts = maxHosts;
    this.maxOfHost = maxOfHost;
  }

  /**
   * Returns false if there is no room for the task. Any thread may call this.
   *
   * @param client null for the node's own work, which is accepted however many hosts wait
   */
  public boolean offer(@Nullable SocketAddress client, Runnable task) {
    String host = ClientHost.key(client);
    synchronized (this) {
      Deque<Runnable> waiting = hosts.get(host);
      if (waiting == null
          ? client != null && hosts.size() >= maxHosts
          : waiting.size() >= maxOfHost) {
        return false;
      }
      hosts.computeIfAbsent(host, _ -> new ArrayDeque<>()).add(task);
    }
    thread.execute(() -> next().run());
    return true;
  }

  private synchronized Runnable next() {
    Map.Entry<String, Deque<Runnable>> first = hosts.pollFirstEntry();
    String host = first.getKey();
    Deque<Runnable> waiting = first.getValue();
    if (waiting.size() > 1) {
      hosts.put(host, waiting);
    }
    return waiting.remove();
  }
}
