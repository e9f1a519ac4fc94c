package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Programs that keep running while an upgrade takes away their jars and their Java runtime. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("release")
class UpgradedFilesIT {
  /** Java finds its home by the real paths of these files. */
  private static final Set<String> COPIED = Set.of("java", "libjli.so", "libjvm.so");

  private static final int SIGTSTP = 20;

  @TempDir Path home;
  private final List<Process> started = new ArrayList<>();

  @AfterEach
  void stop() {
    started.forEach(Process::destroyForcibly);
  }

  @Test
  void hooksMetricsAndPendingLockWorkAfterJarsAndJavaRuntimeAreMovedAway() throws Exception {
    Path installed = install();
    Path roles = home.resolve("roles");
    Daemon node = new Daemon(home, 1).http();
    node.set("cluster_members", node.founder())
        .set("on_role_change", "'echo $RALE_ROLE >>" + roles + "'");
    Process raled =
        start(
            installed, "raled", "--config", "" + node.config(), "--pid-file", "" + node.pidFile());
    Until.holds("the hook has run", () -> Files.readString(roles).contains("leader"));
    Path maps = Path.of("/proc/" + raled.pid() + "/maps");
    Until.holds("Java is preloaded", () -> Files.readString(maps).contains("libmanagement_ext"));
    String server = "--server=127.0.0.1:" + node.dstorePort;
    Process holder =
        start(
            installed,
            "ralectrl",
            server,
            "--timeout=60",
            "LOCK",
            "job",
            "--",
            "sh",
            "-c",
            "touch held; read -r line");
    Until.holds("the lock is held", () -> Files.exists(home.resolve("held")));
    Process waiter =
        start(
            installed,
            "ralectrl",
            server,
            "--timeout=60",
            "LOCK",
            "job",
            "--wait",
            "120",
            "--",
            "sh",
            "-c",
            "exit 7");
    Until.holds("the second LOCK has begun", () -> catchesCtrlZ(waiter));

    Files.move(installed, home.resolve("replaced"));

    holder.getOutputStream().write('\n');
    holder.getOutputStream().close();
    assertThat(holder.waitFor()).isZero();
    assertThat(waiter.waitFor()).isEqualTo(7);
    assertThat(URI.create("http://" + node.httpAddress() + "/metrics").toURL().openStream())
        .asString(UTF_8)
        .contains("jvm_memory_used_bytes");
    raled.destroy();
    assertThat(raled.waitFor()).isZero();
    assertThat(roles).content().endsWith("stopped\n");
  }

  /** LOCK sets its signal handlers just before it asks for the lock. */
  private static boolean catchesCtrlZ(Process process) throws IOException {
    String status = Files.readString(Path.of("/proc/" + process.pid() + "/status"));
    String caught = status.replaceAll("(?s).*SigCgt:\\s*(\\w+).*", "$1");
    return new BigInteger(caught, 16).testBit(SIGTSTP - 1);
  }

  private Process start(Path installed, String program, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(installed + "/bin/" + program));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).directory(home.toFile());
    SmallJvm.environment(builder);
    builder
        .redirectErrorStream(true)
        .redirectOutput(Files.createTempFile(home, program, ".log").toFile());
    Process process = builder.start();
    started.add(process);
    return process;
  }

  /** Lays out the files as a package does, mostly as links. */
  private Path install() throws IOException {
    Path installed = home.resolve("installed");
    Path bin = Files.createDirectories(installed.resolve("bin"));
    Path lib = Files.createDirectories(installed.resolve("lib/rale"));
    for (String program : List.of("raled", "ralectrl")) {
      Path target = Checkout.ROOT.resolve(program + "/target").toRealPath();
      Files.copy(
          Checkout.ROOT.resolve("scripts/" + program), bin.resolve(program), COPY_ATTRIBUTES);
      Files.copy(target.resolve(program + ".jar"), lib.resolve(program + ".jar"));
      mirror(target.resolve("lib"), lib.resolve("lib"));
    }
    Files.copy(Checkout.ROOT.resolve("scripts/java.sh"), lib.resolve("java.sh"));
    for (String part : List.of("bin", "conf", "lib")) {
      mirror(Path.of(System.getProperty("java.home"), part), lib.resolve("runtime").resolve(part));
    }
    return installed;
  }

  private static void mirror(Path from, Path to) throws IOException {
    if (Files.isDirectory(from)) {
      Files.createDirectories(to);
      try (Stream<Path> entries = Files.list(from)) {
        for (Path entry : entries.toList()) {
          mirror(entry, to.resolve(entry.getFileName().toString()));
        }
      }
    } else if (COPIED.contains(from.getFileName().toString())) {
      Files.copy(from, to, COPY_ATTRIBUTES);
    } else if (!Files.isSymbolicLink(to)) {
      Files.createSymbolicLink(to, from);
    }
  }
}
