package org.rale.proc;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JavaOptionsTest {
  @TempDir Path directory;

  private static Map<String, String> inHook(String variable, String options) {
    Map<String, String> environment = new HashMap<>(Map.of(variable, options));
    JavaOptions.removeDaemonsOwn(environment);
    return environment;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "-Dcom.sun.management.jmxremote.port=9010",
        "-agentlib:jdwp=transport=dt_socket,server=y,address=5005",
        "-javaagent:exporter.jar=9404",
        "-Xlog:gc*:file=gc.log",
        "-verbose:gc",
        "-XX:+PrintGCDetails",
        "-XX:StartFlightRecording=filename=raled.jfr"
      })
  void optionWithPortOrOutputIsRemoved(String option) {
    for (String variable : new String[] {"RALE_JAVA_OPTS", "RALE_PG_JAVA_OPTS"}) {
      assertThat(inHook(variable, "-Xmx4g\n" + option + " -Da=b"))
          .isEqualTo(Map.of(variable, "-Xmx4g -Da=b"));
    }
  }

  @Test
  void otherOptionsStayAsWritten() {
    String options = " -Xmx4g\t-XX:+UseSerialGC  -Djavax.net.ssl.trustStore=t @missing";
    assertThat(inHook("RALE_JAVA_OPTS", options)).containsValue(options);
  }

  @Test
  void fileOfOptionsIsRemovedOnlyIfItHasSuchAnOption() throws IOException {
    Path harmless = Files.writeString(directory.resolve("a"), "# -Xlog:gc\n-Xmx4g\n");
    Path flags = Files.writeString(directory.resolve("b"), "+PrintGC\n");
    Path quoted = Files.writeString(directory.resolve("c"), "-Xss1m \"-Xlog:gc\"\n");
    Path nested = Files.writeString(directory.resolve("d"), "-XX:VMOptionsFile=" + quoted);

    assertThat(inHook("RALE_JAVA_OPTS", "@%s -XX:Flags=%s @%s".formatted(harmless, flags, nested)))
        .containsValue("@" + harmless);
  }
}
