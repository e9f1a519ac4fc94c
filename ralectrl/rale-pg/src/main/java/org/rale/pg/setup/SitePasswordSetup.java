package org.rale.pg.setup;

import java.nio.file.Path;
import java.util.Optional;
import org.rale.agentkeys.ClusterState;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.site.SiteDirectory;

/** How a command on a database server gets and stores the sites' password. */
public final class SitePasswordSetup {
  private SitePasswordSetup() {}

  /** Returns the password of the cluster's pairing, from the server's copy or from its data. */
  public static String find(Settings server, ClusterState state) throws Failure {
    String salt = state.site().pairing().salt();
    Path file = new SiteDirectory(server.dataDirectory()).passfile();
    Optional<SiteDirectory.Password> cached =
        SiteDirectory.Password.parse(Account.owning(Disk.parent(file)).readIfPresent(file))
            .filter(password -> password.salt().equals(salt));
    return cached.isPresent() ? cached.get().text() : source(server, state).sitePassword(salt);
  }

  /** Returns the secret from which every password of the sites is derived. */
  public static SecretCipher source(Settings server, ClusterState state) throws Failure {
    SecretCipher cipher = LocalCipher.find(server.file(), state.system());
    if (cipher == null) {
      throw Failure.failed(
          "the sites' password comes from the cluster's database, which %s can't read in %s"
              .formatted(Account.SELF.name(), server.dataDirectory()),
          "Run this as root or as the owner of the data, on a server that has them.");
    }
    return cipher;
  }

  /** Stores the password for a server that may have no data from which to derive it. */
  static void store(
      Path data, SiteDirectory.Password password, Account postgres, SetupListener listener)
      throws Failure {
    SiteDirectory directory = new SiteDirectory(data);
    if (!postgres.readIfPresent(directory.passfile()).equals(password.encode())) {
      postgres.require("mkdir", "-p", "-m", "700", directory.path().toString());
      Account.sync(directory.path());
      postgres.write(directory.passfile(), password.encode(), /* secret= */ true);
      listener.changed("wrote " + directory.passfile());
    }
  }
}
