package org.rale.process.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.rale.process.lab.Unchecked.unchecked;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.rale.process.Checkout;

/**
 * What the machines of one cluster share: a switch, storage in memory, and the record of events.
 */
final class Site implements AutoCloseable {
  /** For steps whose duration is not under test, on a machine that may be busy. */
  static final Duration PATIENCE = Duration.ofMinutes(5);

  static final String ROOT = "/run/lab";
  static final String LOGS = ROOT + "/logs";

  final Namespace hub;
  private final AtomicInteger numbers = new AtomicInteger();
  private final List<Fault> active = new CopyOnWriteArrayList<>();
  private volatile boolean disrupted;

  /** The site whose test.log also gets the events of this one. */
  private final @Nullable Site first;

  Site(@Nullable Site first) {
    this.first = first;
    if (!System.getProperty("user.name").equals("root")) {
      throw new IllegalStateException("the laboratory needs root, to create namespaces");
    }
    hub = new Namespace(null);
    try {
      hub.script(
          """
          mount -n -t tmpfs -o mode=755 lab /run
          mkdir -p /run/next /run/lab/logs/commands
          install -d -o postgres -g postgres /run/lab/shared
          for directory in /etc/postgresql /etc/patroni /etc/rale /etc/systemd/system; do
            [ ! -d $directory ] || mount -t tmpfs -o mode=755 lab $directory
          done
          ip link add hub up type bridge
          """);
      compileShapes();
    } catch (RuntimeException | Error e) {
      hub.close();
      throw e;
    }
  }

  private void compileShapes() {
    Path sources = Checkout.ROOT.resolve("scripts/lab/shapes");
    Path built =
        Cache.get(
            "shapes",
            Cache.fingerprint(sources),
            directory ->
                hub.script(
                    """
                    cd %s
                    cc -O -shared -fPIC -o disk.so %2$s/disk.c -ldl
                    for program in wire shutdown; do cc -O -o $program %2$s/$program.c; done
                    """
                        .formatted(Namespace.quote(directory), Namespace.quote(sources))));
    hub.script("cp " + Namespace.quote(built) + "/* " + ROOT);
  }

  Path path(String file) {
    return hub.path(file);
  }

  int nextNumber() {
    return numbers.incrementAndGet();
  }

  void note(String event) {
    if (first != null) {
      first.note("second site: " + event);
    }
    byte[] line = (Instant.now() + " " + event + "\n").getBytes(UTF_8);
    unchecked(() ->
        Files.write(
            path(LOGS + "/test.log"), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND));
  }

  /** Records something that may change roles or end sessions. */
  void disrupt(String event) {
    disrupted = true;
    note(event);
  }

  boolean isDisrupted() {
    return disrupted;
  }

  Fault fault(String name, Runnable remedy) {
    disrupted = true;
    return shape(name, remedy);
  }

  /** Records a condition that a cluster must bear without any disruption. */
  Fault shape(String name, Runnable remedy) {
    note(name);
    Fault fault =
        new Fault() {
          @Override
          public void heal() {
            if (active.remove(this)) {
              remedy.run();
              note("healed: " + name);
            }
          }
        };
    active.add(0, fault);
    return fault;
  }

  void healAll() {
    active.forEach(Fault::heal);
  }

  /** Copies the logs to the host, and returns their directory. */
  Path keepLogs(String name) {
    Path parent = Path.of(System.getProperty("rale.lab.logs", Checkout.TARGET + "/lab/logs"));
    Path kept =
        unchecked(() -> Files.createTempDirectory(Files.createDirectories(parent), name + "-"))
            .toAbsolutePath();
    // Not every machine has all these files.
    hub.evaluate(
        """
        (cd /run/lab; for m in m?; do
          cp -r $m/home/*.conf $m/home/store/log $m/home/rale/data.log $m/home/rale/data/*.conf logs/$m
        done)\
        """);
    hub.script("cp -r " + LOGS + "/. " + Namespace.quote(kept));
    return kept;
  }

  @Override
  public void close() {
    hub.close();
  }
}
