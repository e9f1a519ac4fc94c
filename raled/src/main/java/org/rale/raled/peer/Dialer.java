package org.rale.raled.peer;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ConnectTimeoutException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raled.io.ConnectErrors;
import org.rale.raled.io.HostResolver;
import org.rale.raled.security.Layers;

/**
 * Keeps a link to one member: dials it, and dials again when the attempt fails or the link breaks.
 * A member that may have moved has several {@link PeerRoute}s, which are tried in turn. Confined to
 * the peer event loop.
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

  /**
   * How often each address of the recorded location must fail before another location is tried. A
   * link there leads to a new entry in the membership, which one lost packet must not cause.
   */
  static final int RECORDED_ROUNDS = 3;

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
     * The member is taken to be at this address, which may have changed. Called for each attempt at
     * its recorded location, and for each link that opens at another one.
     */
    void found(Dialer dialer, InetAddress address);

    /** Connects to the address. The channel starts the handshake itself once it is connected. */
    ChannelFuture connect(Dialer dialer, InetSocketAddress address);

    void failed(Dialer dialer, String reason);

    @Nullable ScheduledFuture<?> schedule(Runnable work, long delayMs);
  }

  private final Environment environment;
  private final Backoff backoff;
  private Member member;
  private List<PeerRoute> routes;

  /** The route of the link or of the current attempt; while waiting, that of the next attempt. */
  private PeerRoute route;

  /** How many attempts in a row have failed on that route. */
  private int failures;

  private State state = State.WAITING;
  private @Nullable ScheduledFuture<?> retry;
  private @Nullable Channel attempt;

  /** Whether {@link #heardAgain} has cancelled the current attempt in favour of a new one. */
  private boolean redial;

  /** Whether the current attempt is such a new one. */
  private boolean redialled;

  /** Counts the lookups, to tell the answer that the current attempt waits for from older ones. */
  private int lookups;

  /**
   * @param locations where to dial, in this order; the member's own is among them
   */
  Dialer(Member member, List<Location> locations, Environment environment, RandomGenerator random) {
    this.member = member;
    this.routes = locations.stream().map(PeerRoute::new).toList();
    this.route = routes.getFirst();
    this.environment = environment;
    this.backoff = new Backoff(random);
  }

  Member member() {
    return member;
  }

  /** Where the link or the current attempt leads. */
  Location location() {
    return route.location;
  }

  boolean isAtRecordedLocation() {
    return route.location.equals(member.location());
  }

  /**
   * Takes over the member's locations from a new view. Returns false if this dialer and its link
   * must be replaced, because its location is no longer wanted, or another one now comes first.
   *
   * @param hasOtherLink whether the nodes stay linked without this dialer's link
   */
  boolean adopt(Member next, List<Location> locations, boolean hasOtherLink) {
    if (!locations.contains(route.location)) {
      return false;
    }
    member = next;
    Location first = locations.getFirst();
    if (!first.equals(routes.getFirst().location) && !first.equals(route.location)) {
      return isLinked() && !hasOtherLink;
    }
    List<PeerRoute> before = routes;
    routes = locations.stream().map(this::routeTo).toList();
    if (!before.containsAll(routes)) {
      // The member may have started since the attempt began, whose failure would prove nothing.
      failures = 0;
      redialled = false;
      heardAgain();
    }
    return true;
  }

  private PeerRoute routeTo(Location location) {
    return routes.stream()
        .filter(known -> known.location.equals(location))
        .findFirst()
        .orElseGet(() -> new PeerRoute(location));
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
    return route.leftOut;
  }

  /** Called when this layer has failed. Returns whether attempts have used it until now. */
  boolean leaveOut(Layers.Layer layer) {
    return route.leftOut.add(layer);
  }

  /**
   * Switches between all layers and none, after the other node has rejected this attempt's choice.
   */
  void toggleLayers() {
    if (route.leftOut.isEmpty()) {
      route.leftOut.addAll(EnumSet.allOf(Layers.Layer.class));
    } else {
      route.leftOut.clear();
    }
  }

  /**
   * Dials a second link with the current security settings. Once open, it replaces the existing
   * link; if it fails, the existing link stays.
   */
  void renew() {
    InetAddress address = route.lastAddress();
    if (state == State.LINKED && address != null) {
      route.leftOut.clear();
      environment.connect(this, new InetSocketAddress(address, route.location.dstorePort()));
    }
  }

  boolean isLinked() {
    return state == State.LINKED;
  }

  void linkOpened() {
    state = State.LINKED;
    attempt = null;
    failures = 0;
    route.attemptEnded(false);
    InetAddress address = route.lastAddress();
    if (!isAtRecordedLocation() && address != null) {
      environment.found(this, address);
    }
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
      route.attemptEnded(true);
      countFailure();
      if (refused) {
        backoff.slowest();
      }
      scheduleRetry();
    }
  }

  /** Keeps the next attempt on the present route, although the current one is about to fail. */
  void stay() {
    failures = -1;
  }

  /** Turns to the next route when every address of this one has failed. */
  private void countFailure() {
    if (++failures >= (isAtRecordedLocation() ? RECORDED_ROUNDS : 1) * Math.max(1, route.size())) {
      failures = 0;
      route = routes.get((routes.indexOf(route) + 1) % routes.size());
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
    redialled = redial;
    redial = false;
    int lookup = ++lookups;
    PeerRoute dialled = route;
    environment.resolve(dialled.location.host(), answer -> resolved(dialled, lookup, answer));
    if (isLookingUp(lookup) && dialled.size() > 0) {
      environment.schedule(() -> dialKnown(lookup), LOOKUP_TIMEOUT_MS);
    }
  }

  private boolean isLookingUp(int lookup) {
    return state == State.DIALLING && lookup == lookups && attempt == null;
  }

  private void resolved(PeerRoute dialled, int lookup, HostResolver.Answer answer) {
    switch (answer) {
      case HostResolver.Answer.Found(List<InetAddress> addresses) -> {
        dialled.resolved(addresses);
        dialKnown(lookup);
      }
      case HostResolver.Answer.Unknown(String reason)
          when dialled.size() == 0 && isLookingUp(lookup) ->
          fail(reason);
      case HostResolver.Answer.Unknown _ -> dialKnown(lookup);
    }
  }

  /** Dials an address that is known, unless that was done while the lookup went on. */
  private void dialKnown(int lookup) {
    if (isLookingUp(lookup) && route.size() > 0) {
      InetAddress address = route.nextAddress();
      if (isAtRecordedLocation()) {
        environment.found(this, address);
      }
      connect(new InetSocketAddress(address, route.location.dstorePort()));
    }
  }

  private void connect(InetSocketAddress address) {
    ChannelFuture connecting = environment.connect(this, address);
    attempt = connecting.channel();
    connecting.addListener(done -> {
      if (done.isSuccess() || state != State.DIALLING) {
        return;
      }
      if (redial) {
        if (redialled) {
          // Datagrams from a member's new address would otherwise keep the old one in use.
          countFailure();
        }
        dial();
      } else {
        if (done.cause() instanceof ConnectTimeoutException) {
          // The kernel has repeated this attempt already, so it counts for all rounds.
          failures += RECORDED_ROUNDS - 1;
        }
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
