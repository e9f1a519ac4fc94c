package org.rale.ralectrl.client;

import java.util.ArrayList;
import java.util.List;
import org.rale.ralectrl.output.Failure;
import org.rale.request.Response;

/**
 * The servers to ask, in order: first those that the user named, then those that another server
 * recommended because it could not serve a request itself.
 */
final class Servers {
  /**
   * The most servers to ask, unless the user named more. A cluster has fewer members, so this only
   * stops a faulty server that keeps recommending new ones.
   */
  private static final int MAX_SERVERS = 16;

  private final List<ServerAddress> all;
  private final int limit;

  /**
   * @param named the servers that the user named, at least one
   */
  Servers(List<ServerAddress> named) {
    all = new ArrayList<>(named);
    limit = Math.max(named.size(), MAX_SERVERS);
  }

  int size() {
    return all.size();
  }

  ServerAddress get(int index) {
    return all.get(index);
  }

  /**
   * Appends the servers that the refusal recommends, unless they are known already. Returns how
   * many were added.
   */
  int addRecommendedBy(ServerReply refusal) {
    int known = all.size();
    for (String recommended : ((Response.Failed) refusal.response()).servers()) {
      try {
        ServerAddress.parseList(recommended, "reply").stream()
            .filter(server -> all.size() < limit && !all.contains(server))
            .forEach(all::add);
      } catch (Failure e) {
        // Ignore invalid addresses: the refusal itself is reported anyway.
      }
    }
    return all.size() - known;
  }

  /** Returns all servers in the same cyclic order, starting with the one at {@code index}. */
  List<ServerAddress> from(int index) {
    List<ServerAddress> rotated = new ArrayList<>(all.subList(index, all.size()));
    rotated.addAll(all.subList(0, index));
    return rotated;
  }
}
