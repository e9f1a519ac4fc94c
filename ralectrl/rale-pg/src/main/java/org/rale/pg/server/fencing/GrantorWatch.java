package org.rale.pg.server.fencing;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Uptime;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.session.SessionSettings;

/**
 * Finds the standbys that the guard cannot ask for the short lease. The guard stops calling when
 * fast failover is suspended because of them, so this class then calls until they answer. Only the
 * poll thread uses it, except for {@link #observe}.
 */
public final class GrantorWatch {
  private static final long UNANSWERED_MS = 10_000;
  private static final int CALL_SECONDS = 5;

  private final Host host;
  private final Executor background;
  private final Interval checkInterval = new Interval(1000);
  private final Interval callInterval = new Interval(CALL_SECONDS * 1000L);
  private final Map<Address, Problem> unreachable = new ConcurrentHashMap<>();
  private Map<Address, Long> askedSince = Map.of();
  private List<Address> called = List.of();
  private volatile ClusterState cluster = ClusterState.EMPTY;

  GrantorWatch(Host host, Executor background) {
    this.host = host;
    this.background = background;
  }

  public void observe(ClusterState state) {
    cluster = state;
  }

  public Set<Address> unreachable() {
    return Set.copyOf(unreachable.keySet());
  }

  /** See {@link Server.Primary#granting}. */
  public Set<Address> granting() {
    ClusterState known = cluster;
    return known.term() != 0
        ? Set.of()
        : called.stream()
            .filter(each -> grants(each, known.get(Key.PRIMARY).revision()))
            .collect(Collectors.toSet());
  }

  private boolean grants(Address address, long term) {
    String[] words = lastAnswer(address);
    return words.length > 1
        && Text.number(words[1]) == term
        && Uptime.now() - Text.number(words[0]) < Action.ShortLease.LENGTH_MS;
  }

  /**
   * Updates {@link #unreachable}, and returns a warning for each.
   *
   * @param grantors the standbys that the guard is calling
   */
  List<Problem> check(List<Address> grantors) {
    called = grantors;
    if (checkInterval.due()) {
      Map<Address, Long> asked = new HashMap<>();
      grantors.forEach(each -> asked.put(each, askedSince.getOrDefault(each, Uptime.now())));
      askedSince = asked;
      asked.forEach(this::readAnswer);
      unreachable.keySet().removeIf(each -> !asked.containsKey(each) && !isOwnStandby(each));
    }
    if (!unreachable.isEmpty() && callInterval.due()) {
      unreachable().stream()
          .filter(address -> !grantors.contains(address))
          .forEach(address -> background.execute(() -> call(address)));
    }
    return List.copyOf(unreachable.values());
  }

  private boolean isOwnStandby(Address address) {
    ClusterState known = cluster;
    return host.settings().policy().fast()
        && known.holder().equals(host.settings().node())
        && known.members().stream().anyMatch(member -> address.equals(member.address()));
  }

  /** Reads the file that scripts/postgresql/guard-caller documents. */
  private String[] lastAnswer(Address address) {
    return Disk.read(host.state("grant." + address)).split("\n")[0].strip().split(" ", 3);
  }

  private void readAnswer(Address address, long since) {
    String[] words = lastAnswer(address);
    long answeredAt = Text.number(words[0]);
    long limitMs = UNANSWERED_MS + host.pauseToleranceMs();
    if (Uptime.now() - Math.max(since, answeredAt) >= limitMs) {
      Problem warning =
          Problem.of(
              ProblemCode.FAST_FAILOVER_UNREACHABLE,
              "fast failover needs a replication connection to the standby at %s (%s)"
                  .formatted(address, words.length > 2 ? words[2] : "no answer"),
              "check its address, its pg_hba.conf and max_wal_senders");
      if (unreachable.put(address, warning) == null) {
        host.log().warn(warning.text());
      }
    } else if (answeredAt >= since) {
      unreachable.remove(address);
    }
  }

  private void call(Address address) {
    String connection =
        host.conninfo(
            address,
            "replication=true connect_timeout=2 "
                + SessionSettings.parameter(
                    SessionSettings.ofAnyRole(host.version()).loginOptions()));
    try {
      if (new Runner(host)
          .run(CALL_SECONDS, host.program("psql"), "-Xw", "-d", connection, "-c", "IDENTIFY_SYSTEM")
          .succeeded()) {
        unreachable.remove(address);
      }
    } catch (IOException e) {
      // The guard could not start psql either.
    }
  }
}
