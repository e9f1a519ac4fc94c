package org.rale.raled.authority;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.rale.InstalledFiles;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.io.FatalErrors;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Field;
import org.rale.settings.BadValueException;
import org.rale.settings.PemFile;
import org.rale.tls.Authorities;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has rale-certificates renew the certificates beside the authority's key, once two thirds of their
 * life have passed, or if a clock that was ahead has dated them in the future. Their users notice
 * the new files by themselves.
 */
public final class Renewal implements AutoCloseable {
  /** The field of STATUS that says automatic, manual or failing. */
  static final String FIELD = "certificate_renewal";

  private static final Logger log = LoggerFactory.getLogger(Renewal.class);
  private static final int CHECK_S = 10;
  private static final int SCRIPT_TIMEOUT_S = 60;
  private static final Duration LOG_AGAIN = Duration.ofDays(1);

  private final Path script;

  /** Its thread starts only if there is a key to watch. */
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          new DefaultThreadFactory("rale-renewal", /* daemon= */ true));

  private volatile Optional<Path> keyFile = Optional.empty();
  private volatile List<Field> fields = List.of(Field.of(FIELD, "automatic"));
  private boolean scheduled;
  private String logged = "";
  private Instant loggedAt = Instant.EPOCH;

  /** Finds the script in the directory that scripts/raled names. */
  public Renewal() {
    this(InstalledFiles.certificates(Path.of(System.getProperty("rale.bin", "/usr/bin"))));
  }

  Renewal(Path script) {
    this.script = script;
  }

  /** Applies the setting {@code tls_ca_key_file}, and begins to check if it is set. */
  public synchronized void configure(NodeConfig config) {
    keyFile = config.authorityKey();
    if (keyFile.isPresent() && !scheduled && !timer.isShutdown()) {
      scheduled = true;
      timer.scheduleWithFixedDelay(
          FatalErrors.guarded(() -> keyFile.ifPresent(key -> check(key, Instant.now()))),
          0,
          CHECK_S,
          TimeUnit.SECONDS);
    }
  }

  /** The result of the last check, for STATUS. Any thread may call this. */
  public List<Field> fields() {
    return keyFile.isEmpty() ? List.of(Field.of(FIELD, "manual")) : fields;
  }

  /** Renews what is due, and returns the new {@link #fields}. */
  List<Field> check(Path key, Instant now) {
    List<String> problems = new ArrayList<>();
    try {
      Path issuer = key.resolveSibling("ca.crt");
      Authorities authority =
          new Authorities(new PemFile(issuer, Authority.text(issuer)).certificates());
      for (Path file : certificatesBeside(issuer)) {
        try {
          renewIfDue(file, key, authority, now);
        } catch (Refusal e) {
          problems.add(file + " is due for renewal, but " + e.failure().text());
        }
      }
    } catch (IOException | DirectoryIteratorException e) {
      problems.add("the certificates beside " + key + " cannot be read: " + e);
    } catch (BadValueException e) {
      problems.add(String.valueOf(e.reason()));
    }
    if (problems.isEmpty()) {
      fields = List.of(Field.of(FIELD, Files.exists(key) ? "automatic" : "manual"));
    } else {
      // A comma separates the fields of STATUS.
      fields =
          List.of(
              Field.of(FIELD, "failing"),
              Field.of(FIELD + "_problem", problems.get(0).replace(",", "")));
      warn(problems.get(0), now);
    }
    return fields;
  }

  private static List<Path> certificatesBeside(Path issuer) throws IOException {
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> found =
        Files.newDirectoryStream(issuer.resolveSibling(""), "*.crt")) {
      found.forEach(files::add);
    }
    return files.stream()
        .filter(file -> !file.equals(issuer) && Files.isRegularFile(file))
        .sorted()
        .toList();
  }

  private void renewIfDue(Path file, Path key, Authorities authority, Instant now) throws Refusal {
    X509Certificate certificate;
    try {
      certificate = new PemFile(file, Authority.text(file)).certificates().get(0);
    } catch (IOException | BadValueException e) {
      log.debug("not renewing {}", file, e);
      return;
    }
    Instant begin = certificate.getNotBefore().toInstant();
    Instant end = certificate.getNotAfter().toInstant();
    Duration validity = Duration.between(begin, end);
    // The hours by which the script backdates a certificate don't count. Without them, the validity
    // may be a second short of whole days.
    long days = validity.plusMinutes(1).toDays();
    Duration life = days == 0 ? validity : Duration.ofDays(days);
    if ((now.isBefore(begin) || now.isAfter(end.minus(life.dividedBy(3))))
        && certificate.getBasicConstraints() < 0
        && authority.path(List.of(certificate), now).isPresent()) {
      // Its messages say more than the script's.
      var unused = Authority.read(key);
      reissue(file, Math.max(1, days));
    }
  }

  private void reissue(Path file, long days) throws Refusal {
    String name = file.getFileName().toString().replaceFirst("\\.crt$", "");
    ProcessBuilder builder =
        new ProcessBuilder(script.toString(), "reissue", file.resolveSibling("").toString(), name)
            .redirectInput(new File("/dev/null"))
            .redirectErrorStream(true);
    builder.environment().put("RALE_CERTIFICATE_DAYS", Long.toString(days));
    try {
      Process process = builder.start();
      if (!process.waitFor(SCRIPT_TIMEOUT_S, TimeUnit.SECONDS)) {
        process.destroy();
        throw new IOException("it did not end within " + SCRIPT_TIMEOUT_S + " s");
      }
      String output =
          new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
      if (process.exitValue() != 0) {
        // Only the last line is the same at each attempt.
        log.debug("{}", output);
        throw new IOException(output.substring(output.lastIndexOf('\n') + 1));
      }
      log.info("renewed {}", output);
    } catch (IOException e) {
      throw new Refusal(
          ErrorCode.INTERNAL, script + " failed: " + e.getMessage(), "raled tries again");
    } catch (InterruptedException e) {
      throw new IllegalStateException("raled never interrupts this thread", e);
    }
  }

  private void warn(String problem, Instant now) {
    if (!problem.equals(logged) || now.isAfter(loggedAt.plus(LOG_AGAIN))) {
      logged = problem;
      loggedAt = now;
      log.warn("{}", problem);
    }
  }

  @Override
  public synchronized void close() {
    timer.shutdown();
  }
}
