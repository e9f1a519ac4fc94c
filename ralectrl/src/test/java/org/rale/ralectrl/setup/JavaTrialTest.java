package org.rale.ralectrl.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.client.os.Subprocess;
import org.rale.client.os.Systemd;
import org.rale.client.output.Failure;

/** Trials with a stand-in for systemctl, and a launcher that starts the real Java. */
class JavaTrialTest {
  private static final String UNIT = "rale-pg.service";

  @TempDir Path home;
  private final Map<String, String> properties = new HashMap<>();
  private final Systemd systemd =
      new Systemd(command -> {
        String asked = command.get(command.size() > 2 ? 4 : 1);
        return new Subprocess.Result(0, properties.getOrDefault(asked, "") + "\n", List.of());
      });

  @BeforeEach
  void install() throws IOException {
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
    Path launcher =
        Files.writeString(
            home.resolve("launcher"),
            "#!/bin/sh\nid -un >user; id -G >groups; env >variables\nexec %s/bin/java $RALE_PG_JAVA_OPTS -version\n"
                .formatted(System.getProperty("java.home")));
    Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
    properties.put("WorkingDirectory", "!" + home);
  }

  private void require() throws Exception {
    new JavaTrial(systemd, UNIT).require(home + "/launcher");
  }

  @Test
  void serviceWithoutOptionsNeedsNoTrial() throws Exception {
    properties.put("Environment", "PG_OOM_ADJUST_VALUE=0");
    require();
    assertThat(home.resolve("user")).doesNotExist();
  }

  @Test
  void serviceWithoutAWorkingDirectoryIsTriedInTheRoot() throws Exception {
    properties.remove("WorkingDirectory");
    properties.put("Environment", "RALE_PG_JAVA_OPTS=-Xss1m");
    Files.writeString(home.resolve("launcher"), "#!/bin/sh\n[ \"$(pwd)\" = / ]\n");
    require();
  }

  @Test
  void servicesOwnPathComesFirst() throws Exception {
    properties.put("Environment", "RALE_PG_JAVA_OPTS=-Xss1m PATH=/opt/java/bin");
    require();
    assertThat(Files.readAllLines(home.resolve("variables")))
        .contains("PATH=/opt/java/bin:" + System.getenv("PATH"));
  }

  @Test
  void optionThatJavaRefusesIsNamedButNoOther() {
    properties.put(
        "Environment",
        "\"RALE_PG_JAVA_OPTS=-Xss1m -XX:+UseConcMarkSweepGC\" JAVA_TOOL_OPTIONS=-Dpassword=secret");
    assertThatThrownBy(this::require)
        .isInstanceOfSatisfying(
            Failure.class,
            failure ->
                assertThat(failure.details().toString())
                    .contains("UseConcMarkSweepGC")
                    .doesNotContain("secret"))
        .hasMessage(UNIT + " would not start with its JAVA_TOOL_OPTIONS and RALE_PG_JAVA_OPTS");
  }

  @Test
  void trialStartsNoAgentAndLeavesTheServicesFilesAlone() throws Exception {
    Path log = Files.writeString(home.resolve("gc.log"), "kept");
    Files.writeString(home.resolve("options"), "-javaagent:missing.jar -Xlog:gc:gc.log");
    properties.put(
        "Environment", "\"RALE_PG_JAVA_OPTS=@options -Xlog::gc.log\" RALE_SHARED_SECRET=s");
    require();
    assertThat(log).hasContent("kept");
    assertThat(home.resolve("variables")).content().doesNotContain("SECRET", "HOME=");
  }

  @Test
  void rootTriesAsTheServicesUser() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    Path closed = Files.writeString(home.resolve("options"), "-Xloggc:gc.log");
    Files.setPosixFilePermissions(closed, PosixFilePermissions.fromString("rw-------"));
    properties.put("Environment", "RALE_PG_JAVA_OPTS=@options");
    properties.putAll(Map.of("User", "nobody", "Group", "daemon", "SupplementaryGroups", "4711"));

    assertThatThrownBy(this::require).isInstanceOf(Failure.class);
    assertThat(home.resolve("user")).hasContent("nobody");
    assertThat(home.resolve("groups")).content().contains("4711").doesNotContainPattern("\\b0\\b");
    assertThat(home.resolve("variables")).content().contains("=@options");
  }

  @Test
  void variablesComeFromTheManagerTheUnitAndItsFiles() throws Exception {
    Files.writeString(
        home.resolve("1.env"),
        """
        # FILE=comment
        ; FILE=comment
        FILE = "-a \\
        -b"\r
        SINGLE='a "b"
        INNER=c'
        BARE=-Da="b" \\
          -c
        LATER=1
        """);
    Files.createDirectory(home.resolve("1a.env"));
    Files.writeString(home.resolve("2.env"), "LATER=2");
    properties.put("show-environment", "MANAGER=$'a \\'b\\''\nUNIT=manager\nGONE=1");
    properties.put("Environment", "\"UNIT=a \\\"b\\\" \\$c\" FILE=unit");
    properties.put(
        "EnvironmentFiles",
        "/missing/file (ignore_errors=yes)\n" + home + "/*.env (ignore_errors=no)");
    properties.put("UnsetEnvironment", "GONE LATER=1");

    assertThat(UnitEnvironment.of(systemd, UNIT))
        .isEqualTo(
            Map.of(
                "MANAGER", "a 'b'",
                "UNIT", "a \"b\" $c",
                "FILE", "-a -b",
                "SINGLE", "a \"b\"\nINNER=c",
                "BARE", "-Da=\"b\"   -c",
                "LATER", "2"));
  }
}
