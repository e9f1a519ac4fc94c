package org.rale.pg.server.configuration;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.RemoteSite;
import org.rale.pg.host.Runner;

/**
 * Decrypts and seals versions of the shared configuration with the database's key. It remembers the
 * last results, because reading the key runs a program. One thread may use it.
 */
public final class SharedSecrets {
  private final Host host;

  /** The last version that had secrets, as it is stored and as it is meant. */
  private SharedConfiguration encrypted = SharedConfiguration.NONE;

  private SharedConfiguration decrypted = SharedConfiguration.NONE;

  /** The last version from the other site whose seal was right. */
  private RemoteSite.@Nullable Shared genuine;

  SharedSecrets(Host host) {
    this.host = host;
  }

  /** Returns whether an administrator or a server of this database has stored the version. */
  public boolean isGenuine(RemoteSite.Shared stored) throws IOException, OperationException {
    if (stored.seal() == null || stored.equals(genuine)) {
      return true;
    } else if (!SecretCipher.read(host, new Runner(host))
        .accepts(stored.version(), stored.seal())) {
      return false;
    }
    genuine = stored;
    return true;
  }

  /** See {@link SecretCipher#seal}. */
  public String seal(SharedConfiguration version) throws IOException, OperationException {
    return SecretCipher.read(host, new Runner(host)).seal(version);
  }

  /** The texts that were encrypted with another key stay encrypted. */
  SharedConfiguration decrypt(SharedConfiguration stored) throws IOException, OperationException {
    if (!stored.isEncrypted()) {
      return stored;
    } else if (!stored.equals(encrypted) || decrypted.isEncrypted()) {
      SharedConfiguration plain = SecretCipher.read(host, new Runner(host)).decrypt(stored);
      Optional<String> fault = plain.fault();
      if (fault.isPresent()) {
        throw new OperationException(fault.get());
      }
      encrypted = stored;
      decrypted = plain;
    }
    return decrypted;
  }

  /** Returns the message for a version that {@link #decrypt} has left partly encrypted. */
  static String undecrypted(SharedConfiguration plain) {
    List<String> lacking = new ArrayList<>(plain.encryptedSettings());
    if (plain.hasEncryptedRule()) {
      lacking.add("the access rules");
    }
    return ("could not decrypt %s, because the database has another key, as after pg_upgrade; set"
            + " that again, or run rale-pg config import on a server whose files have it")
        .formatted(String.join(", ", lacking));
  }
}
