package org.rale.ralectrl.commands;

import static org.rale.client.config.ClientDefaults.API_KEY;
import static org.rale.client.config.ClientDefaults.CA_FILE;
import static org.rale.client.config.ClientDefaults.CERT_FILE;
import static org.rale.client.config.ClientDefaults.ENABLE_TLS;
import static org.rale.client.config.ClientDefaults.KEY_FILE;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.ClientDefaults;
import org.rale.client.config.ConfigFile;
import org.rale.client.config.Passwords;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.syntax.ValueParser;
import org.rale.client.tls.RenewableTls;
import org.rale.client.tls.TlsContext;
import org.rale.client.tls.TlsFiles;
import org.rale.request.AccessRequest;
import org.rale.request.Secret;
import org.rale.settings.EditorText;
import org.rale.settings.Invisible;
import org.rale.settings.PrivateFile;
import org.rale.settings.SecretLine;

/**
 * Finds the TLS files and the login in the options, then in environment variables, then in {@link
 * ClientDefaults}. The TLS files may also come from the local node's configuration, if this user
 * can read it.
 */
final class Credentials implements ConnectionSecurity {
  private final GlobalOptions options;
  private final Map<String, String> environment;
  private final Output output;
  private boolean found;
  private boolean refused;
  private @Nullable TlsFiles files;
  private @Nullable RenewableTls tls;
  private AccessRequest.@Nullable Login login;

  Credentials(GlobalOptions options, Map<String, String> environment, Output output) {
    this.options = options;
    this.environment = environment;
    this.output = output;
  }

  @Override
  public synchronized @Nullable TlsContext tls() throws Failure {
    find();
    return tls == null ? null : tls.current();
  }

  /** Reads the secrets for each connection, since they may change while a command runs. */
  @Override
  public synchronized List<String> secrets() throws Failure {
    find();
    Path certificate = files == null ? null : files.certificate();
    ConfigFile node = certificate == null ? null : nodeConfig();
    if (node == null || !isSameFile(certificate, path(node, CERT_FILE))) {
      return List.of();
    }
    Path file = path(node, "shared_secret_file");
    if (file == null) {
      String secret = node.setting("shared_secret");
      return secret == null || secret.isEmpty() ? List.of() : List.of(secret);
    }
    return EditorText.read(file, new ArrayList<>())
        .orElse("")
        .lines()
        .map(SecretLine::secret)
        .filter(secret -> !secret.isEmpty())
        .toList();
  }

  private static boolean isSameFile(@Nullable Path one, @Nullable Path other) {
    try {
      return one != null && other != null && Files.isSameFile(one, other);
    } catch (IOException _) {
      return false;
    }
  }

  @Override
  public synchronized AccessRequest.@Nullable Login login() throws Failure {
    find();
    return login;
  }

  @Override
  public synchronized void refused(ServerAddress server, String reason) throws IOException {
    if (!refused) {
      refused = true;
      output.warning("%s refuses the login: %s".formatted(server, reason));
      Optional<String> invisible =
          login == null ? Optional.empty() : Invisible.in(login.password().text());
      if (invisible.isPresent()) {
        output.hint("The password contains " + invisible.get() + ".");
      }
    }
  }

  private void find() throws Failure {
    if (!found) {
      ClientDefaults settings = ClientDefaults.find(environment);
      login = login(settings);
      files = tlsFiles(settings);
      tls = files == null ? null : new RenewableTls(files);
      found = true;
    }
  }

  private @Nullable TlsFiles tlsFiles(ClientDefaults settings) throws Failure {
    Path authorities = path(options.caFile(), CA_FILE, settings);
    Path certificate = path(options.certFile(), CERT_FILE, settings);
    if (options.caFile() == null && options.certFile() == null) {
      String enabled = settings.text(ENABLE_TLS);
      if (enabled != null && !ValueParser.isTrue(ENABLE_TLS, enabled)) {
        return null;
      }
      if (enabled == null && authorities == null && certificate == null) {
        return localNodeTls();
      }
    }
    return new TlsFiles(authorities, certificate, path(options.keyFile(), KEY_FILE, settings));
  }

  private static @Nullable Path path(@Nullable String option, String key, ClientDefaults settings)
      throws Failure {
    return option == null
        ? settings.path(key)
        : ValueParser.path("--" + key.replace('_', '-'), option);
  }

  /** Returns the configuration of the node on this machine; null if this user can read none. */
  private @Nullable ConfigFile nodeConfig() {
    File file = options.nodeFile(environment);
    try {
      return file == null ? null : ConfigFile.read(file.toPath(), environment);
    } catch (Failure _) {
      // raled reports errors in its configuration. Here the file is only one of several sources.
      return null;
    }
  }

  /**
   * Returns the local node's TLS files; null if it has TLS off or this user can't read its
   * configuration.
   */
  private @Nullable TlsFiles localNodeTls() throws Failure {
    ConfigFile node = nodeConfig();
    if (node == null) {
      return null;
    }
    String enabled = node.setting(ENABLE_TLS);
    if (enabled == null || !ValueParser.isTrue(ENABLE_TLS, enabled)) {
      return null;
    }
    Path key = path(node, KEY_FILE);
    // A user who gives a password does not want the rights of the node.
    boolean usable = login == null && key != null && Files.isReadable(key) && isPrivate(key);
    return new TlsFiles(
        path(node, CA_FILE), usable ? path(node, CERT_FILE) : null, usable ? key : null);
  }

  /**
   * If other users can read the key, raled reports that: the remedy depends on which users need it.
   */
  private static boolean isPrivate(Path key) {
    try {
      return PrivateFile.remedy(key).isEmpty();
    } catch (IOException _) {
      return false;
    }
  }

  private static @Nullable Path path(ConfigFile node, String key) throws Failure {
    String text = node.setting(key);
    return text == null || text.isEmpty() ? null : ValueParser.path(key, text);
  }

  private AccessRequest.@Nullable Login login(ClientDefaults settings) throws Failure {
    String option = options.apiKey();
    if (option == null) {
      String text = settings.text(API_KEY);
      if (text == null) {
        return null;
      }
      return text.startsWith("@")
          ? login(API_KEY, Passwords.in(settings.resolved(API_KEY, text.substring(1))))
          : login(API_KEY, text);
    }
    if (option.startsWith("@")) {
      Path file = ValueParser.path("--api-key", option.substring(1));
      return login(file.toString(), Passwords.in(file));
    }
    return login("--api-key", option);
  }

  private static AccessRequest.Login login(String source, String text) throws Failure {
    int colon = text.indexOf(':');
    if (colon <= 0) {
      throw Failure.usage(source + " does not contain a login", "Write USER:PASSWORD.");
    }
    String user = Invisible.cleaned(text.substring(0, colon)).strip();
    return new AccessRequest.Login(user, new Secret(text.substring(colon + 1)));
  }
}
