package org.rale.pg.rejoin;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.rale.agentkeys.SettingLine;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.session.Source;

/**
 * Completes the configuration of a clone. pg_basebackup skips symbolic links, such as those to the
 * files of a configuration tool, so their contents are fetched from the primary.
 */
final class SkippedFiles {
  private static final int MAX_FILES = 1000;
  private static final Pattern INCLUDED_FROM_DIRECTORY = Pattern.compile("[^./][^/]*\\.conf");

  private final Host host;
  private final Source source;
  private final Path copy;
  private final Set<Path> seen = new HashSet<>();

  private SkippedFiles(Host host, Source source, Path copy) {
    this.host = host;
    this.source = source;
    this.copy = copy;
  }

  static void fetch(Host host, Source source, Path copy) throws IOException, OperationException {
    if (source.mayReadFiles()) {
      new SkippedFiles(host, source, copy).fetchAll();
    }
    if (!Files.exists(copy.resolve("postgresql.conf"))) {
      throw new OperationException(
          "the copy lacks postgresql.conf, which may be a symbolic link on the primary",
          "replace the links among its configuration files by the files themselves");
    }
  }

  private void fetchAll() throws IOException, OperationException {
    withIncludes(copy.resolve("postgresql.conf"));
    withIncludes(copy.resolve("postgresql.auto.conf"));
    ServerConfiguration settings = ServerConfiguration.ofData(copy);
    withIncludes(settings.path("hba_file", copy, "pg_hba.conf"));
    withIncludes(settings.path("ident_file", copy, "pg_ident.conf"));
    // Otherwise the agent names this server's own certificate.
    if (ServerConfiguration.isOn(settings.value("ssl")) && host.settings().serverTls() == null) {
      // The key comes first, because the certificate may be in the same file.
      provide(settings.path("ssl_key_file", copy, "server.key"), /* secret= */ true);
      provide(settings.path("ssl_cert_file", copy, "server.crt"), /* secret= */ false);
      for (String name : List.of("ssl_ca_file", "ssl_crl_file", "ssl_dh_params_file")) {
        provide(settings.path(name, copy, ""), /* secret= */ false);
      }
    }
  }

  private void withIncludes(Path file) throws IOException, OperationException {
    if (!isInside(file) || seen.size() >= MAX_FILES || !seen.add(file)) {
      return;
    }
    provide(file, /* secret= */ false);
    if (!Files.isRegularFile(file)) {
      return;
    }
    for (SettingLine line : SettingLine.in(Files.readString(file, StandardCharsets.ISO_8859_1))) {
      if (line.name().matches("include(_if_exists|_dir)?")) {
        // The access rules' files use double quotes.
        String name = line.quoted() ? line.value() : line.value().replace("\"", "");
        byte[] bytes = name.getBytes(StandardCharsets.ISO_8859_1);
        Path named = file.resolveSibling(new String(bytes, StandardCharsets.UTF_8)).normalize();
        if (line.name().equals("include_dir")) {
          directory(named);
        } else {
          withIncludes(named);
        }
      }
    }
  }

  private void directory(Path directory) throws IOException, OperationException {
    if (!isInside(directory)) {
      return;
    }
    List<String> names = source.list(copy.relativize(directory).toString());
    create(directory);
    for (String name : names) {
      if (INCLUDED_FROM_DIRECTORY.matcher(name).matches()) {
        withIncludes(directory.resolve(name));
      }
    }
  }

  /**
   * Fetches a file that is missing, if the primary has it.
   *
   * @param secret whether the group must not read it, even if it may read the database
   */
  private void provide(Path file, boolean secret) throws IOException, OperationException {
    if (!isInside(file) || Disk.exists(file)) {
      return;
    }
    String name = copy.relativize(file).toString();
    Optional<byte[]> content = source.wholeFile(name);
    if (content.isEmpty()) {
      return;
    }
    create(Disk.parent(file));
    if (secret) {
      // The whole copy is flushed when it is complete.
      try (OutputStream out = Disk.create(file, PosixFilePermissions.fromString("rw-------"))) {
        out.write(content.get());
      }
    } else {
      Disk.replace(file, content.get());
    }
    host.log().info("copied the primary's " + name + ", which the base backup lacks");
  }

  private static void create(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      create(Disk.parent(directory));
      Disk.createPrivate(directory);
    }
  }

  /** What lies elsewhere is the administrator's to provide on each server. */
  private boolean isInside(Path path) {
    return path.startsWith(copy) && !path.equals(copy);
  }
}
