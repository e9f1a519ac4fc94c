package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * scripts/archive in an installation. Valid archives are used, and invalid ones are ignored
 * silently.
 */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Order(1)
@Tag("release")
class ClassArchiveIT {
  private static final List<String> PROGRAMS = List.of("raled", "ralectrl");

  @TempDir Path dir;
  private Path bin;
  private Path lib;

  /** The exit code and output of a process. */
  private record Ended(int exitCode, String output) {}

  /** bin/ and lib/rale/ as packages lay them out. */
  @BeforeEach
  void install() throws IOException {
    bin = Files.createDirectories(dir.resolve("usr/bin"));
    lib = dir.resolve("usr/lib/rale");
    Files.createDirectories(lib.resolve("lib"));
    for (String script : List.of("raled", "ralectrl", "archive")) {
      Path place = script.equals("archive") ? lib : bin;
      Path copy = Files.copy(Checkout.ROOT.resolve("scripts/" + script), place.resolve(script));
      assertThat(copy.toFile().setExecutable(true)).isTrue();
    }
    copyInto(Checkout.ROOT.resolve("scripts/java.sh"), lib);
    for (String program : PROGRAMS) {
      Path target = Checkout.ROOT.resolve(program + "/target");

      copyInto(target.resolve(program + ".jar"), lib);
      try (var jars = Files.newDirectoryStream(target.resolve("lib"))) {
        for (Path jar : jars) {
          copyInto(jar, lib.resolve("lib"));
        }
      }
    }
  }

  private static void copyInto(Path file, Path directory) throws IOException {
    Files.copy(file, directory.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
  }

  private Ended run(String program, String options, String... arguments) throws Exception {
    Path place = program.equals("archive") ? lib : bin;
    List<String> command = new ArrayList<>(List.of(place.resolve(program).toString()));
    command.addAll(List.of(arguments));
    Path output = Files.createTempFile(dir, "run", ".out");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
    SmallJvm.environment(builder);
    builder.environment().put("RALE_JAVA_OPTS", options);
    int exitCode = builder.start().waitFor();
    return new Ended(exitCode, Files.readString(output));
  }

  private Ended version(String program) throws Exception {
    return run(program, "", "--version");
  }

  /** Where the program's first class came from. */
  private String sourceOfMain(String program) throws Exception {
    Path log = dir.resolve("classes.log");
    run(program, "-Xlog:class+load:file=" + log, "-h");
    String main = "org.rale." + program + ".Main source: ";
    return Files.readAllLines(log).stream()
        .filter(line -> line.contains(main))
        .map(line -> line.substring(line.indexOf(main) + main.length()))
        .findFirst()
        .orElseThrow();
  }

  private Path archive(String program) throws IOException {
    try (var files = Files.newDirectoryStream(lib, program + "-*.jsa")) {
      return files.iterator().next();
    }
  }

  @Test
  void classArchiveIsUsedIfValidAndNeverChangesTheOutput() throws Exception {
    for (String program : PROGRAMS) {
      assertThat(sourceOfMain(program)).startsWith("file:");
    }
    Ended raled = version("raled");
    Ended ralectrl = version("ralectrl");
    assertThat(raled).matches(e -> e.exitCode() == 0 && e.output().matches("raled \\d.*\n"));
    assertThat(ralectrl).matches(e -> e.exitCode() == 0 && e.output().matches("ralectrl \\d.*\n"));

    assertThat(run("archive", "")).isEqualTo(new Ended(0, ""));
    for (String program : PROGRAMS) {
      assertThat(sourceOfMain(program)).startsWith("shared objects file");
    }
    assertThat(version("raled")).isEqualTo(raled);
    assertThat(version("ralectrl")).isEqualTo(ralectrl);

    // The jars have been reinstalled.
    for (String program : PROGRAMS) {
      Files.setLastModifiedTime(
          lib.resolve(program + ".jar"), FileTime.from(Instant.EPOCH.plusSeconds(1)));
      assertThat(sourceOfMain(program)).startsWith("file:");
    }
    assertThat(version("raled")).isEqualTo(raled);
    assertThat(version("ralectrl")).isEqualTo(ralectrl);

    // An invalid archive, as one from another Java version would be.
    for (String program : PROGRAMS) {
      Files.writeString(Files.createFile(dir.resolve(program)), "no archive\n".repeat(1_000));
      Files.move(dir.resolve(program), archive(program), StandardCopyOption.REPLACE_EXISTING);
    }
    assertThat(version("raled")).isEqualTo(raled);
    assertThat(version("ralectrl")).isEqualTo(ralectrl);

    assertThat(run("archive", "", "--remove")).isEqualTo(new Ended(0, ""));
    assertThat(lib).isDirectoryNotContaining("glob:**.jsa");
    assertThat(version("ralectrl")).isEqualTo(ralectrl);
  }

  /** During an upgrade, the old process keeps running until it is safe to restart it. */
  @Test
  void nodeKeepsRunningWithoutItsInstalledFiles() throws Exception {
    Path socket = dir.resolve("s");
    Path pid = dir.resolve("pid");
    Path config = dir.resolve("raled.conf");
    int ralePort = Ports.free();
    int dstorePort = Ports.free();
    int httpPort = Ports.free();
    Files.writeString(
        config,
        """
        path = %1$s/data
        log_directory = %1$s
        socket_path = %2$s
        rale_port = %3$d
        dstore_port = %4$d
        http_port = %5$d
        """
            .formatted(dir, socket, ralePort, dstorePort, httpPort));
    Ended start =
        run("raled", "", "--daemon", "--config", config.toString(), "--pid-file", pid.toString());
    assertThat(start.exitCode()).as(start.output()).isZero();
    Files.move(lib, dir.resolve("elsewhere"));
    try (Client client = Client.unix(socket)) {
      assertThat(client.ask("ADD 1 default 127.0.0.1 " + ralePort + " " + dstorePort))
          .startsWith("OK");
      HttpRequest put =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort + "/v3/kv/put"))
              .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\",\"value\":\"Yg==\"}"))
              .build();
      assertThat(HttpClient.newHttpClient().send(put, BodyHandlers.ofString()).statusCode())
          .isEqualTo(200);
      assertThat(client.ask("{\"command\":\"GET\",\"key\":\"a\"}")).contains("\"value\":\"b\"");
      client.ask("STOP");
    }
    Until.holds("it ends as asked, and removes its PID file", () -> !Files.exists(pid));
  }

  @Test
  void trainingRunLearnsTheCommandsForManyKeysAndForExaminations() throws Exception {
    ProcessBuilder training =
        new ProcessBuilder(Checkout.ROOT.resolve("scripts/archive").toString(), "--lists");
    Process process = training.redirectErrorStream(true).start();
    List<String> output = process.inputReader().lines().toList();
    assertThat(process.waitFor()).as(output.toString()).isZero();
    assertThat(Files.readAllLines(Checkout.ROOT.resolve("ralectrl/target/ralectrl.classes")))
        .contains(
            "org/rale/client/connection/KeyWatcher",
            "org/rale/ralectrl/backup/Download",
            "org/rale/ralectrl/db/CheckReport",
            "org/rale/ralectrl/doctor/DoctorReport",
            "org/rale/ralectrl/keys/Import");
  }

  @Test
  void archiveScriptExitsWith2OnAnUnknownOption() throws Exception {
    assertThat(run("archive", "", "--nonsense"))
        .matches(e -> e.exitCode() == 2 && e.output().startsWith("Usage: scripts/archive"));
  }
}
