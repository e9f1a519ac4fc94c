package org.rale.raled.authority;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.rale.InstalledFiles;
import org.rale.agentkeys.SharedNames;
import org.rale.request.ErrorCode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs rale-certificates. */
record CertificateTool(Path script) {
  private static final Logger log = LoggerFactory.getLogger(CertificateTool.class);
  private static final int TIMEOUT_S = 60;

  /** Finds the script in the directory that scripts/raled names. */
  static CertificateTool installed() {
    return new CertificateTool(
        InstalledFiles.certificates(Path.of(System.getProperty("rale.bin", "/usr/bin"))));
  }

  /** Replaces a certificate by one from the authority beside it, with as long a life. */
  String reissue(Path file, X509Certificate present) throws RefusalException {
    return replace("reissue", file, present);
  }

  /** Like {@link #reissue}, with these shared names in place of the present ones. */
  String share(Path file, X509Certificate present, SharedNames shared) throws RefusalException {
    return replace("share", file, present, String.join(",", shared.names()));
  }

  private String replace(String command, Path file, X509Certificate present, String... more)
      throws RefusalException {
    String name = file.getFileName().toString().replaceFirst("\\.crt$", "");
    return run(
        Map.of("RALE_CERTIFICATE_DAYS", Long.toString(Math.max(1, validity(present).toDays()))),
        Stream.concat(Stream.of(command, file.resolveSibling("").toString(), name), Stream.of(more))
            .toArray(String[]::new));
  }

  /** Returns a certificate's validity, without the hours by which the script backdates it. */
  static Duration validity(X509Certificate certificate) {
    Duration validity =
        Duration.between(
            certificate.getNotBefore().toInstant(), certificate.getNotAfter().toInstant());
    // The validity may be a second short of whole days.
    long days = validity.plusMinutes(1).toDays();
    return days == 0 ? validity : Duration.ofDays(days);
  }

  /** Returns what the script has printed. */
  String run(Map<String, String> environment, String... arguments) throws RefusalException {
    ProcessBuilder builder =
        new ProcessBuilder(
                Stream.concat(Stream.of(script.toString()), Stream.of(arguments)).toList())
            .redirectInput(new File("/dev/null"))
            .redirectErrorStream(true);
    builder.environment().putAll(environment);
    try {
      Process process = builder.start();
      if (!process.waitFor(TIMEOUT_S, TimeUnit.SECONDS)) {
        process.destroy();
        throw new IOException("it did not end within " + TIMEOUT_S + " s");
      }
      String output =
          new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
      if (process.exitValue() != 0) {
        // Only the last line is the same at each attempt.
        log.debug("{}", output);
        throw new IOException(output.substring(output.lastIndexOf('\n') + 1));
      }
      return output;
    } catch (IOException e) {
      throw new RefusalException(
          ErrorCode.INTERNAL, script + " failed: " + e.getMessage(), "correct that");
    } catch (InterruptedException e) {
      throw new IllegalStateException("raled never interrupts this thread", e);
    }
  }
}
