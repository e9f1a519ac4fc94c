package org.rale.pg.config;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Map;
import org.rale.client.config.DefaultNode;
import org.rale.client.config.NodeAddresses;
import org.rale.client.output.Failure;

/**
 * What a command needs to talk to the cluster. A machine without PostgreSQL has these, too.
 *
 * @param node empty if the file names none
 */
public record ClientSettings(Path file, String cluster, String node, StoreSettings store) {

  /**
   * Reads rale-pg.conf. Settings that only the agent needs may be missing, but not malformed.
   *
   * @throws Failure with exit code 2 if the file can't be read, or a setting is invalid
   */
  public static ClientSettings read(Path path) throws Failure {
    SettingsFile file = SettingsFile.read(path);
    SettingsFile filled =
        file.orElse(Setting.NODE, "none")
            .orElse(Setting.HOST, "none")
            .orElse(Setting.DATA_DIRECTORY, "/none")
            .with(Setting.RALE, withoutPlaceholders(file.text(Setting.RALE)));
    Settings settings = Settings.of(filled);
    return new ClientSettings(
        path, settings.cluster(), file.text(Setting.NODE), settings.storeWithMembers());
  }

  /** A witness keeps the package's file as it is, and its commands ask the package's raled. */
  private static String withoutPlaceholders(String endpoints) {
    String rest = endpoints.replaceAll(StoreSettings.PLACEHOLDER + "[^\\s,]*[\\s,]*", "");
    return rest.isEmpty() && !endpoints.isEmpty() ? "unix:/run/rale/raled.sock" : rest;
  }

  /**
   * Returns these settings with the control socket of this machine's raled as the first endpoint,
   * if that raled is the first one anyway, and this user may open the socket. A command takes four
   * times as long with TLS.
   */
  public ClientSettings withLocalSocket(Map<String, String> environment) {
    File configuration = store.tls() == null ? null : DefaultNode.file(environment);
    if (configuration == null || store.endpoints().isEmpty()) {
      return this;
    }
    try {
      NodeAddresses local = NodeAddresses.of(configuration.toPath(), environment);
      Path socket = local.socket().path();
      Path directory = socket.getParent();
      // In a directory such as /tmp, another user could pose as raled.
      if (!store.endpoints().getFirst().equals(local.dstore().toString())
          || directory == null
          || !socket.isAbsolute()
          || !Files.isWritable(socket)
          || Files.getPosixFilePermissions(directory).contains(PosixFilePermission.OTHERS_WRITE)) {
        return this;
      }
      StoreSettings first =
          new StoreSettings(List.of(StoreSettings.UNIX + socket), store.tls(), store.login());
      return with(first.with(store.endpoints()));
    } catch (Failure | IOException e) {
      // The configured endpoints don't depend on raled.conf.
      return this;
    }
  }

  /** Returns these settings with another way to raled. */
  public ClientSettings with(StoreSettings other) {
    return new ClientSettings(file, cluster, node, other);
  }

  /**
   * Reads the settings of this machine's database server.
   *
   * @throws Failure with exit code 2 if the machine has none
   */
  public Settings ofServer() throws Failure {
    return Settings.of(SettingsFile.read(serverFile())).asRecorded();
  }

  /** Returns {@link #file}, and fails on a witness. */
  public Path serverFile() throws Failure {
    if (node.isEmpty()) {
      throw Failure.usage(file + " names no node", "Run this on a database server.");
    }
    return file;
  }
}
