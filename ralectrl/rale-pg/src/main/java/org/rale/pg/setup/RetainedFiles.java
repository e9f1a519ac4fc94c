package org.rale.pg.setup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.client.os.Subprocess;
import org.rale.client.tls.TlsFiles;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.managers.ServerConfiguration;

/**
 * Makes a released server independent of RALE's files. Each one that its configuration names is
 * copied below DATA/retained with its whole path, so that relative includes among them still work.
 * The administrator's files elsewhere stay in use, since something may renew them.
 */
final class RetainedFiles {
  /** The package's programs, and what its purge deletes: see conf/package/deb/postrm. */
  private static final Pattern PACKAGED =
      Pattern.compile(
          "(/etc/rale|/var/lib/rale|(/var/log|(/var)?/run)/rale(-pg(-[^/]+)?)?|/usr(/local)?/(lib|share)/rale)(/.*)?");

  /** Copies of these would not work. */
  private static final Pattern PROGRAM = Pattern.compile(".*/bin/rale(ctrl|-[a-z]+)");

  /** A line that is a comment, or an absolute path. */
  private static final Pattern PATH =
      Pattern.compile("(?m)^\\h*#.*|(?<![\\w./-])/[^\\s'\",;:|&<>()`#\\\\]+");

  private final Path data;
  private final Path retained;
  private final SetupListener listener;
  private final Set<Path> directories = new HashSet<>();
  private final Set<Path> credentials = new LinkedHashSet<>();
  private final Set<Path> copied = new HashSet<>();
  private final Set<Path> adapted = new HashSet<>();

  RetainedFiles(Settings settings, SetupListener listener) {
    this.data = settings.dataDirectory();
    this.retained = data.resolve("retained");
    this.listener = listener;
    directories.add(settings.stateDirectory());
    Set<Path> homes = new HashSet<>(Set.of(Disk.parent(settings.file())));
    if (settings.members() != null) {
      homes.add(Disk.parent(settings.members().path()));
    }
    TlsFiles store = settings.store().tls();
    Path authority = store == null ? null : store.authorities();
    if (authority != null
        && authority.endsWith("tls/ca.crt")
        && Files.exists(authority.resolveSibling("secret"))) {
      // INIT and JOIN make these in raled's directory, which may be anywhere.
      directories.addAll(List.of(Disk.parent(authority), Disk.parent(Disk.parent(authority))));
    } else if (authority != null) {
      homes.add(Disk.parent(authority));
    }
    directories.removeIf(data::startsWith);
    Stream.concat(
            Stream.ofNullable(settings.passfile()),
            Stream.of(settings.serverTls(), settings.replicationTls())
                .filter(Objects::nonNull)
                .flatMap(tls -> Stream.of(tls.authorities(), tls.certificate(), tls.key()))
                .filter(Objects::nonNull))
        .filter(file ->
            Files.exists(file) && (homes.contains(Disk.parent(file)) || belongsToRale(file)))
        .forEach(credentials::add);
  }

  /** Returns the certificates, keys and passwords of rale-pg.conf that have to be copied. */
  Set<Path> credentials() {
    return credentials;
  }

  /** Returns whether a path, or what it links to, disappears with RALE. */
  boolean belongsToRale(Path path) {
    return Stream.of(path.normalize(), Disk.real(path))
        .filter(each -> !each.startsWith(data) && !each.startsWith(Disk.real(data)))
        .anyMatch(each ->
            credentials.contains(each)
                || directories.stream().anyMatch(each::startsWith)
                || PACKAGED.matcher(each.toString()).matches());
  }

  /** Copies the files, and makes the configuration name the copies. It can be repeated. */
  void copy() throws IOException {
    ServerConfiguration configuration = ServerConfiguration.ofData(data);
    List<Path> files = new ArrayList<>(configuration.files());
    files.add(configuration.path("hba_file", data, "pg_hba.conf"));
    files.add(configuration.path("ident_file", data, "pg_ident.conf"));
    files.add(configuration.path("hosts_file", data, "pg_hosts.conf"));
    for (Path entry : Stream.concat(Disk.list(data).stream(), files.stream()).toList()) {
      if (entry.startsWith(data) && Files.isSymbolicLink(entry) && belongsToRale(entry)) {
        if (files.contains(entry) || Files.isRegularFile(entry)) {
          Disk.relink(entry, copy(Disk.real(entry)));
        } else {
          warn(entry, Disk.real(entry));
        }
      }
    }
    if (belongsToRale(configuration.path("ssl_crl_dir", data, ""))) {
      copy(configuration.path("ssl_crl_dir", data, ""));
    }
    // A file is complete before another names it, and includes come after their parents.
    for (Path file : files.reversed()) {
      adapt(file);
    }
    if (!copied.isEmpty()) {
      listener.changed("copied the files of RALE that PostgreSQL needs to " + retained);
    }
  }

  /**
   * Makes a PgBouncer that uses the server's certificates name their copies, if it runs as the same
   * user. It would not start without them.
   */
  void adaptPooler(Path file) throws IOException {
    String text = Files.isReadable(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
    String next = text;
    for (Path credential : credentials) {
      Matcher named =
          Pattern.compile(
                  "(?m)^(\\h*\\w+\\h*=\\h*)" + Pattern.quote(credential.toString()) + "(?=\\h*$)")
              .matcher(next);
      if (!named.find()) {
        continue;
      }
      if (Files.isWritable(file) && Files.getOwner(file).equals(Files.getOwner(data))) {
        next = named.replaceAll("$1" + Matcher.quoteReplacement(copy(credential).toString()));
      } else {
        listener.warn(
            "%s names %s, which may disappear with RALE: give PgBouncer a copy before you remove the package"
                .formatted(file, credential));
      }
    }
    if (!next.equals(text)) {
      // The directory is root's, so the file can't be replaced. The text has only grown.
      Files.writeString(
          file,
          next,
          StandardCharsets.ISO_8859_1,
          StandardOpenOption.WRITE,
          StandardOpenOption.SYNC);
      listener.changed("made " + file + " name the copies of the certificates");
    }
  }

  /** Copies a file, or a directory with its files, following links, and returns the copy. */
  private Path copy(Path source) throws IOException {
    Path copy = Path.of(retained + source.toString());
    if (Files.exists(source) && copied.add(source)) {
      create(Files.isDirectory(source) ? copy : Disk.parent(copy));
      if (Files.isDirectory(source)) {
        for (Path entry : Disk.list(source)) {
          if (Files.isRegularFile(entry) && Files.isReadable(entry)) {
            copy(entry);
          }
        }
      } else {
        Disk.replace(copy, Files.readAllBytes(source));
        Files.setPosixFilePermissions(
            copy,
            PosixFilePermissions.fromString(
                Files.isExecutable(source) ? "rwx------" : "rw-------"));
        Disk.sync(copy);
      }
    }
    return copy;
  }

  private void create(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      create(Disk.parent(directory));
      Disk.createPrivate(directory);
      Disk.sync(directory);
      Disk.sync(Disk.parent(directory));
    }
  }

  /** Makes a configuration file or a script, or its copy, name only files that stay. */
  private void adapt(Path original) throws IOException {
    Path file = Disk.real(belongsToRale(original) ? copy(original) : original);
    if (!Files.isRegularFile(file) || !adapted.add(file)) {
      return;
    }
    String text = Files.readString(file, StandardCharsets.ISO_8859_1);
    StringBuilder next = new StringBuilder();
    Matcher found = PATH.matcher(text);
    while (found.find()) {
      if (found.group().matches("/\\p{Graph}+")) {
        found.appendReplacement(next, Matcher.quoteReplacement(replacement(found.group(), file)));
      }
    }
    if (!text.contentEquals(found.appendTail(next))) {
      Disk.replace(file, next.toString().getBytes(StandardCharsets.ISO_8859_1));
    }
  }

  private String replacement(String name, Path namedIn) throws IOException {
    Path path = Path.of(name).normalize();
    boolean program = PROGRAM.matcher(name).matches();
    if (!program && !belongsToRale(path)) {
      return name;
    }
    boolean readable =
        Files.isRegularFile(path)
            && Files.isReadable(path)
            && Files.size(path) <= Subprocess.MAX_BYTES;
    if (program
        || !(readable || copied.contains(path))
        || !Files.isWritable(Disk.parent(namedIn))) {
      warn(namedIn, path);
      return name;
    }
    if (readable && (name.endsWith(".conf") || Disk.read(path).startsWith("#!"))) {
      adapt(path);
    }
    return copy(path).toString();
  }

  private void warn(Path file, Path needed) {
    listener.warn(
        "%s still names %s, which disappears with RALE: move what PostgreSQL needs of it before you remove the package"
            .formatted(file, needed));
  }
}
