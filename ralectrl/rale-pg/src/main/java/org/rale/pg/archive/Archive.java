package org.rale.pg.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Wal;
import org.rale.text.Shell;

/**
 * Controls how recovery uses the WAL archive, through scripts/postgresql/restore. It is
 * thread-safe.
 */
public final class Archive {
  private static final String FATAL_MARK = "restore-fatal";
  private static final int FETCH_SECONDS = 30;

  /** A start waits this long for a history file, and then does without it. */
  private static final int HISTORY_SECONDS = 5;

  private static final int MAX_SCANNED = 10_000;

  private final Host host;
  private final Path script;
  private final AtomicInteger scans = new AtomicInteger();
  private final AtomicLong highest = new AtomicLong();
  private String limit = "";
  private volatile long clusterTimeline = -1;
  private volatile boolean standbyData;
  private volatile boolean off;

  public Archive(Host host, Path script) {
    this.host = host;
    this.script = script;
    this.off = Files.exists(host.state("restore-off"));
    updateLimit();
  }

  /** Hides history files above the cluster's timeline from recovery. */
  public void observe(ClusterState cluster) {
    clusterTimeline = cluster.position().timeline();
    updateLimit();
  }

  /** The part of {@link #observe} that reads the data disk, which the main thread must not. */
  public void observeData() {
    if (clusterTimeline <= 0) {
      standbyData = host.data().role(false) == Data.Role.STANDBY;
      updateLimit();
    }
  }

  /** Records the configured restore_command; empty for none. */
  public void setCommand(String command) throws IOException {
    Disk.replace(host.state("restore_command"), command);
  }

  public boolean hasCommand() {
    return host.state("restore_command").toFile().length() > 0;
  }

  /**
   * Returns PostgreSQL's restore_command. It has one even if none is configured, because a reload
   * may add one.
   */
  public String wrapper() {
    return "test -s "
        + quote(host.state("restore_command"))
        + " && exec bash "
        + quote(script)
        + " "
        + quote(host.settings().stateDirectory())
        + " %f %p %r";
  }

  /** Returns whether restore_command has failed in a way that makes PostgreSQL exit. */
  public boolean hasFailedFatally() {
    return Files.exists(host.state(FATAL_MARK));
  }

  public void forgetFailure() throws IOException {
    Files.deleteIfExists(host.state(FATAL_MARK));
  }

  /** See {@link Command.UseArchive}. */
  public void use(boolean use) throws IOException {
    mark("restore-off", !use);
    off = !use;
  }

  /**
   * Sets whether the next recovery begins on the server's own timeline, as a diverged server's
   * must. PostgreSQL does not stop at the fork of a timeline that it has chosen at its start, so it
   * could replay the successor's WAL on top of diverged data. It does check a timeline that it
   * finds later.
   */
  public void beginOnOwnTimeline(boolean own) throws IOException {
    mark("restore-local", own);
  }

  /** Keeps the next recovery from ever leaving the server's own timeline through the archive. */
  public void stayOnOwnTimeline() throws IOException {
    Disk.overwrite(host.state("restore-local"), "always\n");
  }

  /**
   * Returns the LSN up to which the archive shows that a timeline is part of the cluster's later
   * one. That is 0 if it does not, or if the cluster has no later one yet, since a failover may be
   * under way. Before the first primary, nothing can diverge.
   */
  public long knownSharedUpTo(long timeline) throws IOException {
    long current = clusterTimeline;
    if (current == 0) {
      return Long.MAX_VALUE;
    }
    if (current <= timeline) {
      return 0;
    }
    List<Position> forks = history(current, HISTORY_SECONDS).orElse(List.of());
    return new Wal(new Position(current, Long.MAX_VALUE), forks).endOn(timeline);
  }

  private void mark(String name, boolean present) throws IOException {
    if (present) {
      Disk.overwrite(host.state(name), "");
    } else {
      Files.deleteIfExists(host.state(name));
    }
  }

  /** Kills the configured command below this startup process if the archive must not be used. */
  public void enforce(long startup) {
    if (!off) {
      return;
    }
    for (long child : Processes.children(startup)) {
      if (Processes.commandLine(child).startsWith("bash " + script + " ")) {
        ProcessHandle.of(child)
            .ifPresent(wrapper -> wrapper.descendants().forEach(ProcessHandle::destroyForcibly));
      }
    }
  }

  /** See {@link Command.ScanArchive}. */
  public void scan(long from, Executor background, Runnable whenDone) {
    if (!hasCommand()) {
      return;
    }
    scans.incrementAndGet();
    background.execute(() -> {
      try {
        scan(Math.max(2, from));
      } catch (IOException e) {
        host.log()
            .warn("could not search the archive for timelines: " + OperationException.of(e).text());
      }
      scans.decrementAndGet();
      whenDone.run();
    });
  }

  public boolean isScanning() {
    return scans.get() > 0;
  }

  /** Returns the highest timeline that a scan has found; 0 if none. */
  public long highestTimeline() {
    return highest.get();
  }

  /** Fetches a file from the archive; returns false if that fails, or if there is no command. */
  public boolean restore(String name, Path target) throws IOException {
    return restore(name, target, FETCH_SECONDS);
  }

  private boolean restore(String name, Path target, int seconds) throws IOException {
    List<String> command =
        List.of(
            "bash",
            script.toString(),
            "--any",
            host.settings().stateDirectory().toString(),
            name,
            target.toString(),
            "0".repeat(24));
    ProcessBuilder fetch = host.inheritingProcess(command).directory(host.data().path().toFile());
    return hasCommand() && new Runner(host).run(seconds, fetch, line -> true).succeeded();
  }

  private void scan(long from) throws IOException {
    for (long timeline = from; timeline < from + MAX_SCANNED; timeline++) {
      Optional<List<Position>> forks = history(timeline, FETCH_SECONDS);
      if (forks.isEmpty()) {
        return;
      }
      if (!forks.get().isEmpty()) {
        highest.accumulateAndGet(timeline, Math::max);
      }
    }
  }

  /** Returns the forks in an archived history file, if there is one. A placeholder has none. */
  private Optional<List<Position>> history(long timeline, int seconds) throws IOException {
    Path target = host.state("scanned-" + Thread.currentThread().threadId());
    boolean fetched = restore(TimelineHistory.fileName(timeline), target, seconds);
    List<Position> forks = TimelineHistory.parse(Disk.read(target));
    return Files.deleteIfExists(target) && fetched ? Optional.of(forks) : Optional.empty();
  }

  private synchronized void updateLimit() {
    // Before the first primary, only a restored backup has more to find in the archive.
    String value =
        clusterTimeline == 0 && standbyData ? "none" : Long.toString(Math.max(0, clusterTimeline));
    if (!value.equals(limit)) {
      try {
        Disk.overwrite(host.state("restore-limit"), value + " ".repeat(19 - value.length()) + "\n");
        limit = value;
      } catch (IOException e) {
        // The earlier limit stays, and the next state of the cluster tries again.
      }
    }
  }

  /** PostgreSQL expands "%" before the shell sees the command, even between quotes. */
  private static String quote(Path path) {
    return Shell.quoted(path.toString()).replace("%", "%%");
  }
}
