package org.rale.pg.supervisor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.States;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.host.Disk;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.process.Ports;
import org.rale.process.Until;

/** The servers of one of the {@link JobTests}, and the keys that the store would have. */
public final class TestCluster {
  private final Path home = scratchDirectory();
  private final Ports ports = new Ports();
  private final List<TestServer> servers = new CopyOnWriteArrayList<>();
  private final List<TestCluster> others = new ArrayList<>();
  private final Map<String, StoredValue> keys = new HashMap<>();
  private Initdb initdb = Initdb.USUAL;

  /** A guard is made to outlive its agent, and would outlive an interrupted run too. */
  private final Thread atExit = new Thread(() -> servers.forEach(TestServer::kill));

  public TestCluster() throws IOException {
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  static Path scratchDirectory() throws IOException {
    return Files.createTempDirectory(Path.of(System.getProperty("rale.jobs.scratch")), "")
        .toRealPath();
  }

  /** Returns a cluster without servers that has a store of its own, and ends with this one. */
  public TestCluster another() throws IOException {
    TestCluster other = new TestCluster();
    others.add(other);
    return other;
  }

  /** Returns a directory that all servers share, and creates it if necessary. */
  public Path shared(String name) throws IOException {
    return Files.createDirectories(home.resolve(name));
  }

  /**
   * Adds a server without a database, with these lines in its rale-pg.conf. The names are pg1, pg2
   * and so on.
   */
  public TestServer add(Installation installation, String... settings) throws Exception {
    TestServer server =
        new TestServer(
            this, shared("pg" + (servers.size() + 1)), ports.next(), installation, settings);
    servers.add(server);
    put(ClusterState.SERVER + server.name(), "conn=" + server.address());
    return server;
  }

  /** Chooses how the database of the next primary is created. */
  public void use(Initdb options) {
    initdb = options;
  }

  /** Adds a running primary without rows, with these lines in its postgresql.conf. */
  public TestServer primary(Layout layout, String... settings) throws Exception {
    return primary(Installation.CURRENT, layout, settings);
  }

  public TestServer primary(Installation installation, Layout layout, String... settings)
      throws Exception {
    TestServer server = add(installation);
    if (initdb.equals(Initdb.USUAL)) {
      Disk.copyInto(installation.template(server.host()), server.disk());
    } else {
      initdb.create(server.host(), server.data().path());
    }
    server.configure(settings);
    if (layout != Layout.PLAIN) {
      Path wal = server.data().file("pg_wal");
      Files.createSymbolicLink(wal, Files.move(wal, layout.place(server, "wal")));
    }
    server.resume();
    server.createTables();
    if (layout != Layout.PLAIN) {
      server.addTablespace(layout.place(server, "space"));
    }
    return server;
  }

  /** Adds a clone that streams. */
  public TestServer standbyOf(TestServer primary) throws Exception {
    TestServer standby = add(primary.installation());
    standby.complete(standby.cloneOf(primary, /* keep= */ false));
    standby.removeAliases(primary);
    standby.follow(primary);
    return standby;
  }

  /**
   * Crashes a primary that has the rows "shared" and "lost", and returns its successor, with
   * "shared" and "new".
   */
  public TestServer divergeFrom(TestServer primary) throws Exception {
    primary.insert("shared");
    TestServer successor = standbyOf(primary);
    successor.promote(2);
    successor.insert("new");
    primary.insert("lost");
    primary.kill();
    return successor;
  }

  /** Like {@link #divergeFrom}, but no row is lost. */
  public TestServer failOverFrom(TestServer primary) throws Exception {
    primary.insert("shared");
    TestServer successor = standbyOf(primary);
    primary.stop();
    successor.promote(2);
    successor.insert("new");
    return successor;
  }

  TestServer leader() {
    return servers.stream()
        .filter(each -> each.name().equals(state().holder()))
        .findFirst()
        .orElseThrow();
  }

  public ClusterState state() {
    return new ClusterState(keys, null);
  }

  public void put(String path, String value) {
    keys.put(path, new StoredValue(1, value));
  }

  public void remove(String path) {
    keys.remove(path);
  }

  public void put(Cutover cutover) {
    cutover.replacing(state()).changes().forEach(change -> put(change.path(), change.value()));
  }

  /** Does what {@code rale-pg forget} does. */
  public void forget(TestServer server) {
    keys.remove(ClusterState.SERVER + server.name());
    keys.remove(ClusterState.NODE + server.name());
  }

  /** Writes the keys that the rules derive from a report. */
  void publish(TestServer server, Report report) {
    if (report.server() instanceof Server.Unavailable) {
      // One late answer must not stand while the test waits for another server.
      return;
    }
    Position end = report.data().wal().end();
    String state = "state=dead";
    if (report.server() instanceof Server.Standby standby && standby.hot()) {
      state =
          "state=replica replay=%d streaming=%d"
              .formatted(standby.replayed(), standby.streaming() ? 1 : 0);
    } else if (report.server() instanceof Server.Primary
        && state().holder().equals(server.name())) {
      state = "state=primary";
      put(Key.SYSTEM.path(), report.data().system());
      put(Key.POSITION.path(), end.encode());
      String backlog = report.notes().archived().backlog();
      if (backlog != null && !backlog.isEmpty()) {
        put(Key.ARCHIVE_BACKLOG.path(), backlog);
      }
    }
    put(
        ClusterState.NODE + server.name(),
        "%s conn=%s tl=%d lsn=%d slots=%s logical=%d"
            .formatted(
                state,
                server.address(),
                end.timeline(),
                end.lsn(),
                String.join(",", report.notes().slots().names()),
                report.notes().slots().failover() ? 1 : 0));
    put(
        ClusterState.DETAIL + ClusterState.NODE + server.name(),
        States.details(report.notes().inventory()));
  }

  /** Returns the end of each server's log. */
  public String logs() {
    StringBuilder text = new StringBuilder();
    for (TestServer server : servers) {
      List<String> lines = Disk.read(server.host().state("postgresql.log")).lines().toList();
      lines
          .subList(Math.max(0, lines.size() - 15), lines.size())
          .forEach(line -> text.append("        %s: %s\n".formatted(server.name(), line)));
    }
    return text.toString();
  }

  public void close() throws IOException {
    for (TestCluster other : others) {
      other.close();
    }
    servers.forEach(TestServer::kill);
    Runtime.getRuntime().removeShutdownHook(atExit);
    ports.close();
    // An archive_command may outlive its postmaster for a moment.
    Until.holds(
        home + " is deleted",
        () -> {
          Disk.delete(home);
          return true;
        });
  }
}
