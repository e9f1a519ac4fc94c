package org.rale.pg.supervisor;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;

/** The file that receives PostgreSQL's standard error. A {@link LogKeeper} limits its size. */
final class ServerLog {
  private static final String NAME = "postgresql.log";
  static final int TAIL_BYTES = 64 << 10;

  /** Errors that end a session or the WAL receiver, and not the server. */
  private static final Pattern ROUTINE =
      Pattern.compile("the database system is|terminating |the primary server|too many clients");

  /** How the postmaster reports an entry of shared_preload_libraries that is not installed. */
  private static final Pattern MISSING_LIBRARY =
      Pattern.compile("could not access file \"(?:\\$libdir/)?([\\w.-]+)\": No such file");

  private final Host host;
  private final Path file;

  /**
   * The start of the present run. No lock guards it, so a rotation never delays the poll thread.
   */
  private final AtomicReference<Start> start = new AtomicReference<>(new Start(0, ""));

  /**
   * Where the messages of the present run begin.
   *
   * @param removed the last of them that are no longer in the file
   */
  private record Start(long offset, String removed) {}

  /** The state directory may be lost at a reboot, so it gets only a link if it is elsewhere. */
  ServerLog(Host host) throws IOException {
    this.host = host;
    String systemd = System.getenv().getOrDefault("LOGS_DIRECTORY", "").split(":", 2)[0];
    Path directory = systemd.isEmpty() ? host.data().beside(Sibling.STATE) : Path.of(systemd);
    if (!Files.isDirectory(directory)) {
      Disk.createPrivate(directory);
    }
    this.file = directory.resolve(NAME);
    Path link = host.state(NAME);
    if (Files.isSymbolicLink(link)) {
      Files.delete(link);
    }
    if (!Files.isSameFile(directory, Disk.parent(link))) {
      if (Files.exists(link)) {
        Disk.rename(link, Disk.withSuffix(link, ".old"));
      }
      Files.createSymbolicLink(link, file);
    }
    markStart();
  }

  Path file() {
    return file;
  }

  /** Makes {@link #diagnose} ignore what has been logged so far. */
  void markStart() {
    start.set(new Start(file.toFile().length(), ""));
  }

  /**
   * Lets {@link #diagnose} follow a rotation.
   *
   * @param bytes how many were removed from the beginning of the file
   * @param last the end of these; empty if the file has kept enough
   */
  void noteRemoved(long bytes, ByteBuffer last) {
    start.updateAndGet(before -> {
      int length = Math.clamp(bytes - before.offset(), 0, Math.min(TAIL_BYTES, last.limit()));
      return new Start(
          Math.max(0, before.offset() - bytes),
          StandardCharsets.UTF_8.decode(last.slice(last.limit() - length, length)).toString());
    });
  }

  /** Explains why the postmaster has exited with an error. No decision may depend on it. */
  String diagnose() {
    Start run = Objects.requireNonNull(start.get());
    String tail = run.removed() + tail(file, run.offset());
    if (tail.contains("redirecting log output")) {
      tail += collected();
    }
    if (tail.contains("Address already in use") && tail.contains("could not create any")) {
      return "another program listens on port %s: stop it, or set another port in %s"
          .formatted(host.address().port(), host.settings().file());
    }
    String error = "";
    for (String line : tail.split("\n")) {
      int label = Math.max(line.indexOf("FATAL: "), line.indexOf("PANIC: "));
      if (label >= 0 && !ROUTINE.matcher(line).find()) {
        error = line.substring(label + "FATAL: ".length()).strip();
      }
    }
    Matcher library = MISSING_LIBRARY.matcher(error);
    if (library.find()) {
      return "PostgreSQL cannot start without the library %s (%s): install that extension's package"
          .formatted(library.group(1), error);
    }
    return error.isEmpty()
        ? "PostgreSQL has failed: see " + file + ", or its own log"
        : "PostgreSQL has failed, see " + file + ": " + error;
  }

  /** Returns what the logging collector has written since the last start. */
  private String collected() {
    String entry = Disk.read(host.data().file("current_logfiles")).split("\n", 2)[0];
    String text = tail(host.data().file(entry.substring(entry.indexOf(' ') + 1)), 0);
    return text.substring(Math.max(0, text.lastIndexOf("starting PostgreSQL")));
  }

  private static String tail(Path file, long start) {
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(Math.max(start, Files.size(file) - TAIL_BYTES));
      return new String(in.readNBytes(TAIL_BYTES), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return "";
    }
  }
}
