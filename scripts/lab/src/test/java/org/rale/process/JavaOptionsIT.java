package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The launchers on a machine where JAVA_OPTS is set for some other program. */
@Timeout(120)
class JavaOptionsIT {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "ralectrl, -Xms600m, false",
    "ralectrl, -verbose:gc -XX:MaxPermSize=256m, false",
    "ralectrl, -verbose:gc, false",
    "raled, -XX:+UseParallelGC, false",
    "raled, -Xms64m -Xmx32m, true",
    "raled, -javaagent:missing.jar, true"
  })
  void incompatibleJavaOptsDoNotPreventStartupOrPolluteStdout(
      String program, String options, boolean warns) throws Exception {
    Path out = directory.resolve("out");
    Path err = directory.resolve("err");
    ProcessBuilder command =
        new ProcessBuilder(Checkout.ROOT.resolve("scripts/" + program).toString(), "--version")
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    command.environment().remove("RALE_JAVA_OPTS");
    command.environment().put("JAVA_OPTS", options);

    int exitCode = command.start().waitFor();

    String messages = Files.readString(err);
    assertThat(exitCode).as(messages).isZero();
    assertThat(out).content().startsWith(program + " ").hasLineCount(1);
    assertThat(messages.contains("JAVA_OPTS is ignored")).isEqualTo(warns);
  }

  @ParameterizedTest
  @CsvSource({
    "ralectrl, RALE_JAVA_OPTS",
    "raled, JAVA_TOOL_OPTIONS",
    "postgresql/rale-pg, RALE_PG_JAVA_OPTS"
  })
  void nothingThatJavaPrintsReachesStandardOutput(String program, String variable)
      throws Exception {
    Path out = directory.resolve("out");
    Path err = directory.resolve("err");
    ProcessBuilder command =
        new ProcessBuilder(Checkout.ROOT.resolve("scripts/" + program).toString(), "--version")
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    command.environment().put(variable, "-Xlog:gc -XX:+PrintFlagsFinal");

    assertThat(command.start().waitFor()).isZero();
    assertThat(out).content().startsWith(Path.of(program).getFileName() + " ").hasLineCount(1);
    assertThat(err).content().contains("MaxHeapSize");
  }
}
