package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of the README's "Run a node by hand" on free ports, and compares the output.
 */
@Tag("smoke")
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class QuickStartIT {
  private static final List<String> CONFIGS = List.of("conf/raled1.conf", "conf/raled2.conf");
  private static final String PROMPT = "$ ";
  private static final String CUT = "...";

  private final Map<String, Integer> ports =
      Stream.of("7400", "7401", "7402", "7410", "7411", "7412")
          .collect(toMap(port -> port, port -> Ports.free()));

  @TempDir Path home;

  @Test
  void commandsPrintWhatTheReadmeShows() throws Exception {
    Files.createSymbolicLink(home.resolve("scripts"), Checkout.ROOT.resolve("scripts"));
    Files.createDirectory(home.resolve("conf"));
    for (String config : CONFIGS) {
      Files.writeString(home.resolve(config), read(config));
    }
    assertThat(read(CONFIGS.get(0)).lines()).containsAll(block("ini"));
    List<String> session = block("console");

    Process shell =
        terminal(
            session.stream()
                .filter(line -> line.startsWith(PROMPT))
                .map(line -> line.substring(PROMPT.length()))
                .collect(joining("\n")));
    String output = new String(shell.getInputStream().readAllBytes(), UTF_8);

    assertThat(shell.waitFor()).as(output).isZero();
    assertThat(output)
        .contains("hello world")
        .matches(
            session.stream()
                .filter(line -> !line.startsWith(PROMPT))
                .map(line -> Pattern.quote(line).replace(CUT, "\\E.*\\Q") + "\n")
                .collect(joining()));
    assertThat(home.resolve("data/node1/cluster.db")).isNotEmptyFile();
  }

  /** The daemons outlive a shell that has failed before its last commands. */
  @AfterEach
  void stopDaemons() throws IOException, InterruptedException {
    for (String config : CONFIGS) {
      terminal("ralectrl STOP --config " + config).waitFor();
    }
  }

  private List<String> block(String language) throws IOException {
    String section = read("README.md").split("## Run a node by hand", 2)[1];
    return section.split("```" + language + "\n", 2)[1].split("```", 2)[0].lines().toList();
  }

  private String read(String file) throws IOException {
    return Pattern.compile("\\b74[01][0-2]\\b")
        .matcher(Files.readString(Checkout.ROOT.resolve(file)))
        .replaceAll(port -> ports.get(port.group()).toString());
  }

  private Process terminal(String commands) throws IOException {
    ProcessBuilder builder = new ProcessBuilder("sh", "-ec", commands).directory(home.toFile());
    SmallJvm.environment(builder);
    // Neither an installed RALE nor a node that the user has started may be involved.
    builder.environment().merge("PATH", home + "/scripts:", (rest, first) -> first + rest);
    builder.environment().put("RALE_SERVER", "127.0.0.1:" + ports.get("7401"));
    return builder.redirectErrorStream(true).start();
  }
}
