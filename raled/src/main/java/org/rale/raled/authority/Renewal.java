package org.rale.raled.authority;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.rale.agentkeys.SharedNames;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.security.SecurityContext;
import org.rale.request.Response.Field;
import org.rale.settings.BadValueException;
import org.rale.settings.PemFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has rale-certificates renew the certificates beside the authority's key, once two thirds of their
 * life have passed, or if a clock that was ahead has dated them in the future. PostgreSQL's are
 * also renewed when their {@link SharedNames} change. Their users notice the new files by
 * themselves.
 */
public final class Renewal implements AutoCloseable {
  /** The field of STATUS that says automatic, manual or failing. */
  static final String FIELD = "certificate_renewal";

  private static final Logger log = LoggerFactory.getLogger(Renewal.class);
  private static final int CHECK_S = 10;
  private static final Duration LOG_AGAIN = Duration.ofDays(1);

  private final CertificateTool tool;
  private final Function<String, Optional<SharedNames>> sharedNames;

  /** Runs the periodic checks. The thread starts only if there is a key to watch. */
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          new DefaultThreadFactory("rale-renewal", /* daemon= */ true));

  private volatile Optional<Path> keyFile = Optional.empty();
  private volatile List<Field> fields = List.of(Field.of(FIELD, "automatic"));
  private boolean scheduled;
  private String logged = "";
  private Instant loggedAt = Instant.EPOCH;

  /**
   * @param node answers requests to the store
   */
  public Renewal(RequestHandler node, SecurityContext security) {
    this(CertificateTool.installed().script(), new ClusterReader(node, security)::sharedNames);
  }

  /**
   * @param sharedNames by PostgreSQL cluster; empty to keep those that a certificate has
   */
  Renewal(Path script, Function<String, Optional<SharedNames>> sharedNames) {
    this.tool = new CertificateTool(script);
    this.sharedNames = sharedNames;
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
    // The store may take seconds to answer, and a rotation must not wait for that.
    Map<String, SharedNames> wanted = wantedNames(key);
    // In the middle of a rotation, the authority's files don't match.
    synchronized (KeyFiles.LOCK) {
      return checkLocked(key, wanted, now);
    }
  }

  /** Returns the names that are known for certain, by PostgreSQL cluster. */
  private Map<String, SharedNames> wantedNames(Path key) {
    Map<String, SharedNames> wanted = new HashMap<>();
    try {
      for (Path file : certificatesBeside(key.resolveSibling("ca.crt"))) {
        read(file)
            .flatMap(certificate -> ServerCertificate.of(file, certificate))
            .map(ServerCertificate::cluster)
            .ifPresent(cluster ->
                sharedNames.apply(cluster).ifPresent(names -> wanted.put(cluster, names)));
      }
    } catch (IOException | DirectoryIteratorException _) {
      // The check that follows reports this.
    }
    return wanted;
  }

  private static Optional<X509Certificate> read(Path file) {
    try {
      return Optional.of(new PemFile(file, Authority.text(file)).certificates().getFirst());
    } catch (IOException | BadValueException e) {
      log.debug("not renewing {}", file, e);
      return Optional.empty();
    }
  }

  private List<Field> checkLocked(Path key, Map<String, SharedNames> wanted, Instant now) {
    List<String> problems = new ArrayList<>();
    try {
      Path issuer = key.resolveSibling("ca.crt");
      OwnAuthorities authority = OwnAuthorities.read(key.resolveSibling(""));
      for (Path file : certificatesBeside(issuer)) {
        try {
          renewIfDue(file, key, authority, wanted, now);
        } catch (RefusalException e) {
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
              Field.of(FIELD + "_problem", problems.getFirst().replace(",", "")));
      warn(problems.getFirst(), now);
    }
    return fields;
  }

  static List<Path> certificatesBeside(Path issuer) throws IOException {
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

  private void renewIfDue(
      Path file, Path key, OwnAuthorities authority, Map<String, SharedNames> wanted, Instant now)
      throws RefusalException {
    X509Certificate certificate = read(file).orElse(null);
    if (certificate == null) {
      return;
    }
    Instant begin = certificate.getNotBefore().toInstant();
    Instant end = certificate.getNotAfter().toInstant();
    Duration life = CertificateTool.validity(certificate);
    Optional<SharedNames> otherNames =
        ServerCertificate.of(file, certificate)
            .flatMap(server ->
                Optional.ofNullable(wanted.get(server.cluster()))
                    .filter(names -> !names.names().equals(server.sharedNames())));
    if ((now.isBefore(begin) || now.isAfter(end.minus(life.dividedBy(3))) || otherNames.isPresent())
        && certificate.getBasicConstraints() < 0
        && authority.haveIssued(List.of(certificate))) {
      // If the key is unreadable, this read explains why better than the script would.
      var _ = Authority.read(key);
      try {
        log.info(
            "renewed {}",
            otherNames.isPresent()
                ? tool.share(file, certificate, otherNames.get())
                : tool.reissue(file, certificate));
      } catch (RefusalException e) {
        throw new RefusalException(e.failure().code(), e.failure().message(), "raled tries again");
      }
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
