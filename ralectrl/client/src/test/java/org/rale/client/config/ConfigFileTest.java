package org.rale.client.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** ralectrl must find in raled.conf what raled finds. */
class ConfigFileTest {
  @TempDir Path home;

  @ParameterizedTest
  @CsvSource({
    "bind_ip = ::;external_ip = ${RALE_EXTERNAL_IP}.example, db1.example",
    "bind_ip = ::;external_ip = other, db1",
    "bind_ip = ::;node_name = ${RALE_EXTERNAL_IP}, db1",
    "bind_ip = ::;node_ip = own, own",
    "external_ip = other, 127.0.0.1"
  })
  void externalIpCountsAsItDoesForRaled(String lines, String address) throws Exception {
    ConfigFile file = ConfigFile.read(file(lines), Map.of("RALE_EXTERNAL_IP", "db1"));

    assertThat(file.nodeIp()).isEqualTo(address);
  }

  @Test
  void aliasSetsItsKeyInTheFileAndInTheEnvironment() throws Exception {
    Path file = file("Data_Dir = /a");

    assertThat(ConfigFile.read(file, Map.of()).setting("path")).isEqualTo("/a");
    assertThat(ConfigFile.read(file, Map.of("RALE_DATA_DIR", "/b")).setting("path"))
        .isEqualTo("/b");
  }

  @Test
  void callersVariablesDoNotChooseTheAddressOfAnotherNode() throws Exception {
    Path file = file("node_id = 2;external_ip = 192.0.2.2");

    assertThat(NodeDescription.read(file, Map.of("RALE_BIND_IP", "::")).ip())
        .isEqualTo("127.0.0.1");
  }

  private Path file(String lines) throws Exception {
    return Files.writeString(home.resolve("raled.conf"), lines.replace(';', '\n'));
  }
}
