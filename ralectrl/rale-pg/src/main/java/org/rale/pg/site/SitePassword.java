package org.rale.pg.site;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PasswordUtil;
import org.rale.agentkeys.Site;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.site.SiteDirectory.Password;

/** Keeps the sites' password, and its file for libpq, up to date. It is thread-safe. */
final class SitePassword {

  /** PostgreSQL's default. */
  private static final int SCRAM_ITERATIONS = 4096;

  private final Host host;
  private final SiteDirectory directory;
  private volatile @Nullable Known known;
  private String failure = "";

  private record Known(Password password, String verifier) {}

  SitePassword(Host host, SiteDirectory directory) {
    this.host = host;
    this.directory = directory;
  }

  /** Returns the last known password, which may be that of an earlier salt. It does not block. */
  Optional<Password> get() {
    return Optional.ofNullable(known).map(Known::password);
  }

  /** Returns what pg_authid must have for this salt; empty if that is not known yet. */
  Optional<String> verifier(String salt) {
    return Optional.ofNullable(known)
        .filter(each -> each.password().salt().equals(salt))
        .map(Known::verifier);
  }

  /**
   * Reads the file, and replaces it if it is for another salt and the local data can tell the
   * password.
   *
   * @param system the cluster's database system. Other data would yield a wrong password
   */
  synchronized void refresh(Site site, String system) {
    try {
      if (!site.isPaired()) {
        known = null;
        directory.removePassword();
        return;
      }
      String salt = site.pairing().salt();
      Optional<Password> cached = directory.readPassword();
      if (cached.filter(each -> each.salt().equals(salt)).isEmpty() && hasDatabase(system)) {
        Password derived =
            new Password(salt, SecretCipher.read(host, new Runner(host)).sitePassword(salt));
        use(derived);
        directory.writePassword(derived);
      } else if (cached.isPresent()) {
        use(cached.get());
      }
      failure = "";
    } catch (IOException e) {
      warn(OperationException.of(e).text());
    } catch (OperationException e) {
      warn(e.text());
    }
  }

  private boolean hasDatabase(String system) throws IOException {
    return !system.isEmpty()
        && system.equals(DataDirectory.system(host.data().path()))
        && !host.data().has(Sibling.INCOMPLETE);
  }

  private void use(Password password) {
    if (!get().equals(Optional.of(password))) {
      known = new Known(password, scram(password));
    }
  }

  /**
   * Every server computes the same verifier, so a new primary has nothing to change. SCRAM sends
   * its salt to anyone who tries to log in. With the pairing's salt, any copy of the database would
   * yield the password, so SCRAM gets only a hash of that.
   */
  static String scram(Password password) {
    try {
      byte[] salt =
          MessageDigest.getInstance("SHA-256")
              .digest(password.salt().getBytes(StandardCharsets.UTF_8));
      return PasswordUtil.encodeScramSha256(password.text().toCharArray(), SCRAM_ITERATIONS, salt);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  private void warn(String reason) {
    if (!reason.equals(failure)) {
      host.log().warn("could not update the password for the other site: " + reason);
    }
    failure = reason;
  }
}
