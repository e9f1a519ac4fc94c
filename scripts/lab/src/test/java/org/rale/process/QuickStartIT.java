package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the README's "Run a node by hand", on free ports. */
@Tag("smoke")
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class QuickStartIT {
  private static final String CONFIG = "conf/raled1.conf";

  private final Map<String, Integer> ports =
      Map.of("7400", Ports.free(), "7401", Ports.free(), "7402", Ports.free());

  @TempDir Path home;

  @Test
  void nodeStoresAValueAndStops() throws Exception {
    String section = read("README.md").split("## Run a node by hand", 2)[1];
    List<String> blocks =
        Pattern.compile("(?s)```sh\n(.*?)```")
            .matcher(section)
            .results()
            .map(block -> block.group(1))
            .toList();
    Files.createSymbolicLink(home.resolve("scripts"), Checkout.ROOT.resolve("scripts"));
    Files.createDirectory(home.resolve("conf"));
    Files.writeString(home.resolve(CONFIG), read(CONFIG));

    Process daemon = terminal(blocks.get(0));
    try {
      assertThat(daemon.inputReader().readLine()).as(this::errors).contains("ready");
      Process commands = terminal(blocks.get(1));
      List<String> output = commands.inputReader().lines().toList();
      assertThat(commands.waitFor()).as(this::errors).isZero();
      assertThat(output).contains("hello world");
      assertThat(daemon.waitFor()).as(this::errors).isZero();
      assertThat(home.resolve("data/node1/cluster.db")).isNotEmptyFile();
    } finally {
      daemon.descendants().forEach(ProcessHandle::destroyForcibly);
      daemon.destroyForcibly();
    }
  }

  private String read(String file) throws IOException {
    return Pattern.compile("\\b740[0-2]\\b")
        .matcher(Files.readString(Checkout.ROOT.resolve(file)))
        .replaceAll(port -> ports.get(port.group()).toString());
  }

  private Process terminal(String commands) throws IOException {
    ProcessBuilder builder = new ProcessBuilder("sh", "-ec", commands).directory(home.toFile());
    SmallJvm.environment(builder);
    // Neither an installed RALE nor a node that the user has started may be involved.
    builder.environment().merge("PATH", home + "/scripts:", (rest, first) -> first + rest);
    builder.environment().put("RALE_SERVER", "127.0.0.1:" + ports.get("7401"));
    return builder
        .redirectError(ProcessBuilder.Redirect.appendTo(home.resolve("stderr").toFile()))
        .start();
  }

  private String errors() {
    return contentOf(home.resolve("stderr").toFile());
  }
}
