package org.rale.process.lab.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.process.lab.Fault;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PatroniCluster;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Server;

/**
 * Times each command and HTTP path of rale-pg, and its counterpart in Patroni or pgBackRest. Some
 * of Patroni's commands return before their work is done, so a change is timed until it shows.
 */
final class Commands {
  private static final String ROW = "%-16s %-6s %9s %9s %6s%n";
  private static final String COPY = Server.VOLUME + "/copy";

  /** Without the laboratory's options, the launcher chooses the class archive, as for a user. */
  private static final String PRELUDE =
      """
      unset RALE_PG_JAVA_OPTS
      export RALE_PG_CONFIG=%s PATRONICTL_CONFIG_FILE=patroni.yml
      backrest() { pgbackrest --no-config --stanza=main --repo1-path=%s "$@"; }
      tuned="--log-level-file=off --process-max=$((($(nproc) + 1) / 2))"
      await() { until [ "$(psql -XAtc "$1")" = t ]; do sleep 0.05; done; }
      now=$(date +%%FT%%T.%%6N%%z) n=$((RANDOM + 1000)) copy=%s TIMEFORMAT=%%R
      """
          .formatted(Server.AGENT_CONF, Dimension.REPOSITORY, COPY);

  private final String size;
  private final Map<String, Duration> ours = new LinkedHashMap<>();
  private final Map<String, Duration> theirs = new LinkedHashMap<>();

  /**
   * @param size small or large
   */
  Commands(String size) {
    this.size = size;
  }

  static void printHeader() {
    System.out.printf(ROW, "feature", "size", "RALE ms", "peer ms", "ratio");
  }

  void print() {
    ours.forEach((feature, time) -> {
      Duration peer = theirs.get(feature);
      System.out.printf(
          ROW,
          feature,
          size,
          figure(time.toNanos() / 1e6),
          peer == null ? "" : figure(peer.toNanos() / 1e6),
          peer == null ? "" : figure((double) peer.toNanos() / time.toNanos()));
    });
  }

  private static String figure(double value) {
    return String.format(Locale.ROOT, value < 10 ? "%.2f" : "%.0f", value);
  }

  List<String> settings() {
    List<String> settings = new ArrayList<>(List.of("archive_mode = 'on'"));
    if (isLarge()) {
      Stream.of(Dimension.SESSIONS, Dimension.SLOTS)
          .forEach(each -> settings.addAll(each.settings(each.largest())));
    }
    return settings;
  }

  private boolean isLarge() {
    return size.equals("large");
  }

  /** Call it for a cluster of each system. */
  void measure(PgCluster cluster) {
    Run run = new Run(cluster);
    Fault quiet = cluster.load().rest();
    if (run.isRale) {
      // As on a machine with the package, the commands then find raled's control socket.
      String link =
          "mkdir -p .config/rale; ln -s " + Machine.RALED_CONF + " .config/rale/raled.conf";
      cluster.machines().forEach(machine -> machine.shell(link));
      Dimension.BACKUPS.grow(cluster, isLarge() ? Dimension.BACKUPS.largest() : 1);
      // Patroni would overwrite these rules, and drop these slots.
      run.grow(Dimension.RULES, Dimension.SLOTS);
    }
    run.grow(Dimension.DATABASES, Dimension.SESSIONS);
    run.queries();
    run.paths();
    if (run.isRale) {
      run.backups();
    }
    quiet.heal();
    run.changes();
  }

  private final class Run {
    private final PgCluster cluster;
    private final boolean isRale;
    private final Map<String, Duration> times;

    Run(PgCluster cluster) {
      this.cluster = cluster;
      isRale = !(cluster instanceof PatroniCluster);
      times = isRale ? ours : theirs;
    }

    void grow(Dimension... dimensions) {
      if (isLarge()) {
        Stream.of(dimensions).forEach(each -> each.grow(cluster, each.largest()));
      }
    }

    void queries() {
      Server primary = cluster.primary();
      command("list", primary, 5, "rale-pg list", "patronictl list");
      command("status", primary, 5, "rale-pg status -o json", "patronictl list -f json");
      command("check", primary, 5, "rale-pg check || [ $? = 1 ]", null);
      command("history", primary, 5, "rale-pg history", "patronictl history");
      command("client-config", primary, 5, "rale-pg client-config libpq", "patronictl dsn");
      if (isRale) {
        primary.shell(PRELUDE + "rale-pg config import --yes");
      }
      command("config show", primary, 5, "rale-pg config show", "patronictl show-config");
    }

    void paths() {
      String agent = "http://" + cluster.primary().address() + ":8008";
      for (String path : List.of("/primary", "/patroni", "/cluster")) {
        path(path, agent + path);
      }
      if (isRale) {
        Machine witness = cluster.witness();
        Throughput.runAsInstalled(witness);
        witness.shell(
            """
            ralectrl ROLE add viewer
            ralectrl ROLE grant viewer read
            ralectrl USER add dba --role viewer <<<'page secret'
            """);
        String raled = "-k -u 'dba:page secret' https://127.0.0.1:2379";
        path("/metrics", raled + "/metrics");
        path("status page", raled + "/");
      } else {
        path("/metrics", agent + "/metrics");
      }
    }

    /** pgBackRest runs on the same machine, with the options that rale-pg chooses. */
    void backups() {
      Server primary = cluster.primary();
      time(theirs, "backup list", primary, 3, "backrest info");
      time(ours, "backup list", primary, 3, "rale-pg backup list");
      // Otherwise only rale-pg's backup would have to expire the forged segments.
      primary.shell("find " + Dimension.REPOSITORY + "/archive -mindepth 3 -empty -delete");
      time(
          theirs,
          "backup take",
          primary,
          1,
          "backrest $tuned backup --type=full --start-fast --compress-type=zst --compress-level=1"
              + " --repo1-retention-full=2 --pg1-socket-path=$PGHOST --pg1-path="
              + Server.DATA);
      time(ours, "backup take", primary, 1, "rale-pg backup take --full --yes");
      String remove = "pg_ctl stop -m immediate -D %1$s/data; rm -r %1$s".formatted(COPY);
      time(
          theirs,
          "restore --into",
          primary,
          1,
          """
          backrest $tuned restore --archive-mode=off --pg1-path=$copy/data
          pg_ctl start -D $copy/data -l $copy/log -o "-k $copy -c listen_addresses= -c hot_standby=off"
          PGHOST=$copy await 'select true'\
          """);
      primary.shell(remove);
      time(ours, "restore --into", primary, 1, "rale-pg restore --to latest --into $copy");
      primary.shell(remove);
    }

    void changes() {
      Server primary = cluster.primary();
      Server standby = cluster.standby();
      command(
          "reload",
          standby,
          3,
          "rale-pg reload --all --yes",
          "patronictl reload main --force; await \"select pg_conf_load_time() > '$now'\"");
      command(
          "pause, resume",
          primary,
          3,
          "rale-pg pause; rale-pg resume",
          "patronictl pause --wait; patronictl resume --wait");
      String streams =
          "; await \"select pg_postmaster_start_time() > '$now' and status = 'streaming'"
              + " from pg_stat_wal_receiver\"";
      command(
          "restart",
          standby,
          1,
          "rale-pg restart --yes --node " + standby + streams,
          "patronictl restart main --force " + standby + streams);
      cluster.awaitHealthy();
      command(
          "reinit",
          standby,
          1,
          "rale-pg reinit --yes" + streams,
          "patronictl reinit main --force --wait " + standby + streams);
      cluster.awaitHealthy();
      // These slots have no clients, so the new clone lacks the WAL for their copies.
      primary.sql(
          "select pg_drop_replication_slot(slot_name) from pg_replication_slots"
              + " where slot_name ^@ 'client'");
      String writes = "; await 'select not pg_is_in_recovery()'; psql -Xc 'select txid_current()'";
      command(
          "switchover",
          standby,
          1,
          "rale-pg switchover --yes" + writes,
          "patronictl switchover --force --leader " + primary + " --candidate " + standby + writes);
      cluster.awaitHealthy();
      // It comes last, because the agents then test the new files in the background.
      command(
          "config set",
          cluster.standby(),
          1,
          "rale-pg config set work_mem=$n --yes",
          "patronictl edit-config -p work_mem=$n --force;"
              + " await \"select setting = '$n' from pg_settings where name = 'work_mem'\"");
    }

    private void command(
        String feature, Server server, int rounds, String rale, @Nullable String patroni) {
      String script = isRale ? rale : patroni;
      if (script != null) {
        time(times, feature, server, rounds, script);
      }
    }

    private void time(
        Map<String, Duration> into, String feature, Server server, int rounds, String script) {
      String timed = PRELUDE + "time {\n" + script + "\n}";
      note(
          into,
          feature,
          Stream.generate(() -> server.shell(timed))
              .limit(rounds)
              .map(output -> output.substring(output.lastIndexOf('\n') + 1)));
    }

    /** curl keeps its connection where the server lets it. */
    private void path(String feature, String target) {
      String script = "curl -fsS -w '%{stderr}%{time_total}\\n' " + target + "#[1-200] >/dev/null";
      note(times, feature, cluster.witness().shell(script).lines());
    }

    private void note(Map<String, Duration> into, String feature, Stream<String> seconds) {
      Duration median =
          PgFailoverBench.median(seconds.map(each -> Duration.parse("PT" + each + "S")).toList());
      System.err.printf(
          "  %s, %s, %s: %s ms%n",
          feature, size, into == ours ? "RALE" : "peer", figure(median.toNanos() / 1e6));
      into.put(feature, median);
    }
  }
}
