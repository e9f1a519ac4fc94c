package org.rale.pg.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.Text;
import org.rale.ralectrl.commands.Passwords;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.tls.TlsFiles;
import org.rale.request.AccessRequest;
import org.rale.request.Secret;
import org.rale.settings.PrivateFile;

/**
 * How to reach raled.
 *
 * @param endpoints the words of the setting rale, each {@code unix:PATH} or {@code HOST:PORT}
 * @param tls null if TCP connections are not encrypted
 * @param login null if there is none
 */
public record StoreSettings(
    List<String> endpoints, @Nullable TlsFiles tls, AccessRequest.@Nullable Login login) {

  /** Begins an endpoint that is a control socket. */
  public static final String UNIX = "unix:";

  /** Begins the addresses in the packaged file that the administrator is to replace. */
  private static final String PLACEHOLDER = "ADDRESS_OF_NODE";

  static StoreSettings of(SettingsFile file, boolean skipPlaceholders) throws Failure {
    Set<String> endpoints = new LinkedHashSet<>();
    for (String word : file.text("rale").replace('\t', ' ').split(" ", -1)) {
      if (isEndpoint(word)) {
        endpoints.add(word);
      } else if (!word.isEmpty() && !(skipPlaceholders && word.startsWith(PLACEHOLDER))) {
        throw file.invalid("rale: \"" + word + "\" is neither unix:/path nor host:port");
      }
    }
    if (endpoints.isEmpty()) {
      throw file.invalid("rale names at least one raled: unix:/path/of/socket or host:port");
    }
    return new StoreSettings(List.copyOf(endpoints), tls(file), login(file));
  }

  /** Returns these settings with further endpoints, which are tried after the present ones. */
  public StoreSettings with(List<String> more) {
    Set<String> all = new LinkedHashSet<>(endpoints);
    all.addAll(more);
    return new StoreSettings(List.copyOf(all), tls, login);
  }

  static boolean isEndpoint(String word) {
    if (word.startsWith(UNIX + "/")) {
      return word.length() > UNIX.length() + 1;
    }
    return Text.consistsOf(word, ".:-")
        && word.indexOf(':') > 0
        && !word.startsWith("-")
        && !word.contains(":-")
        && !word.endsWith(":");
  }

  private static @Nullable TlsFiles tls(SettingsFile file) throws Failure {
    Path authorities = file.readable("rale_ca_file");
    Path certificate = file.readable("rale_cert_file");
    Path key = file.readable("rale_key_file");
    Path secret = key != null ? key : certificate;
    if (secret != null) {
      if (authorities == null) {
        throw file.invalid("rale_cert_file and rale_key_file need rale_ca_file");
      }
      requirePrivate(file, secret);
    }
    return authorities == null ? null : new TlsFiles(authorities, certificate, key);
  }

  private static AccessRequest.@Nullable Login login(SettingsFile file) throws Failure {
    Path path = file.readable("rale_login_file");
    if (path == null) {
      return null;
    }
    requirePrivate(file, path);
    String line;
    try {
      line = Passwords.in(path).stripLeading();
    } catch (Failure e) {
      throw file.invalid("rale_login_file: " + e.text());
    }
    int colon = line.indexOf(':');
    if (colon <= 0 || colon == line.length() - 1) {
      throw file.invalid("rale_login_file: USER:PASSWORD is expected in " + path);
    }
    return new AccessRequest.Login(line.substring(0, colon), new Secret(line.substring(colon + 1)));
  }

  /** The remedy leaves the file to the agent's user, even if root runs a command. */
  private static void requirePrivate(SettingsFile file, Path path) throws Failure {
    try {
      if (PrivateFile.remedy(path).isPresent()) {
        boolean ownedByRoot = Files.getAttribute(path, "unix:uid").equals(0);
        String remedy = ownedByRoot ? "chgrp postgres " + path + " && chmod 640 " : "chmod 600 ";
        throw file.invalid("other users can read or write " + path + ": " + remedy + path);
      }
    } catch (IOException e) {
      throw file.invalid("could not read the permissions of " + path);
    }
  }
}
