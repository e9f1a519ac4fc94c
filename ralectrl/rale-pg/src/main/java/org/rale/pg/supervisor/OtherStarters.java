package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.DebianCluster;
import org.rale.pg.managers.Managers;
import org.rale.pg.managers.Program;

/**
 * Finds anything else that starts PostgreSQL on the data directory. Such a server would accept
 * writes beside the primary, at the next boot if not now.
 */
final class OtherStarters {
  private final Host host;
  private final Path data;

  OtherStarters(Host host) {
    this.host = host;
    this.data = host.data().path();
  }

  /**
   * Fails if there is one. What starts PostgreSQL is reported before a running server, because
   * stopping that would help only until the next boot.
   */
  void requireNone(Supplier<@Nullable ClusterState> cluster)
      throws IOException, OperationException {
    // First, because a manager would only restart what is stopped.
    requireNone(problems(managers().running()));
    stopSecondPrimary(cluster);
    requireNone(atBoot());
    long pid = otherPostmaster();
    if (pid > 0) {
      Matcher unit =
          Pattern.compile("(?m)/(postgres[^/]*\\.service)$").matcher(Processes.read(pid, "cgroup"));
      String stop =
          unit.find()
              ? "systemctl stop " + unit.group(1)
              : host.program("pg_ctl") + " -D " + data + " -m fast stop";
      throw new OperationException(
          "PostgreSQL is already running in %s, process %s, and rale-pg did not start it"
              .formatted(data, pid),
          "stop it, so that rale-pg can start it: " + stop);
    }
  }

  private static void requireNone(List<String> problems) throws OperationException {
    if (!problems.isEmpty()) {
      throw new OperationException(problems.getFirst());
    }
  }

  private Managers managers() {
    return new Managers(data, host.settings().file());
  }

  /** {@code DirectoryLocks} keeps other agents away, and waits for one that is about to end. */
  private static List<String> problems(List<Managers.Manager> managers) {
    return managers.stream()
        .filter(each -> each.program() != Program.RALE_PG)
        .map(each -> each.problem() + ". " + each.remedy())
        .toList();
  }

  private List<String> atBoot() {
    List<String> found = new ArrayList<>(problems(managers().atBoot()));
    for (DebianCluster each : DebianCluster.all()) {
      if (each.has(data) && each.startsAtBoot()) {
        found.add(
            "Debian starts its cluster %1$s/%2$s on %3$s at boot (%4$s says %5$s), and it would accept writes beside the primary. Run as root: pg_ctlcluster %1$s %2$s stop; echo disabled >%4$s"
                .formatted(
                    each.version(),
                    each.name(),
                    data,
                    each.directory().resolve("start.conf"),
                    each.start()));
      }
    }
    return found;
  }

  /** Returns warnings about managers that have appeared since the agent's start. */
  List<Problem> managerWarnings() {
    return Stream.concat(problems(managers().running()).stream(), atBoot().stream())
        .map(text -> Problem.of(ProblemCode.OTHER_MANAGER, text))
        .toList();
  }

  /**
   * Keeps Debian's tools from deleting the data. They still know a database that was configured by
   * hand, or adopted by release 0.3.
   *
   * @return warnings about what is left to do, and about edits that have no effect
   */
  List<Problem> withdrawFromDebian() throws IOException {
    List<Problem> warnings = new ArrayList<>();
    for (DebianCluster each : DebianCluster.all()) {
      boolean ours = each.has(data);
      if (ours && each.isKnown()) {
        withdraw(each);
      }
      if (ours && each.isKnown()) {
        each.warning(host.settings().file())
            .ifPresent(text -> warnings.add(Problem.of(ProblemCode.OTHER_MANAGER, text)));
      } else if (ours || each.port().equals(Integer.toString(host.settings().address().port()))) {
        each.ignoredEdit(data)
            .ifPresent(file ->
                warnings.add(
                    Problem.of(
                        ProblemCode.CONFIG_EDIT_IGNORED,
                        "the edit of " + file + " has no effect",
                        "repeat it in "
                            + data
                            + ", then touch "
                            + each.directory()
                            + "/start.conf")));
      }
    }
    return warnings;
  }

  private void withdraw(DebianCluster cluster) throws IOException {
    String edit =
        cluster
            .ignoredEdit(data)
            .map(file -> ", and the last edit of " + file + " had no effect")
            .orElse("");
    for (DebianCluster.Step step : cluster.withdrawal(host.settings().file())) {
      if (!Files.isWritable(step.directory())
          || !new Runner(host).run(30, step.command().toArray(String[]::new)).succeeded()) {
        break;
      }
    }
    if (!cluster.isKnown()) {
      host.log()
          .info(
              "%s is withdrawn from Debian's tools, which could delete it. Its configuration is in %s%s"
                  .formatted(cluster, data, edit));
    }
  }

  /** Returns the ID of a running postmaster that no rale-pg has started; 0 if there is none. */
  private long otherPostmaster() {
    long pid = Disk.readNumber(data.resolve("postmaster.pid"));
    return Processes.isPostgres(pid, data)
            && !Processes.commandLine(pid).contains(" " + Starter.SIGNATURE + " ")
        ? pid
        : 0;
  }

  private void stopSecondPrimary(Supplier<@Nullable ClusterState> cluster) throws IOException {
    long pid = otherPostmaster();
    if (pid == 0 || Files.exists(data.resolve("standby.signal"))) {
      return;
    }
    ClusterState state = cluster.get();
    if (state != null
        && state.has(Key.PRIMARY)
        && !state.holder().equals(host.settings().node())
        && state.get(Key.SYSTEM).value().equals(DataDirectory.system(data))) {
      host.log()
          .error(
              ("a PostgreSQL that rale-pg did not start, process %s, accepts writes in %s beside"
                      + " the primary, %s: stopping it")
                  .formatted(pid, data, state.holder()));
      Processes.killPostgres(data);
    }
  }
}
