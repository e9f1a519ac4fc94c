package org.rale.ralectrl.setup;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.InstalledFiles;
import org.rale.client.os.Subprocess;
import org.rale.client.os.Systemd;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.tls.TlsContext;
import org.rale.client.tls.TlsFiles;
import org.rale.owner.OutputLinks;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.request.ErrorCode;
import org.rale.settings.AtomicFile;
import org.rale.settings.SecretLine;

/**
 * The paths, the user and the service of the node that is being set up.
 *
 * <p>With the package, {@code home} belongs to the user rale, who could plant links in it. So root
 * writes there only through programs that run as that user.
 *
 * @param home the directory for data, logs and certificates
 * @param raled the launcher
 * @param timeout for each program that is run
 */
public record Machine(Path config, Path home, Kind kind, Path raled, Duration timeout) {
  /** Whose paths and user the node has. */
  public enum Kind {
    /** The package's. */
    PACKAGE,
    /** The caller's, with all files beside the configuration that it has named. */
    CALLERS,
    /** The container's user, with the package's directory as the only place that lasts. */
    IMAGE
  }

  private static final Path PACKAGE_CONFIG = Path.of("/etc/rale/raled.conf");
  private static final Path PACKAGE_HOME = Path.of("/var/lib/rale");
  private static final Path PACKAGE_RUN = Path.of("/run/rale");

  /** raled and ralectrl search the home directory, which is the volume, before /etc. */
  private static final Path IMAGE_CONFIG = PACKAGE_HOME.resolve(".config/rale/raled.conf");

  private static final Path DROP_IN = Systemd.UNITS.resolve("raled.service.d/data-directory.conf");
  private static final String USER = "rale";
  private static final int MAX_SOCKET_PATH_BYTES = 107;

  /** Gets the text on standard input, which is empty if ralectrl was killed meanwhile. */
  private static final String WRITE =
      "umask 077 && rm -f \"$1.new\" && dd of=\"$1.new\" conv=excl status=none && test -s"
          + " \"$1.new\" && chmod \"$2\" \"$1.new\" && sync \"$1.new\" && mv -T \"$1.new\" \"$1\""
          + " && sync \"${1%/*}/\"";

  /**
   * Root becomes postgres or rale if it names a configuration in a directory of that user.
   *
   * @param named the value of {@code --config}, or null
   */
  public static Machine of(
      @Nullable Path named, Map<String, String> environment, Path raled, Duration timeout)
      throws Failure, IOException {
    Path config = named == null ? PACKAGE_CONFIG : named.toAbsolutePath().normalize();
    Path launcher = raled.toAbsolutePath();
    if ((named == null || config.equals(IMAGE_CONFIG))
        && PACKAGE_HOME.toString().equals(environment.get("HOME"))
        && !hasUser()) {
      return new Machine(IMAGE_CONFIG, PACKAGE_HOME, Kind.IMAGE, launcher, timeout);
    }
    if (!config.equals(PACKAGE_CONFIG)) {
      String name = String.valueOf(config.getFileName());
      int dot = name.lastIndexOf('.');
      Path home = config.resolveSibling(dot > 0 ? name.substring(0, dot) : name + ".d");
      for (Path path : List.of(config.resolveSibling(""), config, home)) {
        Root.dropToWrite(path);
      }
      return new Machine(config, home, Kind.CALLERS, launcher, timeout);
    }
    String otherwise = "or specify --config FILE for a node that runs as you.";
    if (!Root.isCurrentUser()) {
      throw Failure.usage(
          "only root can set up the node of " + config, "Run this as root, " + otherwise);
    }
    if (!hasUser()) {
      throw Failure.usage(
          "the user " + USER + " does not exist",
          "Install the package, run lib/rale/configure of an installation, " + otherwise);
    }
    return new Machine(config, PACKAGE_HOME, Kind.PACKAGE, launcher, timeout);
  }

  public boolean packaged() {
    return kind == Kind.PACKAGE;
  }

  private static boolean hasUser() throws IOException {
    try {
      users().lookupPrincipalByName(USER);
      return true;
    } catch (UserPrincipalNotFoundException _) {
      return false;
    }
  }

  private static UserPrincipalLookupService users() {
    return PACKAGE_HOME.getFileSystem().getUserPrincipalLookupService();
  }

  /** Returns a file in the directory of the certificates and keys. */
  public Path tls(String name) {
    return home.resolve("tls").resolve(name);
  }

  private Path runtime(String name) {
    return switch (kind) {
      case PACKAGE -> PACKAGE_RUN.resolve(name);
      case CALLERS -> home.resolve(name);
      case IMAGE -> Path.of("/dev/shm", name);
    };
  }

  /** Returns the control socket; empty if its path would be too long for a socket. */
  Optional<Path> socket() {
    return Optional.of(runtime("raled.sock"))
        .filter(path ->
            path.toString().getBytes(StandardCharsets.UTF_8).length <= MAX_SOCKET_PATH_BYTES);
  }

  /** Returns the configuration that the installation offers to be filled in. */
  Path template() throws IOException {
    return raled.toRealPath().resolveSibling("../share/rale/raled.conf");
  }

  public boolean hasSystemd() {
    return packaged() && Systemd.isPresent();
  }

  /** Fails if a program is missing, before anything is changed. */
  public void requirePrograms() throws Failure, IOException {
    run(
        "",
        "sh",
        "-c",
        "command -v openssl || { echo 'There is no openssl on this machine. Install it.' >&2; exit"
            + " 1; }");
  }

  /** Creates the directories, and lets the service write to the data directory. */
  public void makeDirectories(Path data) throws Failure, IOException {
    Optional<Owner> owner = packaged() ? Optional.empty() : Owner.serviceOf(data);
    if (owner.isPresent()) {
      throw Failure.usage(
          "%s belongs to user %s, but this node would run as root"
              .formatted(owner.get().entry(), owner.get().name()),
          "Run the command as that user, or choose another --data-directory.");
    }
    if (packaged()) {
      Files.createDirectories(home);
      giveToUser(home);
      // An administrator may have unpacked a saved authority here.
      if (Files.isDirectory(tls(""), LinkOption.NOFOLLOW_LINKS)) {
        giveToUser(tls(""));
      }
      if (!data.startsWith(home)
          && Files.notExists(data, LinkOption.NOFOLLOW_LINKS)
          && Owner.serviceOf(data).isEmpty()) {
        Files.createDirectories(data);
        giveToUser(data);
        run("", "chmod", "700", data.toString());
      }
    }
    run("", "mkdir", "-p", "-m", "750", home.toString(), tls("").toString());
    if (packaged()) {
      // PostgreSQL's user reads its certificates there.
      run("", "chmod", "751", home.toString(), tls("").toString());
    }
    run(
        "",
        "sh",
        "-c",
        "mkdir -p -m 700 \"$1\" && test -w \"$1\" || { echo \"The user $(id -un) cannot write to"
            + " $1.\" >&2; exit 1; }",
        "sh",
        data.toString());
    for (Path directory : List.of(home, tls(""), data)) {
      AtomicFile.syncWithParents(directory);
    }
    if (hasSystemd() && !data.startsWith(home)) {
      String quoted =
          data.toString().replace("\\", "\\\\").replace("\"", "\\\"").replace("%", "%%");
      replace(DROP_IN, "[Service]\nReadWritePaths=\"" + quoted + "\"\n", null);
      systemd().require("daemon-reload");
    }
  }

  /** Changes the owner of a directory through its descriptor, so that no link is followed. */
  private static void giveToUser(Path directory) throws IOException {
    if (Files.isSymbolicLink(directory)) {
      return;
    }
    try (DirectoryStream<Path> parent = Files.newDirectoryStream(directory.resolveSibling(""));
        SecureDirectoryStream<Path> opened =
            ((SecureDirectoryStream<Path>) parent)
                .newDirectoryStream(directory.getFileName(), LinkOption.NOFOLLOW_LINKS)) {
      PosixFileAttributeView view = opened.getFileAttributeView(PosixFileAttributeView.class);
      view.setOwner(users().lookupPrincipalByName(USER));
      view.setGroup(users().lookupPrincipalByGroupName(USER));
    }
  }

  /** Replaces the configuration in one step. */
  void writeConfig(String text) throws Failure, IOException {
    writeConfig(text, null);
  }

  /** Replaces the configuration, and keeps its owner and permissions: it may hold a secret. */
  void editConfig(String text) throws Failure, IOException {
    writeConfig(text, Files.readAttributes(config, PosixFileAttributes.class));
  }

  private void writeConfig(String text, @Nullable PosixFileAttributes kept)
      throws Failure, IOException {
    if (packaged() && Owner.serviceOf(config.resolveSibling("")).isPresent()) {
      String mode = kept == null ? "644" : "--reference=" + config;
      // The service's user writes, so a link leads nowhere that this user could not write anyway.
      Path file = Files.isSymbolicLink(config) ? config.toRealPath() : config;
      run(text, "sh", "-c", WRITE, "sh", file.toString(), mode);
    } else {
      replace(config, text, kept);
    }
  }

  /**
   * Replaces a file in one step.
   *
   * @param kept its owner and permissions; null for a world-readable file of the caller
   */
  private static void replace(Path named, String text, @Nullable PosixFileAttributes kept)
      throws IOException {
    Path file = OutputLinks.toReplace(named);
    AtomicFile.createDirectories(file.resolveSibling(""));
    AtomicFile.replace(
        file,
        text.getBytes(StandardCharsets.UTF_8),
        kept == null ? PosixFilePermissions.fromString("rw-r--r--") : kept.permissions(),
        kept);
  }

  /**
   * Replaces a file in the directory of the certificates in one step.
   *
   * @param mode as for chmod
   */
  public void writeTls(String name, String mode, String text) throws Failure, IOException {
    run(text, "sh", "-c", WRITE, "sh", tls(name).toString(), mode);
  }

  /** Renames a file of the node to NAME.old, if it exists. */
  public void setAside(Path file) throws Failure, IOException {
    if (Files.exists(file)) {
      run("", "mv", "-T", "--backup=numbered", file.toString(), file + ".old");
      AtomicFile.syncDirectory(file.resolveSibling(""));
    }
  }

  /** Creates the authority, unless there is one. */
  public void makeAuthority() throws Failure, IOException {
    certificates("", "authority", tls("").toString());
  }

  /** Issues the node's certificate, for the existing key or a new one. */
  public void issueCertificate(String name, String address) throws Failure, IOException {
    // With the name in the certificate, clients can use that too.
    issueCertificate(
        name, Character.isLetter(name.charAt(0)) ? List.of(address, name) : List.of(address));
  }

  /**
   * @param hosts the names and addresses for the certificate, besides those of the loopback
   */
  public void issueCertificate(String name, List<String> hosts) throws Failure, IOException {
    certificates(
        certificates("", "key", tls("node.key").toString()),
        "sign",
        tls("").toString(),
        "node",
        name + "=" + String.join(",", hosts));
  }

  private String certificates(String input, String... arguments) throws Failure, IOException {
    String script = InstalledFiles.certificates(raled.toRealPath().resolveSibling("")).toString();
    return run(
        input, Stream.concat(Stream.of(script), Stream.of(arguments)).toArray(String[]::new));
  }

  /** Makes raled start at boot, if it is a service. */
  public void enable() throws Failure, IOException {
    if (hasSystemd()) {
      systemd().changeLinks("enable", "raled");
    }
  }

  /** Starts raled, and waits until it is ready. */
  public void start() throws Failure, IOException {
    if (hasSystemd()) {
      systemd().require("start", "raled");
      return;
    }
    if (packaged()) {
      giveToUser(Files.createDirectories(PACKAGE_RUN));
    }
    run(
        "",
        raled.toString(),
        "--daemon",
        "--config",
        config.toString(),
        "--pid-file",
        runtime("raled.pid").toString());
  }

  /** Starts raled as the caller, and waits until it is ready. */
  public void start(DaemonLaunch launch) throws Failure, IOException {
    List<String> command =
        new ArrayList<>(List.of(raled.toString(), "--daemon", "--config", config.toString()));
    if (launch.pidFile() != null) {
      command.addAll(List.of("--pid-file", launch.pidFile().toString()));
    }
    ProcessBuilder builder = new ProcessBuilder(command).directory(launch.directory().toFile());
    builder.environment().clear();
    builder.environment().putAll(launch.environment());
    execute(builder, "", raled.toString());
  }

  /** Runs rale-pg as the caller. */
  public void agentCommand(String... arguments) throws Failure, IOException {
    Path bin = raled.toRealPath().resolveSibling("");
    Path program =
        bin.resolve(Files.exists(bin.resolve("rale-pg")) ? "rale-pg" : "postgresql/rale-pg");
    execute(
        process(List.of(program.toString()), List.of(arguments)),
        "",
        "rale-pg " + String.join(" ", arguments));
  }

  /** Returns the shared secrets. */
  public List<String> secrets() throws Failure, IOException {
    return run("", "cat", tls("secret").toString())
        .lines()
        .map(SecretLine::secret)
        .filter(secret -> !secret.isEmpty())
        .toList();
  }

  /** Returns the node's certificate and authority. */
  public TlsContext credentials() throws Failure {
    return TlsContext.of(new TlsFiles(tls("ca.crt"), tls("node.crt"), tls("node.key")));
  }

  public Systemd systemd() {
    return new Systemd(
        command -> attempt(process(List.of(), command), "", String.join(" ", command)));
  }

  /** Runs a program as raled's user, and returns its standard output. */
  public String run(String input, String... command) throws Failure, IOException {
    List<String> asUser = packaged() ? Owner.commandPrefix(USER, USER) : List.of();
    return execute(
        process(asUser, List.of(command)),
        input,
        command[0].equals("sh") ? "preparing " + home : command[0]);
  }

  private static ProcessBuilder process(List<String> prefix, List<String> command) {
    return new ProcessBuilder(Stream.concat(prefix.stream(), command.stream()).toList())
        .directory(new File("/"));
  }

  private String execute(ProcessBuilder builder, String input, String what)
      throws Failure, IOException {
    Subprocess.Result result = attempt(builder, input, what);
    if (!result.succeeded()) {
      throw Failure.failed(what + " failed", "Correct that, and repeat the command.")
          .with(result.errorLines());
    }
    return result.out();
  }

  /** Fails only if the program does not end in time. */
  private Subprocess.Result attempt(ProcessBuilder builder, String input, String what)
      throws Failure, IOException {
    // The daemon has no use for this password, and would pass it on to its hooks.
    builder.environment().remove("RALE_API_KEY");
    Subprocess.Result result = Subprocess.run(builder, input, StandardCharsets.UTF_8, timeout);
    if (result.timedOut()) {
      throw Failure.of(
          ExitCode.UNAVAILABLE,
          ErrorCode.TIMEOUT,
          what + " did not end in time",
          List.of(),
          "Repeat the command, with a longer --timeout.");
    }
    return result;
  }
}
