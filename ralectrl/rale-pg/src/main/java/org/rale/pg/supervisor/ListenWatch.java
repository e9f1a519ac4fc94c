package org.rale.pg.supervisor;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Sockets;
import org.rale.pg.rules.model.Listening;
import org.rale.pg.rules.model.Listening.Cause;
import org.rale.pg.rules.model.Listening.Gap;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.fencing.Postmaster;
import org.rale.settings.ValueSyntax;

/**
 * Compares the postmaster's sockets with listen_addresses. The poll thread calls it. The comparison
 * runs in the background, because it may look up names.
 */
final class ListenWatch {
  /** The state directory's file with the items of {@link #tried}, one on each line. */
  private static final String TRIED = "restarted-for";

  /** The result for one run of the server, whose sockets never change. */
  private record Finding(Postmaster server, List<InetSocketAddress> sockets, Listening listening) {}

  private final Host host;
  private final Executor background;
  private final Interval interval = new Interval(2000);

  /** The items for which the server was restarted, and which it has not served since. */
  private final Set<String> tried = ConcurrentHashMap.newKeySet();

  /** What each name last stood for, so that an outage of DNS is no finding. */
  private final Map<String, List<InetAddress>> resolved = new HashMap<>();

  private @Nullable Postmaster watched;
  private volatile @Nullable Finding last;
  private volatile boolean running;

  ListenWatch(Host host, Executor background) {
    this.host = host;
    this.background = background;
    tried.addAll(Disk.read(host.state(TRIED)).lines().toList());
  }

  /** Returns what is known of this run of the server, and looks again if that is due. */
  Listening poll(Postmaster postmaster, Server server) {
    // A postmaster that is starting or stopping may have only some of its sockets.
    if (!(server instanceof Server.Unavailable)
        && !running
        && (interval.due() || !postmaster.equals(watched))) {
      watched = postmaster;
      running = true;
      long pid = Disk.readNumber(host.state("postmaster"));
      background.execute(() -> {
        last = compare(postmaster, Path.of("/proc/" + pid));
        running = false;
      });
    }
    Finding known = last;
    if (known == null || !known.server().equals(postmaster)) {
      return Listening.COMPLETE;
    }
    return new Listening(
        known.listening().gaps().stream()
            .map(gap ->
                gap.cause() == Cause.LATE && tried.contains(gap.item())
                    ? new Gap(gap.item(), Cause.STILL_LATE)
                    : gap)
            .toList(),
        known.listening().loopbackOnly());
  }

  /** Notes that the server is restarted for these items, for the next agent too. */
  void noteRebind(List<String> items) {
    tried.addAll(items);
    save();
  }

  private Finding compare(Postmaster postmaster, Path process) {
    Finding known = last;
    List<InetSocketAddress> sockets =
        known != null && known.server().equals(postmaster) && !known.sockets().isEmpty()
            ? known.sockets()
            : Sockets.listening(process);
    if (sockets.isEmpty()) {
      return new Finding(postmaster, sockets, Listening.COMPLETE);
    }
    ListenGaps comparison = new ListenGaps(sockets, Sockets::canBind);
    List<Gap> gaps = new ArrayList<>();
    List<String> items = ValueSyntax.list(host.settings().listenAddresses().replace("\"", ""));
    items.forEach(this::resolve);
    for (String item : items) {
      List<InetAddress> addresses = resolved.getOrDefault(item, List.of());
      // An unknown name may have been known when an earlier agent started the server.
      if (!addresses.isEmpty() || !hasUnexplained(sockets)) {
        comparison.of(addresses).ifPresent(cause -> gaps.add(new Gap(item, cause)));
      }
    }
    if (tried.retainAll(gaps.stream().map(Gap::item).toList())) {
      save();
    }
    return new Finding(
        postmaster, sockets, new Listening(List.copyOf(gaps), comparison.isLoopbackOnly()));
  }

  private boolean hasUnexplained(List<InetSocketAddress> sockets) {
    return sockets.stream()
        .map(InetSocketAddress::getAddress)
        .anyMatch(bound ->
            bound.isAnyLocalAddress()
                || resolved.values().stream().noneMatch(each -> each.contains(bound)));
  }

  private void resolve(String item) {
    try {
      // Whether * includes IPv6 depends on the machine.
      resolved.put(item, List.of(InetAddress.getAllByName(item.equals("*") ? "0.0.0.0" : item)));
    } catch (UnknownHostException e) {
      // The last answer stays.
    }
  }

  private synchronized void save() {
    try {
      Disk.replace(host.state(TRIED), String.join("\n", tried));
    } catch (IOException e) {
      host.log().warn("could not record a restart: " + OperationException.of(e).text());
    }
  }
}
