package org.rale.pg.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.LsnRanges;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Segments;
import org.rale.pg.server.session.Source;

/**
 * One search for inherited segments that a primary cannot archive: in the archive itself, because
 * the backlog lags behind the archiver, and then on the servers. It runs in the background.
 */
record SegmentSearch(Host host, Archiving.Restorer archive, Segments segments, String system) {
  /** The most segments that one search handles. */
  private static final int BATCH = 16;

  private interface Copier {
    void copy(String name, Path target) throws IOException, OperationException;
  }

  /**
   * Copies absent segments into pg_wal, and returns those that the archive has after all.
   *
   * @param failed segments in pg_wal that archive_command has failed for
   * @param absent the WAL that is not in pg_wal
   */
  List<String> run(List<String> failed, LsnRanges absent, List<AgentReport> standbys) {
    // PostgreSQL removes such a file after a crash. None of its processes has this number.
    Path scratch = inWal("xlogtemp." + ProcessHandle.current().pid());
    try {
      try {
        List<String> archived = findInArchive(failed, absent, scratch);
        if (archived.isEmpty() && !absent.isEmpty()) {
          collect(absent, standbys, scratch);
        }
        return archived;
      } finally {
        Files.deleteIfExists(scratch);
      }
    } catch (IOException e) {
      host.log()
          .warn(
              "could not search for WAL that the archive lacks: "
                  + OperationException.of(e).text());
      return List.of();
    }
  }

  /** Segments are archived in order, so each search ends at the first one that is not there. */
  private List<String> findInArchive(List<String> failed, LsnRanges absent, Path scratch)
      throws IOException {
    List<String> found = new ArrayList<>();
    for (String name : failed) {
      if (found.size() == BATCH
          || !restore(name, scratch)
          || Files.mismatch(scratch, inWal(name)) >= 0) {
        break;
      }
      found.add(name);
    }
    for (LsnRanges.Range range : absent.ranges()) {
      for (long lsn = range.from();
          lsn < range.to() && found.size() < BATCH && restore(segments.nameAt(lsn), scratch);
          lsn += segments.size()) {
        found.add(segments.nameAt(lsn));
      }
    }
    return found;
  }

  private boolean restore(String name, Path scratch) throws IOException {
    Files.deleteIfExists(scratch);
    return hasRoom() && archive.restore(name, scratch) && segments.matches(scratch, name, system);
  }

  private void collect(LsnRanges absent, List<AgentReport> standbys, Path scratch)
      throws IOException {
    Path saved = host.data().file(UnarchivedWal.DIRECTORY);
    List<String> own = segments.select(Disk.list(saved).stream().map(Disk::name).toList(), absent);
    boolean copied =
        install(own, (name, target) -> Files.copy(saved.resolve(name), target), scratch);
    for (AgentReport standby : standbys) {
      Address address = standby.address();
      if (address != null) {
        Source source = new Source(host, new Runner(host), address);
        // A segment that the standby has not replayed may be incomplete.
        LsnRanges wanted =
            absent.minus(segments.floor(Math.max(0, standby.replayed())), LsnRanges.OPEN);
        copied =
            copied
                || download(standby.name(), source, "pg_wal", wanted, scratch)
                || download(standby.name(), source, UnarchivedWal.DIRECTORY, absent, scratch);
      }
    }
  }

  private boolean download(
      String server, Source source, String directory, LsnRanges wanted, Path scratch)
      throws IOException {
    try {
      return install(
          segments.select(source.listSegments(directory), wanted),
          (name, target) -> source.download(directory + "/" + name, segments.size(), target),
          scratch);
    } catch (OperationException e) {
      host.log()
          .warn(
              "could not search %s on %s for WAL that the archive lacks: %s"
                  .formatted(directory, server, e.text()));
      return false;
    }
  }

  private boolean install(List<String> names, Copier copier, Path scratch) throws IOException {
    int installed = 0;
    for (String name : names) {
      if (installed == BATCH || !hasRoom()) {
        break;
      }
      Files.deleteIfExists(scratch);
      try {
        copier.copy(name, scratch);
      } catch (OperationException e) {
        host.log().warn("could not fetch " + name + " for the archive: " + e.text());
        break;
      }
      if (segments.matches(scratch, name, system)) {
        Disk.sync(scratch);
        Disk.rename(scratch, inWal(name));
        host.log().info("fetched " + name + ", which the archive lacks");
        installed++;
      }
    }
    return installed > 0;
  }

  /** The primary must stay writable. */
  private boolean hasRoom() {
    return inWal("").toFile().getUsableSpace() > BATCH * segments.size();
  }

  private Path inWal(String name) {
    return host.data().file("pg_wal").resolve(name);
  }
}
