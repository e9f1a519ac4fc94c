package org.rale.raled.config;

import static java.nio.file.attribute.PosixFilePermission.OTHERS_READ;
import static java.nio.file.attribute.PosixFilePermission.OTHERS_WRITE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.rale.owner.CurrentUser;
import org.rale.settings.ConfigProblem;
import org.rale.settings.ConfigText.Line;
import org.rale.settings.Place;
import org.rale.settings.PrivateFile;

/** Checks who has access to a configuration that contains the shared secret. */
final class WrittenSecret {
  private WrittenSecret() {}

  /** Whether this line of the secret reveals any of it. A reference to a variable does not. */
  static boolean isIn(Line line) {
    return !line.value().matches("(\\$\\{\\w+:?})*");
  }

  /**
   * @param place the line of the secret
   * @param data the data directory
   */
  static void check(Place place, Path data, List<ConfigProblem> problems) {
    Path file = Path.of(place.source());
    try {
      Optional<String> usual = Files.exists(file) ? PrivateFile.remedy(file) : Optional.empty();
      if (usual.isEmpty()) {
        return;
      }
      Set<PosixFilePermission> mode = Files.getPosixFilePermissions(file);
      String hint = "Run: " + forService(file, data).orElse(usual.get());
      problems.add(
          mode.contains(OTHERS_READ) || mode.contains(OTHERS_WRITE)
              ? ConfigProblem.error(
                  place,
                  "other users can read or write " + file,
                  "It contains shared_secret, which could also go to a shared_secret_file.",
                  hint)
              : ConfigProblem.warning(
                  place, "other users can read or write shared_secret in " + file, hint));
    } catch (IOException e) {
      problems.add(
          ConfigProblem.error(
              place,
              "could not check the permissions of " + file + ": " + e.getMessage(),
              null,
              null));
    }
  }

  /**
   * Root checks the file of a service that runs as another user, and "chmod 600" would keep that
   * service from starting. The owner of the data directory is taken for that user.
   */
  private static Optional<String> forService(Path file, Path data) throws IOException {
    if (!isRoots(file)) {
      return CurrentUser.name().equals("root")
          ? Optional.of("chmod 600 " + file)
          : Optional.empty();
    }
    Path existing = data.toAbsolutePath();
    while (!Files.exists(existing)) {
      existing = existing.resolveSibling("");
    }
    String group = Files.readAttributes(existing, PosixFileAttributes.class).group().getName();
    return isRoots(existing)
        ? Optional.empty()
        : Optional.of("chgrp %1$s %2$s && chmod 640 %2$s".formatted(group, file));
  }

  private static boolean isRoots(Path path) throws IOException {
    return Integer.valueOf(0).equals(Files.getAttribute(path, "unix:uid"));
  }
}
