package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LibpqEnvironmentTest {
  @TempDir Path directory;
  private final LibpqEnvironment libpq = new LibpqEnvironment(() -> Optional.of(directory));

  @Test
  void programGetsOnlyTheCredentialsOfVariablesAndOfTheService() throws IOException {
    Map<String, String> environment =
        withService(
            "[a]\n"
                + "password=other\n"
                + "[app]\r\n"
                + " host=x\r\n"
                + "#sslkey=y\n"
                + "password=a=b\r\n"
                + "channel_binding=require\n"
                + "[b]\n"
                + "sslkey=z");
    environment.putAll(
        Map.of("PGSSLROOTCERT", "/ca.crt", "PGOPTIONS", "-crole=app", "PGTZ", "IST"));

    libpq.adjustForProgram(environment);

    assertThat(environment)
        .isEqualTo(
            Map.of(
                "HOME",
                directory.toString(),
                "PGSSLROOTCERT",
                "/ca.crt",
                "PGPASSWORD",
                "a=b",
                "PGCHANNELBINDING",
                "require"));
  }

  @Test
  void serviceStaysIfVariablesMayNotReplaceIt() throws IOException {
    Map<String, String> environment = withService("[app]\nsslpassword=secret\n");

    libpq.adjustForProgram(environment);
    new LibpqEnvironment(Optional::empty).adjustForProgram(environment);

    assertThat(environment).containsKey("PGSERVICE");
  }

  @Test
  void serverLosesOnlyAServiceThatWouldBreakReplication() throws IOException {
    for (var each :
        Map.of("[app]\nhost=x", true, "[app]\napplication_name=x", false, "", false).entrySet()) {
      Map<String, String> environment = withService(each.getKey());
      libpq.adjustForServer(environment);
      assertThat(environment.containsKey("PGSERVICE")).as(each.getKey()).isEqualTo(each.getValue());
    }
  }

  @Test
  void usualEnvironmentLeavesPrimaryConninfoAsEarlierReleasesWroteIt() {
    assertThat(LibpqEnvironment.receiverParameters(Map.of("PGDATA", "/data", "PGPORT", "5433")))
        .isEmpty();
  }

  private Map<String, String> withService(String text) throws IOException {
    Files.writeString(directory.resolve("pg_service.conf"), text);
    return new HashMap<>(Map.of("HOME", directory.toString(), "PGSERVICE", "app"));
  }
}
