package org.rale.raled.peer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.raled.security.seal.DatagramOpener;
import org.rale.raled.security.seal.DatagramSealer;
import org.rale.raled.security.seal.SealKeys;
import org.rale.raled.security.seal.Secrets;

/**
 * The keys for the datagrams of one peer. Each link through a sealed channel brings new ones, and
 * they outlast it, since datagrams may get through where TCP does not. Confined to the peer event
 * loop, except for methods that say otherwise.
 */
final class DatagramKeys {
  /**
   * The peer may seal with the keys of either of two links, and of those that they have just
   * replaced.
   */
  private static final int MAX_OPENERS = 4;

  /** The keys of one link. */
  private record Keys(SealKeys session, DatagramOpener opener) {}

  private final Deque<Keys> accepted = new ArrayDeque<>();
  private volatile @Nullable DatagramSealer sealer;

  /**
   * From now on, datagrams that are sealed with the link's keys are accepted.
   *
   * @param open all links to the peer that are open
   */
  void accept(Link link, List<Link> open) {
    SealKeys session = link.session;
    if (session != null) {
      accepted.addFirst(new Keys(session, session.datagramsIn()));
      if (accepted.size() > MAX_OPENERS) {
        // The peer seals with the keys of an open link, however old it is.
        Iterator<Keys> oldest = accepted.descendingIterator();
        while (oldest.hasNext()) {
          Keys keys = oldest.next();
          if (open.stream().noneMatch(each -> each.session == keys.session())) {
            oldest.remove();
            return;
          }
        }
      }
    }
  }

  /** From now on, datagrams are sealed as this link was, or not at all. */
  void use(Link link) {
    sealer = link.sealer;
  }

  /** Seals datagrams to the peer, or is null if there is no key. Any thread may call this. */
  @Nullable DatagramSealer sealer() {
    return sealer;
  }

  /** The key with this id, or null if there is none. */
  @Nullable DatagramOpener opener(long id) {
    for (Keys keys : accepted) {
      if (keys.opener().id() == id) {
        return keys.opener();
      }
    }
    return null;
  }

  /** Forgets all keys, because the peer's process has ended. Returns whether there were any. */
  boolean forget() {
    boolean had = !accepted.isEmpty();
    accepted.clear();
    sealer = null;
    return had;
  }

  /**
   * Forgets the keys that rely on any other secret. Without any secret all keys stay, since the
   * peer may still seal its datagrams.
   */
  void keepOnly(Secrets secrets) {
    accepted.removeIf(keys -> !secrets.isEmpty() && !keys.session().isAcceptedBy(secrets));
  }
}
