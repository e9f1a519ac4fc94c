package org.rale.ralectrl.lock;

import java.io.Closeable;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.KeyWatcher;
import org.rale.client.connection.ListElement;
import org.rale.client.connection.RangeCursor;
import org.rale.client.connection.RangePages;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.dstore.KeyRange;

/**
 * The states of one key: the present one, and then each later one. Where the changes are no longer
 * available, as after a restore, it starts over with the present state.
 */
public final class KeyValues implements Closeable {
  /** How the key came to a state. */
  enum Event {
    PUT,
    DELETE,
    /** The key did not exist when it was read. */
    MISSING
  }

  /**
   * A state of the key.
   *
   * @param value empty unless the event is PUT
   */
  record State(Event event, long revision, Bytes value) {
    static State of(@Nullable Item item, Event absence, long revision) {
      return item == null
          ? new State(absence, revision, Bytes.EMPTY)
          : new State(Event.PUT, item.revision(), item.value());
    }
  }

  private final List<ServerAddress> servers;
  private final ConnectionSecurity access;
  private final Bytes key;
  private final Duration timeout;
  private final Outage outage;
  private final Deque<State> waiting = new ArrayDeque<>();

  /** Null until the present value has been read. */
  private @Nullable KeyWatcher watch;

  /**
   * @param timeout the limit of each attempt to reach a server
   */
  public KeyValues(
      List<ServerAddress> servers,
      ConnectionSecurity access,
      Bytes key,
      Duration timeout,
      Outage outage) {
    this.servers = List.copyOf(servers);
    this.access = access;
    this.key = key;
    this.timeout = timeout;
    this.outage = outage;
  }

  Bytes key() {
    return key;
  }

  /** Waits for the next state. */
  State next() throws Failure {
    while (waiting.isEmpty()) {
      long asked = System.nanoTime();
      try {
        if (watch == null) {
          readPresent();
        } else {
          awaitChanges(watch);
        }
        outage.end();
      } catch (Failure e) {
        outage.endure(e, asked);
      }
    }
    return waiting.remove();
  }

  /** Unlike GET, a range tells the revision to watch from even if the key does not exist. */
  private void readPresent() throws Failure {
    try (RangePages pages = new RangePages(servers, access, timeout)) {
      RangeCursor cursor = new RangeCursor(pages, KeyRange.of(key), /* values= */ true, 1, 0);
      Item present = null;
      for (ListElement found = cursor.next(); found != null; found = cursor.next()) {
        present = found.decode().item();
      }
      watch = new KeyWatcher(servers, access, key, cursor.revision(), timeout);
      waiting.add(State.of(present, Event.MISSING, cursor.revision()));
    }
  }

  private void awaitChanges(KeyWatcher changes) throws Failure {
    try {
      for (KeyChange change : changes.next().changes()) {
        if (change.key().equals(key)) {
          waiting.add(State.of(change.item(), Event.DELETE, change.revision()));
        }
      }
    } catch (Failure e) {
      switch (e.code()) {
        case REVISION_TOO_OLD, REVISION_IN_FUTURE, LINE_TOO_LONG -> {
          outage.warn(e.text() + "; continuing with the present value");
          close();
        }
        default -> throw e;
      }
    }
  }

  @Override
  public void close() {
    if (watch != null) {
      watch.close();
    }
    watch = null;
  }
}
