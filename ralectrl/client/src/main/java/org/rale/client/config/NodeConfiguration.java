package org.rale.client.config;

import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;

/**
 * What a program on a node's machine needs from raled.conf.
 *
 * @param bindIp the value of bind_ip; empty if it is unset
 * @param caFile the value of tls_ca_file; empty if it is unset or TLS is off, as is {@code
 *     caKeyFile}. A relative path begins at raled's working directory
 */
public record NodeConfiguration(
    Path file,
    ServerAddress.Unix socket,
    String bindIp,
    boolean tls,
    String caFile,
    String caKeyFile) {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /**
   * Reads a node's configuration.
   *
   * @param given null for the first one in raled's search path
   * @throws Failure with exit code 2 if there is none, or it is invalid; with 1 if another node
   *     answers on its socket
   */
  public static NodeConfiguration read(@Nullable Path given, Map<String, String> environment)
      throws Failure {
    File found = given == null ? DefaultNode.file(environment) : given.toFile();
    if (found == null) {
      throw Failure.usage(
          "this machine has no raled.conf that this user can read",
          "Run ralectrl JOIN first, or ralectrl INIT if there is no cluster yet, or name the file"
              + " with --raled-config.");
    }
    ConfigFile file = ConfigFile.read(found.toPath(), environment);
    String enabled = text(file, ClientDefaults.ENABLE_TLS);
    boolean tls = !enabled.isEmpty() && ValueParser.isTrue(ClientDefaults.ENABLE_TLS, enabled);
    ServerAddress.Unix socket = NodeAddresses.of(file.file(), environment).socket();
    new NodeIdentity(file).requireAt(socket, ConnectionSecurity.OPEN, TIMEOUT);
    return new NodeConfiguration(
        file.file(),
        socket,
        text(file, "bind_ip"),
        tls,
        tls ? text(file, ClientDefaults.CA_FILE) : "",
        tls ? text(file, "tls_ca_key_file") : "");
  }

  private static String text(ConfigFile file, String key) throws Failure {
    String value = file.setting(key);
    return value == null ? "" : value;
  }
}
