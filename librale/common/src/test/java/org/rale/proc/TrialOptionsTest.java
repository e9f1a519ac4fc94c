package org.rale.proc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TrialOptionsTest {
  private static final Map<String, String> FILES =
      Map.of(
          "harmless", "# -javaagent:a.jar\n-Xss1m -Da=\"b c\" # -Xloggc:log\n",
          "mixed", "-Xss1m \"-Xlog:gc:gc.log\" -Da='b c'\n-XX:Flags=flags",
          "flags", "+UseCompressedOops\n+LogVMOutput",
          "itself", "@itself");

  private final TrialOptions trial = new TrialOptions(path -> Optional.ofNullable(FILES.get(path)));

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          -XX:+PrintGCDateStamps                  | -XX:+PrintGCDateStamps
          -XX:+UseConcMarkSweepGC                 | -XX:+UseConcMarkSweepGC
          -Dcom.sun.management.jmxremote.port=9   | --add-modules=jdk.management.agent
          -javaagent:exporter.jar=9404            | --add-modules=java.instrument
          -agentlib:jdwp=server=y,address=5005    | --add-modules=jdk.jdwp.agent
          -XX:StartFlightRecording=filename=a.jfr | --add-modules=jdk.jfr
          -Xlog:gc*:file=gc.log:time:filecount=2  | -Xlog:gc*
          -Xlog::gc.log                           | -Xlog:
          -Xloggc:gc.log                          | ''
          -agentpath:/profiler.so                 | ''
          -XX:ArchiveClassesAtExit=a.jsa          | ''
          @harmless                               | @harmless
          @missing                                | @missing
          @itself                                 | @itself
          @mixed                                  | -Xss1m -Xlog:gc -XX:+UseCompressedOops
          """)
  void trialOpensNothingButKeepsWhatJavaMayRefuse(String option, String inTrial) {
    assertThat(trial.of("RALE_PG_JAVA_OPTS", " -Xmx1g\t" + option))
        .isEqualTo(("-Xmx1g " + inTrial).strip());
  }

  @Test
  void onlyJavasOwnVariablesHaveQuotes() {
    String options = "-XX:OnError=\"kill -9 %p\" '-Da=b c'";
    assertThat(trial.of("JAVA_TOOL_OPTIONS", options)).isEqualTo("'-Da=b c'");
    assertThat(trial.of("RALE_JAVA_OPTS", options)).isEqualTo("-9 %p\" '-Da=b c'");
  }
}
