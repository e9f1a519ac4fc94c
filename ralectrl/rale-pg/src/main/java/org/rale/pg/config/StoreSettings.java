package org.rale.pg.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.client.config.Passwords;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.client.tls.TlsFiles;
import org.rale.request.AccessRequest;
import org.rale.request.Secret;
import org.rale.settings.BadValueException;
import org.rale.settings.PrivateFile;

/**
 * How to reach raled.
 *
 * @param endpoints the items of the setting rale, each {@code unix:PATH} or {@code HOST:PORT}
 * @param tls null if TCP connections are not encrypted
 * @param login null if there is none
 */
public record StoreSettings(
    List<String> endpoints, @Nullable TlsFiles tls, AccessRequest.@Nullable Login login) {

  /** Begins an endpoint that is a control socket. */
  static final String UNIX = "unix:";

  /** Begins the addresses in the packaged file that the administrator is to replace. */
  static final String PLACEHOLDER = "ADDRESS_OF_NODE";

  static StoreSettings of(SettingsFile file) throws Failure {
    return new StoreSettings(file.get(Setting.RALE), tls(file), login(file));
  }

  /** Returns these settings with further endpoints, which are tried after the present ones. */
  public StoreSettings with(List<String> more) {
    Set<String> all = new LinkedHashSet<>(endpoints);
    all.addAll(more);
    return new StoreSettings(List.copyOf(all), tls, login);
  }

  /**
   * Parses an endpoint. Unlike in ralectrl, the port is required, so an IPv6 address is unambiguous
   * even without brackets.
   */
  public static ServerAddress address(String endpoint) throws BadValueException {
    if (endpoint.startsWith(UNIX + "/") && endpoint.length() > UNIX.length() + 1) {
      return new ServerAddress.Unix(Path.of(endpoint.substring(UNIX.length())));
    }
    if (endpoint.startsWith(PLACEHOLDER)) {
      throw new BadValueException("the placeholder must be replaced with an address");
    }
    if (endpoint.contains("/")) {
      throw new BadValueException("only an absolute path after unix: may contain a slash");
    }
    int colon = endpoint.lastIndexOf(':');
    if (colon < 0
        || endpoint.endsWith("]")
        || (endpoint.startsWith("::", colon - 1) && !endpoint.contains(":::"))) {
      throw new BadValueException("the port is missing");
    }
    boolean bareIpv6 = endpoint.indexOf(':') < colon && !endpoint.startsWith("[");
    ServerAddress.Tcp address =
        ServerAddress.parse(
            bareIpv6
                ? "[" + endpoint.substring(0, colon) + "]" + endpoint.substring(colon)
                : endpoint);
    // Like raled, this allows the underscores in the names of containers.
    if (!Address.isHost(address.host().replace('_', 'x'))) {
      throw new BadValueException("the host is not a valid name or address");
    }
    return address;
  }

  /** Returns the spelling of an endpoint by which duplicates are recognized. */
  static String canonical(String endpoint) throws BadValueException {
    return address(endpoint) instanceof ServerAddress.Tcp tcp ? tcp.toString() : endpoint;
  }

  private static @Nullable TlsFiles tls(SettingsFile file) throws Failure {
    Setting.Tls files = Setting.RALE_FILES;
    Path authorities = file.readable(files.ca());
    Path certificate = file.readable(files.certificate());
    Path key = file.readable(files.key());
    if (key != null || certificate != null) {
      Setting<Path> secret = key != null ? files.key() : files.certificate();
      file.requireWith(secret, files.ca());
      requirePrivate(file, secret);
    }
    return authorities == null ? null : new TlsFiles(authorities, certificate, key);
  }

  private static AccessRequest.@Nullable Login login(SettingsFile file) throws Failure {
    Path path = file.readable(Setting.RALE_LOGIN_FILE);
    if (path == null) {
      return null;
    }
    requirePrivate(file, Setting.RALE_LOGIN_FILE);
    String hint = "Write the login as the only line of that file.";
    String line;
    try {
      line = Passwords.in(path).stripLeading();
    } catch (Failure e) {
      throw file.invalid(
          Setting.RALE_LOGIN_FILE,
          "rale_login_file: " + e.text(),
          Objects.requireNonNullElse(e.hint(), hint));
    }
    int colon = line.indexOf(':');
    if (colon <= 0 || colon == line.length() - 1) {
      throw file.invalid(
          Setting.RALE_LOGIN_FILE, "rale_login_file: expected USER:PASSWORD in " + path, hint);
    }
    return new AccessRequest.Login(line.substring(0, colon), new Secret(line.substring(colon + 1)));
  }

  /** The remedy leaves the file to the agent's user, even if root runs a command. */
  private static void requirePrivate(SettingsFile file, Setting<Path> setting) throws Failure {
    Path path = file.get(setting);
    try {
      if (PrivateFile.remedy(path).isPresent()) {
        boolean ownedByRoot = Files.getAttribute(path, "unix:uid").equals(0);
        String remedy = ownedByRoot ? "chgrp postgres " + path + " && chmod 640 " : "chmod 600 ";
        throw file.invalid(
            setting,
            setting.name() + ": other users can read or write " + path,
            "Run: " + remedy + path);
      }
    } catch (IOException e) {
      throw file.invalid(
          setting, "could not read the permissions of " + path, "Check " + setting.name() + ".");
    }
  }
}
