package org.rale.raled.config;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.raled.config.Settings.Given;
import org.rale.settings.BadValueException;
import org.rale.settings.ConfigProblem;
import org.rale.tls.TrustFile;

/**
 * The configuration of a node that runs as root, in a file that postgres or rale can edit. That
 * user chooses the hooks, the paths and part of what is written there, and must not become root by
 * any of them. So hooks run as that user, and root writes only where no program looks for commands.
 * If root has become a third user, hooks are refused.
 *
 * @param detached whether logs for the standard streams go to their files
 */
public record ForeignConfig(Owner author, boolean detached) {
  /** In these directories, a new file of any name may configure the system or a login. */
  private static final Pattern SYSTEM =
      Pattern.compile(
          "(/(etc|usr|lib\\w*|s?bin|boot|dev|run|sys|var/spool)|.*/\\.[^/]*|.*\\.d)(/.*)?");

  /** The rotation of logs reads a path as a pattern, in which other characters have a meaning. */
  private static final Pattern LITERAL = Pattern.compile("[\\p{L}\\p{N} _./@,=:-]+");

  private static final Pattern LOG_NAME = Pattern.compile("[^.].*\\.(log|out|err)");
  private static final Pattern LOG_LINE =
      Pattern.compile("[-0-9]{10} [:.0-9]{12} \\S+ \\[.*/\\d+] [A-Z]+ (raled|dstore|comm): ");
  private static final int LOG_LINE_BYTES = 2048;

  /** All that a hook gets to see. The prefix RALE_ would also let root's credentials through. */
  private static final List<String> HOOK_VARIABLES =
      List.of(
          """
          PATH TZ LANG LANGUAGE LC_ALL LC_COLLATE LC_CTYPE LC_MESSAGES LC_MONETARY LC_NUMERIC LC_TIME
          RALE_HOOK RALE_NODE_ID RALE_NODE_NAME RALE_CLUSTER_NAME RALE_ROLE RALE_TERM RALE_LEADER_ID
          RALE_LEADER_NAME RALE_LEADER_IP RALE_MEMBERS RALE_VOTERS RALE_LEARNERS
          """
              .split("\\s+"));

  /**
   * Returns the configuration with hooks that run as the author, and logs in safe places.
   *
   * @throws IOException if it names a path that root must not use on the author's behalf, or a hook
   *     that can't run as the author
   */
  public NodeConfig confine(NodeConfig config, Consumer<ConfigProblem> warnings)
      throws IOException {
    if (!Root.isCurrentUser()) {
      if (!config.hooks().onRoleChange().isEmpty()
          || !config.hooks().onMembershipChange().isEmpty()) {
        throw new IOException(
            "user %s can change the configuration, so its hooks must not run as the owner of the data: check them, run chown -h root %s, and start raled again"
                .formatted(author.name(), author.entry()));
      }
      return config;
    }
    Path data = config.dataDirectory();
    require(isForNodes(data), data, "the data directory");
    Settings settings = withSafeLogs(config, warnings);
    Path socket = config.controlSocket().toAbsolutePath().normalize();
    require(isSafeSocket(socket), socket, "the control socket");
    Optional<Path> key = config.authorityKey();
    Path secret = settings.get(ConfigKeys.SHARED_SECRET_FILE);
    if (key.isPresent() && !secret.toString().isEmpty()) {
      // JOIN hands out both files, so they must be a cluster's, and no other secrets of root's.
      require(
          secret.toAbsolutePath().equals(key.get().resolveSibling("secret"))
              && isOutOfReach(key.get().resolveSibling("")),
          key.get(),
          "the authority's key");
    } else if (key.isPresent() && !isGenerated(key.get())) {
      warnings.accept(
          warning(
              settings,
              ConfigKeys.TLS_CA_KEY_FILE,
              key.get(),
              "this node admits no others and renews no certificates"));
      settings = settings.with(ConfigKeys.TLS_CA_KEY_FILE, new Settings(Map.of()));
    }
    return NodeConfig.of(withHooksAsAuthor(settings), config.security());
  }

  /** Whether rale-certificates has made the key. JOIN must not hand out another one of root's. */
  private boolean isGenerated(Path key) throws IOException {
    Path ca = key.resolveSibling("ca.crt");
    try {
      return key.endsWith("ca.key")
          && isOutOfReach(key.resolveSibling(""))
          && Files.isRegularFile(ca)
          && !new TrustFile(ca, Files.readString(ca, StandardCharsets.ISO_8859_1))
              .generated()
              .isEmpty();
    } catch (BadValueException _) {
      return false;
    }
  }

  private Settings withSafeLogs(NodeConfig config, Consumer<ConfigProblem> warnings)
      throws IOException {
    Settings settings = config.settings();
    for (LogKeys keys : List.of(ConfigKeys.RALED_LOG, ConfigKeys.DSTORE_LOG, ConfigKeys.COMM_LOG)) {
      Path log = config.logging().directory().resolve(settings.get(keys.file()));
      if (config.logging().files(detached).contains(log) && !isSafeLog(log.toAbsolutePath())) {
        Path substitute = config.dataDirectory().toAbsolutePath().resolve(keys.log() + ".log");
        require(isSafeLog(substitute), log, "a log file");
        warnings.accept(warning(settings, keys.file(), log, "the log goes to " + substitute));
        settings = with(settings, keys.file(), substitute, substitute.toString());
      }
    }
    return settings;
  }

  private static <T> Settings with(Settings settings, ConfigKey<T> key, T value, String text) {
    return settings.with(
        key, new Settings(Map.of(key.name(), new Given(value, text, settings.firstPlace(key)))));
  }

  private ConfigProblem warning(
      Settings settings, ConfigKey<Path> key, Path path, String consequence) {
    return ConfigProblem.warning(
        settings.firstPlace(key),
        "user %s can change the configuration, so root does not use %s: %s"
            .formatted(author.name(), path, consequence),
        "Check the settings, run chown -h root " + author.entry() + ", and restart raled.");
  }

  private Settings withHooksAsAuthor(Settings settings) throws IOException {
    Settings confined = settings;
    for (var hook : List.of(ConfigKeys.ON_ROLE_CHANGE, ConfigKeys.ON_MEMBERSHIP_CHANGE)) {
      String command = settings.get(hook);
      if (!command.isEmpty()) {
        confined = with(confined, hook, author.shellCommand(command, HOOK_VARIABLES), command);
      }
    }
    return confined;
  }

  private boolean isSafeLog(Path file) throws IOException {
    Path directory = file.resolveSibling("");
    boolean isNew =
        Files.notExists(file, NOFOLLOW_LINKS)
            || (Files.isRegularFile(file, NOFOLLOW_LINKS) && Files.size(file) == 0);
    return LITERAL.matcher(file.toString()).matches()
        // A log is opened under both spellings, which differ if ".." follows a link.
        && isForNodes(directory)
        && isOutOfReach(directory.normalize())
        && real(directory).equals(real(directory.normalize()))
        && (isNew ? hasLogName(file) : isLog(file));
  }

  /** A socket is made in a private directory and then moved, which is safe in /tmp too. */
  private boolean isSafeSocket(Path socket) throws IOException {
    Path directory = socket.resolveSibling("");
    return !author.canRedirect(directory)
        && (socket.toString().matches(".*\\.sock(et)?") || !isSystem(directory));
  }

  /** Whether a node has used the directory before, or it has no other purpose than logs. */
  private boolean isForNodes(Path directory) throws IOException {
    if (!isOutOfReach(directory)) {
      return false;
    }
    List<Path> files = List.of();
    if (Files.isDirectory(directory)) {
      try (Stream<Path> entries = Files.list(directory)) {
        files = entries.filter(Files::isRegularFile).toList();
      }
    }
    for (Path file : files) {
      if (file.endsWith("cluster.db") || file.endsWith("cluster.lock") || isLog(file)) {
        return true;
      }
    }
    return !isSystem(directory)
        && (files.isEmpty() || files.stream().anyMatch(ForeignConfig::hasLogName));
  }

  private boolean isOutOfReach(Path directory) throws IOException {
    return !author.canRedirect(directory) && !author.canWrite(directory);
  }

  private static boolean isSystem(Path directory) throws IOException {
    return SYSTEM.matcher(real(directory).toString()).matches();
  }

  /** Resolves the links in the part of the path that exists. */
  private static Path real(Path path) throws IOException {
    return path.toFile().getCanonicalFile().toPath();
  }

  private static boolean hasLogName(Path file) {
    return LOG_NAME.matcher(String.valueOf(file.getFileName())).matches();
  }

  private static boolean isLog(Path file) throws IOException {
    if (!Files.isRegularFile(file, NOFOLLOW_LINKS)) {
      return false;
    }
    try (InputStream in = Files.newInputStream(file)) {
      String start = new String(in.readNBytes(LOG_LINE_BYTES), StandardCharsets.UTF_8);
      return LOG_LINE.matcher(start).lookingAt();
    }
  }

  private void require(boolean safe, Path path, String purpose) throws IOException {
    if (!safe) {
      throw new IOException(
          "user %s can change the configuration, so root does not use %s as %s: check the settings, and run: chown -h root %s"
              .formatted(author.name(), path, purpose, author.entry()));
    }
  }
}
