package org.rale.raled.peer;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Member;
import org.rale.raled.io.ConnectErrors;
import org.rale.raled.io.HostResolver;
import org.rale.raled.security.Layers;

/**
 * Keeps a link to one member: dials it, and dials again when the attempt fails or the link breaks.
 * A host name may have several addresses, of which the member listens on one, so each failed
 * attempt is followed by one at the next address. Confined to the peer event loop.
 *
 * <pre>
 *   WAITING --timer, wake--> DIALLING --linkOpened--> LINKED --linkLost--> WAITING
 *                            DIALLING --attemptFailed--> WAITING
 *                            DIALLING --heardAgain--> DIALLING
 * </pre>
 */
final class Dialer {
  /** After a link that lasted at least this long, the next wait is the shortest one again. */
  private static final long GOOD_LINK_NANOS = 1_000_000_000L;

  /** After this time without an answer of the name server, the last known address is dialled. */
  static final long LOOKUP_TIMEOUT_MS = 300;

  private enum State {
    WAITING,
    DIALLING,
    LINKED,
    STOPPED
  }

  /** The dialer's access to the network and to timers. */
  interface Environment {
    void resolve(String host, Consumer<HostResolver.Answer> answer);

    /**
     * The member's host name was resolved. Called for each attempt, and the address may have
     * changed.
     */
    void found(Dialer dialer, InetAddress address);

    /** Connects to the address. The channel starts the handshake itself once it is connected. */
    ChannelFuture connect(Dialer dialer, InetSocketAddress address);

    void failed(Dialer dialer, String reason);

    @Nullable ScheduledFuture<?> schedule(Runnable work, long delayMs);
  }

  private final Member member;
  private final Environment environment;
  private final Backoff backoff;
  private State state = State.WAITING;
  private @Nullable ScheduledFuture<?> retry;
  private @Nullable Channel attempt;

  /** Whether {@link #heardAgain} has cancelled the current attempt in favour of a new one. */
  private boolean redial;

  /** Counts the lookups, to tell the answer that the current attempt waits for from older ones. */
  private int lookups;

  /** The latest known addresses. They stay in use while the name server gives no answer. */
  private List<InetAddress> addresses = List.of();

  /** The address of the last attempt; null before the first one. */
  private @Nullable InetAddress lastAddress;

  private boolean lastAddressFailed;

  /** The layers that the next attempt omits, if {@code allow_plain} is on. */
  private final Set<Layers.Layer> leftOut = EnumSet.noneOf(Layers.Layer.class);

  Dialer(Member member, Environment environment, RandomGenerator random) {
    this.member = member;
    this.environment = environment;
    this.backoff = new Backoff(random);
  }

  Member member() {
    return member;
  }

  /** Dials now instead of waiting for the timer. Does nothing unless the dialer is waiting. */
  void wake() {
    if (state == State.WAITING) {
      cancelRetry();
      dial();
    }
  }

  /**
   * Called when datagrams from the member arrive again after a silence.
   *
   * <p>A connection attempt that the network has swallowed until now would only succeed when the
   * kernel repeats its SYN, after a second or more. A new attempt is faster. The name server may
   * have been behind the same cut, and its answer is not waited for.
   */
  void heardAgain() {
    if (state == State.DIALLING && attempt == null) {
      dialKnown(lookups);
    } else if (state == State.DIALLING && attempt != null && !attempt.isActive()) {
      redial = true;
      attempt.close();
    } else {
      wake();
    }
  }

  void stop() {
    cancelRetry();
    boolean trying = state == State.DIALLING;
    state = State.STOPPED;
    if (trying && attempt != null) {
      attempt.close();
    }
  }

  Set<Layers.Layer> leftOut() {
    return leftOut;
  }

  /** Called when this layer has failed. Returns whether attempts have used it until now. */
  boolean leaveOut(Layers.Layer layer) {
    return leftOut.add(layer);
  }

  /**
   * Switches between all layers and none, after the other node has rejected this attempt's choice.
   */
  void toggleLayers() {
    if (leftOut.isEmpty()) {
      leftOut.addAll(EnumSet.allOf(Layers.Layer.class));
    } else {
      leftOut.clear();
    }
  }

  /**
   * Dials a second link with the current security settings. Once open, it replaces the existing
   * link; if it fails, the existing link stays.
   */
  void renew() {
    if (state == State.LINKED && lastAddress != null) {
      leftOut.clear();
      environment.connect(this, new InetSocketAddress(lastAddress, member.dstorePort()));
    }
  }

  boolean isLinked() {
    return state == State.LINKED;
  }

  void linkOpened() {
    state = State.LINKED;
    attempt = null;
    lastAddressFailed = false;
  }

  void linkLost(long lifetimeNanos) {
    if (state == State.LINKED) {
      if (lifetimeNanos >= GOOD_LINK_NANOS) {
        backoff.reset();
      }
      scheduleRetry();
    }
  }

  /**
   * Called when the attempt ended without a link.
   *
   * @param refused whether one of the two nodes refused the other, so that trying again soon is
   *     useless
   */
  void attemptFailed(boolean refused) {
    if (state == State.DIALLING) {
      lastAddressFailed = true;
      if (refused) {
        backoff.slowest();
      }
      scheduleRetry();
    }
  }

  private void cancelRetry() {
    if (retry != null) {
      retry.cancel(false);
    }
  }

  private void scheduleRetry() {
    state = State.WAITING;
    attempt = null;
    retry = environment.schedule(this::wake, backoff.nextMs());
  }

  private void dial() {
    state = State.DIALLING;
    retry = null;
    attempt = null;
    redial = false;
    int lookup = ++lookups;
    environment.resolve(member.host(), answer -> resolved(lookup, answer));
    if (isLookingUp(lookup) && !addresses.isEmpty()) {
      environment.schedule(() -> dialKnown(lookup), LOOKUP_TIMEOUT_MS);
    }
  }

  private boolean isLookingUp(int lookup) {
    return state == State.DIALLING && lookup == lookups && attempt == null;
  }

  private void resolved(int lookup, HostResolver.Answer answer) {
    if (answer instanceof HostResolver.Answer.Found found) {
      addresses = found.addresses();
    }
    if (answer instanceof HostResolver.Answer.Unknown unknown
        && addresses.isEmpty()
        && isLookingUp(lookup)) {
      fail(unknown.reason());
    } else {
      dialKnown(lookup);
    }
  }

  /** Dials an address that is known, unless that was done while the lookup went on. */
  private void dialKnown(int lookup) {
    if (isLookingUp(lookup) && !addresses.isEmpty()) {
      InetAddress address = next(addresses);
      lastAddress = address;
      environment.found(this, address);
      connect(new InetSocketAddress(address, member.dstorePort()));
    }
  }

  private InetAddress next(List<InetAddress> among) {
    int last = lastAddress == null ? -1 : among.indexOf(lastAddress);
    boolean stay = last >= 0 && !lastAddressFailed;
    return among.get(stay ? last : (last + 1) % among.size());
  }

  private void connect(InetSocketAddress address) {
    ChannelFuture connecting = environment.connect(this, address);
    attempt = connecting.channel();
    connecting.addListener(
        done -> {
          if (done.isSuccess() || state != State.DIALLING) {
            return;
          }
          if (redial) {
            dial();
          } else {
            fail(reason(address, done.cause()));
          }
        });
  }

  private void fail(String reason) {
    environment.failed(this, reason);
    attemptFailed(false);
  }

  private static String reason(InetSocketAddress address, Throwable cause) {
    String text = ConnectErrors.describe(cause);
    String where = address.getAddress().getHostAddress() + ":" + address.getPort();
    return text.contains(where) ? text : text + " (" + where + ")";
  }
}
