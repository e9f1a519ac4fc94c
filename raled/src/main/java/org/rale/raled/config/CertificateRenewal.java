package org.rale.raled.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.TlsCredentials;
import org.rale.settings.ConfigProblem;
import org.rale.settings.FileStamp;
import org.rale.settings.Place;

/**
 * Detects replaced TLS files. Tools renew them one at a time: in place, by a rename, or by
 * retargeting a symbolic link. So the files are read only when they have not changed since the
 * previous check, and used only when they match each other. Not thread-safe.
 */
public final class CertificateRenewal {
  /**
   * The result of a check.
   *
   * @param config the configuration with the new certificates; empty if it stays as it is
   * @param problems why new files are not used, or warnings about them. Each is reported once
   */
  public record Result(Optional<NodeConfig> config, List<ConfigProblem> problems) {
    private static final Result NOTHING = new Result(Optional.empty(), List.of());
  }

  private List<FileStamp> seen = List.of();
  private List<ConfigProblem> reported = List.of();
  private boolean pending;

  /**
   * Compares the files with the active configuration. Neither raled.conf nor the secret is read.
   */
  public Result poll(NodeConfig config, Instant now) {
    List<Path> files = Reload.TLS_FILES.stream().map(config.settings()::get).toList();
    // A pipe can be read only once.
    if (config.security().tls().isEmpty() || files.stream().anyMatch(CertificateRenewal::isPipe)) {
      return Result.NOTHING;
    }
    List<FileStamp> stamps = FileStamp.of(files);
    if (!stamps.equals(seen)) {
      seen = stamps;
      pending = true;
      reported = List.of();
      return Result.NOTHING;
    }
    if (!pending) {
      return Result.NOTHING;
    }
    List<ConfigProblem> problems = new ArrayList<>();
    Optional<TlsCredentials> found = SecurityReader.readTls(config.settings(), problems);
    if (!FileStamp.of(files).equals(stamps)) {
      return Result.NOTHING;
    }
    if (found.isEmpty()) {
      return refused(problems);
    }
    SecuritySettings old = config.security();
    if (found.equals(old.tls())) {
      pending = false;
      return Result.NOTHING;
    }
    NodeConfig next =
        NodeConfig.of(
            config.settings(),
            new SecuritySettings(found, old.secrets(), old.requireAuth(), old.allowPlain()));
    Optional<String> objection = Reload.objection(config, next, now);
    if (objection.isPresent()) {
      Place place = new Place(files.getFirst().toString(), 0);
      return refused(
          List.of(
              ConfigProblem.error(place, "the new certificate " + objection.get(), null, null)));
    }
    pending = false;
    return new Result(Optional.of(next), problems);
  }

  /** The files stay pending: a chmod, or the passing of time, can make them usable. */
  private Result refused(List<ConfigProblem> problems) {
    boolean known = problems.equals(reported);
    reported = problems;
    return known ? Result.NOTHING : new Result(Optional.empty(), problems);
  }

  private static boolean isPipe(Path file) {
    return Files.exists(file) && !Files.isRegularFile(file);
  }
}
