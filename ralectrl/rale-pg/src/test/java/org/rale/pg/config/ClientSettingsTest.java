package org.rale.pg.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.client.tls.TlsFiles;

class ClientSettingsTest {
  @TempDir private Path home;

  private List<String> endpoints(String... configured) {
    TlsFiles tls = new TlsFiles(home.resolve("ca.crt"), null, null);
    return new ClientSettings(
            home, "main", "pg1", new StoreSettings(List.of(configured), tls, null))
        .withLocalSocket(Map.of("HOME", home.toString()))
        .store()
        .endpoints();
  }

  @Test
  void localSocketIsPreferredOnlyIfItBelongsToAConfiguredRaledAndItsDirectoryIsSafe()
      throws Exception {
    Path directory = Files.createDirectories(home.resolve(".config/rale"));
    Path socket = directory.resolve("raled.sock");
    Files.writeString(
        directory.resolve("raled.conf"),
        "node_ip = 10.0.0.1\ndstore_port = 7401\ncommunication_socket = " + socket + "\n");
    assertThat(endpoints("10.0.0.1:7401")).containsExactly("10.0.0.1:7401");

    Files.createFile(socket);
    assertThat(endpoints("10.0.0.1:7401")).containsExactly("unix:" + socket, "10.0.0.1:7401");
    assertThat(endpoints("10.0.0.1:7411")).containsExactly("10.0.0.1:7411");

    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    assertThat(endpoints("10.0.0.1:7401")).containsExactly("10.0.0.1:7401");
  }
}
