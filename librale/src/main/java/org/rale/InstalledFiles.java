package org.rale;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.security.Security;
import javax.crypto.Cipher;

/**
 * Lets a program keep running while an upgrade replaces or removes its jars and its Java runtime. A
 * file that is open stays as it is, but Java opens some files only when it first needs them.
 */
public final class InstalledFiles {
  private static final String LAUNCH_MECHANISM = "jdk.lang.Process.launchMechanism";

  private InstalledFiles() {}

  /**
   * Makes Java start child processes without its lib/jspawnhelper, which refuses to work for
   * another release. Call this first in {@code main}: Java reads the setting at the first {@link
   * System#getenv()}.
   */
  public static void avoidSpawnHelper() {
    // VFORK would not copy the page tables of the heap, but it is deprecated, and Java warns of it.
    if (System.getProperty(LAUNCH_MECHANISM) == null) {
      System.setProperty(LAUNCH_MECHANISM, "FORK");
    }
  }

  /** Opens the files that any program may need later. For programs that run for long. */
  public static void pin() {
    // The search for a resource that does not exist opens every jar of the class path.
    var _ = ClassLoader.getSystemResource("org/rale/no-such-resource");
    // Reads conf/security/java.security, without which no host name can be looked up.
    var _ = Security.getProperty("networkaddress.cache.ttl");
  }

  /**
   * Returns the script that issues certificates, which has another name in a checkout.
   *
   * @param bin the directory of the launchers
   */
  public static Path certificates(Path bin) {
    Path installed = bin.resolve("rale-certificates");
    return Files.exists(installed) ? installed : bin.resolve("certificates");
  }

  /** Reads the policy files of Java's cryptography, for a reload that turns on TLS or a secret. */
  public static void pinCryptography() {
    try {
      var _ = Cipher.getMaxAllowedKeyLength("AES");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK provides AES", e);
    }
  }
}
