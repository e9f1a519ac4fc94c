package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

/** The guards that need a mount point. They run in a process with a mount namespace of its own. */
@Tag("slow")
final class MountsTest {
  @Test
  void mountedFilesAreNeitherReplacedNorDeleted(@TempDir Path home) throws Exception {
    assumeTrue(
        run("unshare", "-rm", "mount", "-t", "tmpfs", "test", home.toString()).isEmpty(),
        "this user may not create a mount namespace");

    assertThat(
            run(
                "unshare",
                "-rm",
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-XX:-UsePerfData",
                "-cp",
                System.getProperty("java.class.path"),
                MountsTest.class.getName(),
                home.toRealPath().toString()))
        .isEmpty();
  }

  public static void main(String[] arguments) throws Exception {
    Host host = PlainFiles.host(Path.of(arguments[0]));
    Path data = host.data().path();

    mount(Files.createDirectory(data.resolve("log")));
    assertThatThrownBy(() -> new Replacement(host).begin(false))
        .hasMessageContaining("mount point inside");
    assertThatThrownBy(new UnmanagedFiles(data)::requireMovable)
        .hasMessageContaining("mount point inside");
    assertThatThrownBy(new Staging(host)::requireExchangeable)
        .hasMessageContaining("mount point inside");

    mount(data);
    assertThatThrownBy(() -> new Replacement(host).begin(false))
        .hasMessageContaining("cannot be renamed");
  }

  private static void mount(Path directory) throws Exception {
    assertThat(run("mount", "-t", "tmpfs", "test", directory.toString())).isEmpty();
  }

  /** Returns why the program has failed; empty if it has not. */
  private static String run(String... command) throws Exception {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return process.waitFor() == 0 ? "" : command[0] + " failed: " + output;
  }
}
