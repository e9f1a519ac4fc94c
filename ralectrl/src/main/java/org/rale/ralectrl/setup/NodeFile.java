package org.rale.ralectrl.setup;

import static org.rale.settings.ConfigText.written;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.ConfigFile;
import org.rale.client.output.Failure;
import org.rale.owner.Root;
import org.rale.request.Request;
import org.rale.settings.ConfigProblem;
import org.rale.settings.EditorText;

/**
 * The settings that differ between the configuration files of INIT and JOIN. The first line of such
 * a file has a checksum of the rest, which tells whether it was edited.
 *
 * @param bindAddress the address to listen on; null if that is {@code address}
 * @param httpPort 0 for none
 */
public record NodeFile(
    int id,
    String name,
    String address,
    @Nullable String bindAddress,
    int ralePort,
    int dstorePort,
    int httpPort,
    Path data) {
  private static final String HEADER =
      "# Written by ralectrl INIT or JOIN, which leave this file alone once you edit it. ";

  /** The checksums of the templates of earlier packages, which an upgrade leaves in place. */
  private static final Set<String> FORMER_TEMPLATES =
      Set.of("5ed24d4d69133857", "4554e80e31ba7ddc", "c577cc811a393680");

  /** Who wrote a configuration file. */
  public enum Author {
    /** The file is missing, empty, or the package's template. */
    NOBODY,
    SETUP,
    SETUP_THEN_USER,
    USER
  }

  public static Author author(Machine machine) throws IOException {
    if (Files.notExists(machine.config())) {
      return Author.NOBODY;
    }
    String text = read(machine.config());
    if (text.isEmpty()
        || FORMER_TEMPLATES.contains(checksum(text))
        || (Files.exists(machine.template()) && text.equals(read(machine.template())))) {
      return Author.NOBODY;
    }
    if (text.equals(withHeader(text.substring(text.indexOf('\n') + 1)))) {
      return Author.SETUP;
    }
    return text.contains(HEADER)
            || text.lines().anyMatch(line -> line.strip().startsWith("tls_ca_key_file"))
        ? Author.SETUP_THEN_USER
        : Author.USER;
  }

  /** Whether the configuration has the layout of INIT and JOIN, even if it was edited since. */
  public static boolean isOfSetup(Machine machine) throws IOException {
    String text = read(machine.config());
    return text.contains(HEADER) || text.contains(written(machine.tls("ca.key")));
  }

  private static String read(Path file) throws IOException {
    try (InputStream in = Root.read(file)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  public NodeFile withIdentity(int newId, String newName) {
    return new NodeFile(newId, newName, address, bindAddress, ralePort, dstorePort, httpPort, data);
  }

  public NodeFile withAddresses(String newAddress, @Nullable String newBindAddress) {
    return new NodeFile(id, name, newAddress, newBindAddress, ralePort, dstorePort, httpPort, data);
  }

  /** The address that raled listens on. */
  public String listenAddress() {
    return bindAddress == null ? address : bindAddress;
  }

  /** The request that makes this node a member. */
  public Request.Add add() {
    return new Request.Add(id, name, address, ralePort, dstorePort);
  }

  public void write(Machine machine) throws Failure, IOException {
    String socket =
        machine.socket().map(path -> "communication_socket = " + written(path) + "\n").orElse("");
    String text =
        """
        # store/CONFIGURATION.md explains every key.

        node_id = %s
        node_name = %s
        node_ip = %s
        %srale_port = %s
        dstore_port = %s
        # For clients of etcd and for monitoring. 127.0.0.1 admits only this machine; port 0 is off.
        %shttp_ip = 127.0.0.1
        http_port = %s

        path = %s
        log_directory = %s
        %scommunication_socket_mode = %s

        enable_tls = true
        tls_ca_file = %s
        tls_cert_file = %s
        tls_key_file = %s
        # For TOKEN, JOIN and the renewal of certificates. The node also runs without this file.
        tls_ca_key_file = %s
        shared_secret_file = %s
        require_auth = true
        """
            .formatted(
                id,
                name,
                address,
                bindAddress == null ? "" : "bind_ip = " + bindAddress + "\n",
                ralePort,
                dstorePort,
                // raled warns of an address without a port.
                httpPort == 0 ? "#" : "",
                httpPort,
                written(data),
                written(machine.home().resolve("log")),
                socket,
                machine.packaged() ? "0660" : "0600",
                written(machine.tls("ca.crt")),
                written(machine.tls("node.crt")),
                written(machine.tls("node.key")),
                written(machine.tls("ca.key")),
                written(machine.tls("secret")));
    machine.writeConfig(withHeader(text));
  }

  /** Changes only the addresses in the configuration, whoever has written it. */
  public void moveFrom(NodeFile before, Machine machine) throws Failure, IOException {
    List<ConfigProblem> problems = new ArrayList<>();
    String text =
        EditorText.read(machine.config(), problems)
            .orElseThrow(() -> ConfigFile.invalid(problems.getFirst()));
    String edited = AddressEdit.apply(text, before, this);
    if (!edited.equals(text)) {
      machine.editConfig(
          author(machine) == Author.SETUP
              ? withHeader(edited.substring(edited.indexOf('\n') + 1))
              : edited);
    }
  }

  private static String withHeader(String text) {
    return HEADER + checksum(text) + "\n" + text;
  }

  private static String checksum(String text) {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)),
              0,
              8);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK provides SHA-256", e);
    }
  }
}
