package org.rale.pg.supervisor;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Uptime;
import org.rale.pg.server.configuration.Configuration;
import org.rale.pg.server.configuration.Digests;
import org.rale.pg.server.configuration.EffectiveReader;
import org.rale.pg.server.configuration.LoadedSettings;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.server.session.SqlSession;

/**
 * Keeps the report on the configuration of one run of PostgreSQL up to date. The poll thread calls
 * it, and another thread reads the files, which may be large.
 */
final class ConfigurationSurvey {
  /** A change that is meant for all servers usually reaches the others within this time. */
  private static final long ROLLOUT_MS = 5000;

  private static final Pattern HASH = Pattern.compile("(?<!\\S)(\\S+)=#\\d+");

  private final Host host;
  private final Executor background;
  private final Interval interval = new Interval(2000);
  private final AtomicBoolean busy = new AtomicBoolean();
  private @Nullable Answers answers;
  private List<Object> surveyed = List.of();
  private volatile Texts texts = new Texts("", "");

  // Only the reading thread uses these.
  private final Interval keyInterval = new Interval(60_000);
  private @Nullable Digests digests;
  private @Nullable EffectiveReader reader;
  private Map<String, Object> former = Map.of();
  private final Map<String, Long> changedAt = new HashMap<>();

  private record Answers(String summary, LoadedSettings loaded, List<String> pending) {}

  /** The values of {@code settings/NAME} and of its details; empty until they are known. */
  record Texts(String summary, String details) {}

  ConfigurationSurvey(Host host, Executor background) {
    this.host = host;
    this.background = background;
  }

  Texts texts() {
    return texts;
  }

  void ask(SqlSession session, Configuration configuration) throws SQLException {
    answers =
        new Answers(
            configuration.report(session),
            LoadedSettings.read(session),
            configuration.pendingRestart());
  }

  void refresh(ClusterState cluster) {
    Answers latest = answers;
    if (latest == null || busy.get()) {
      return;
    }
    // BESIDE-0.9: it compares the plain hashes, and stores those of the same values itself.
    boolean plainHashes =
        cluster.members().stream().anyMatch(each -> each.traits().release().startsWith("0.9."));
    Map<String, String> agents = host.settings().ofCluster().values();
    List<Object> now = List.of(latest, plainHashes, agents);
    if (interval.due() || !now.equals(surveyed)) {
      surveyed = now;
      busy.set(true);
      background.execute(() -> {
        try {
          texts = survey(latest, plainHashes, agents);
        } finally {
          busy.set(false);
        }
      });
    }
  }

  private Texts survey(Answers latest, boolean plainHashes, Map<String, String> agents) {
    if (digests == null || reader == null || (digests.cipher() == null && keyInterval.due())) {
      keyInterval.postpone();
      digests = new Digests(cipher());
      reader =
          new EffectiveReader(
              host.data().path(),
              host.settings().address().host(),
              host.settings().node(),
              host.settings().replicationUser(),
              digests);
    }
    Digests keyed = digests;
    EffectiveConfiguration found = reader.read(latest.loaded, latest.pending, Instant.now());
    return new Texts(
        plainHashes ? latest.summary : withKeyedHashes(latest.summary, keyed),
        found.withChanging(changing(found, agents)).encode());
  }

  /** Anybody could test a guess against PostgreSQL's hash of a password. */
  private static String withKeyedHashes(String summary, Digests digests) {
    return HASH.matcher(summary).replaceAll(hash -> "$1=" + digests.ofSecret(hash.group()));
  }

  private @Nullable SecretCipher cipher() {
    try {
      return SecretCipher.read(host, new Runner(host));
    } catch (IOException | OperationException e) {
      return null;
    }
  }

  private Set<String> changing(EffectiveConfiguration found, Map<String, String> agents) {
    Map<String, Object> present = new HashMap<>(agents);
    Map<String, EffectiveConfiguration.Value> settings = found.settings();
    if (settings != null) {
      settings.forEach((name, value) -> present.put(name, value.text()));
    }
    found.files().forEach((topic, file) -> present.put(topic.word(), file.digest()));
    long now = Uptime.now();
    if (!former.isEmpty()) {
      Set<String> names = new HashSet<>(present.keySet());
      names.addAll(former.keySet());
      names.removeIf(name -> Objects.equals(present.get(name), former.get(name)));
      names.forEach(name -> changedAt.put(name, now));
    }
    former = present;
    changedAt.values().removeIf(at -> now - at >= ROLLOUT_MS);
    Set<String> changing = new HashSet<>(changedAt.keySet());
    changing.addAll(found.changing());
    return changing;
  }
}
