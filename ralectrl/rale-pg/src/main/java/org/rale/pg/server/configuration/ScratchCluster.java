package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Text;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Passfile;
import org.rale.pg.server.session.SqlSession;

/**
 * The database in DATA.trial on which one or more {@link ConfigurationCheck}s run. It is empty, but
 * has what a start and the agent's login depend on: the server's replication slots, and the
 * superuser's password.
 */
final class ScratchCluster implements AutoCloseable {
  private static final int LIMIT_SECONDS = 60;
  private static final long DEFAULT_SEGMENT_MB = 16;

  /** About twice what it takes. */
  private static final long ROOM_BYTES = 80 << 20;

  final Host host;
  final Runner runner;
  final Path directory;
  private final @Nullable ScratchTemplate template;
  private boolean created;

  ScratchCluster(Host host, Runner runner, ScratchTemplate template) {
    this(host, runner, host.data().beside(Sibling.TRIAL), template);
  }

  ScratchCluster(Host host, Runner runner, Path directory, @Nullable ScratchTemplate template) {
    this.host = host;
    this.template = template;
    this.runner = runner;
    this.directory = directory;
  }

  /** A trial that is only a precaution must not fill the disk of a working server. */
  static void requireRoom(Host host) throws OperationException {
    Path parent = Disk.parent(host.data().path());
    if (parent.toFile().getUsableSpace() < ROOM_BYTES) {
      throw new OperationException(
          "a trial needs %s of free space in %s".formatted(Text.size(ROOM_BYTES), parent));
    }
  }

  /** Creates it if necessary, and gives it the administrator's lines of postgresql.auto.conf. */
  void prepare() throws IOException, OperationException {
    if (created) {
      Processes.killPostgres(directory);
    } else {
      initdb();
      copySlots();
    }
    Files.writeString(
        directory.resolve("postgresql.auto.conf"),
        host.data().autoConf().usersLines(),
        StandardCharsets.ISO_8859_1);
  }

  /** Returns the server's wal_segment_size, or the smallest if its control file can't be read. */
  long segmentMegabytes() {
    try {
      return host.data().control().segmentSize() >> 20;
    } catch (IOException | OperationException e) {
      return 1;
    }
  }

  /** Creates it without the server's slots. */
  void initdb() throws IOException, OperationException {
    Disk.delete(directory);
    ScratchTemplate.Recipe recipe =
        new ScratchTemplate.Recipe(
            host.programs(),
            host.version(),
            host.settings().superuser(),
            superusersPassword(),
            // Larger segments would take too much room.
            Math.min(DEFAULT_SEGMENT_MB, segmentMegabytes()));
    try {
      if (template == null) {
        initdb(recipe);
      } else if (!template.unpack(recipe, directory)) {
        initdb(recipe);
        template.pack(recipe, directory);
      }
    } catch (IOException e) {
      throw notCreated(OperationException.of(e).text());
    }
    created = true;
  }

  private void initdb(ScratchTemplate.Recipe recipe) throws IOException, OperationException {
    ProcessBuilder initdb =
        host.process(
            List.of(
                "sh",
                "-c",
                "printf '%s\\n' \"$PGPASSWORD\" | \"$0\" --pwfile=/dev/stdin \"$@\"",
                host.program("initdb"),
                "--pgdata=" + directory,
                "--username=" + recipe.superuser(),
                "--auth=trust",
                "--no-locale",
                "--wal-segsize=" + recipe.segmentMegabytes(),
                "--no-sync"));
    String password = recipe.password();
    initdb
        .environment()
        .put("PGPASSWORD", password.isEmpty() ? UUID.randomUUID().toString() : password);
    Runner.Output output = runner.run(LIMIT_SECONDS, initdb, line -> true);
    if (!output.succeeded()) {
      throw notCreated(output.error());
    }
  }

  private OperationException notCreated(String reason) {
    return new OperationException("could not create " + directory + ": " + reason);
  }

  /** The agent's password may be wrong if no rule has asked for it so far. */
  private String superusersPassword() {
    String known = Passfile.password(host.settings());
    if (known.isEmpty()) {
      return known;
    }
    try (SqlSession session = SqlSession.open(host, SqlSession.DATABASE)) {
      // PostgreSQL stores a password that is already hashed as it is.
      return session.row("select rolpassword from pg_authid where rolname = session_user").text();
    } catch (SQLException e) {
      return known;
    }
  }

  /** PostgreSQL does not start with slots that max_replication_slots or wal_level rule out. */
  private void copySlots() throws IOException {
    for (Path slot : Disk.list(host.data().file("pg_replslot"))) {
      Path copy = directory.resolve("pg_replslot").resolve(Disk.name(slot));
      if (Files.isDirectory(slot)) {
        try {
          Files.copy(slot.resolve("state"), Files.createDirectory(copy).resolve("state"));
        } catch (NoSuchFileException dropped) {
          Disk.delete(copy);
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    Processes.killPostgres(directory);
    Disk.delete(directory);
  }
}
