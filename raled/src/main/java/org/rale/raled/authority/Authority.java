package org.rale.raled.authority;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;
import org.rale.owner.CurrentUser;
import org.rale.request.ErrorCode;
import org.rale.request.Response;
import org.rale.request.Secret;
import org.rale.settings.BadValueException;
import org.rale.settings.PemFile;
import org.rale.tls.Certificates;

/**
 * The authority's files, which match each other.
 *
 * @param pem the text of ca.crt
 * @param key the text of ca.key
 */
record Authority(X509Certificate certificate, String pem, Secret key, AuthorityChain lineage) {
  static Authority read(Path keyFile) throws RefusalException {
    if (!Files.exists(keyFile)) {
      throw new RefusalException(
          ErrorCode.NOT_SUPPORTED,
          "the authority's key is not on this node",
          "put it back at "
              + keyFile
              + ", readable only by raled's user; it can be taken off again afterwards");
    }
    Path file = keyFile.resolveSibling("ca.crt");
    try {
      String pem = text(file);
      String key = text(keyFile);
      // The administrator may have put another authority before it.
      X509Certificate certificate =
          Certificates.ownFirst(
                  new PemFile(file, pem).certificates(), new PemFile(keyFile, key).key())
              .orElseThrow(() ->
                  new BadValueException("It does not match the first certificate in " + file + "."))
              .getFirst();
      return new Authority(
          certificate,
          pem,
          new Secret(key),
          AuthorityChain.of(certificate, keyFile.resolveSibling("")));
    } catch (AccessDeniedException e) {
      throw new RefusalException(
          ErrorCode.NOT_SUPPORTED,
          "raled may not read " + e.getFile(),
          "make raled's user its owner: chown " + CurrentUser.name() + " " + e.getFile());
    } catch (IOException e) {
      throw unusable(keyFile, e.toString());
    } catch (BadValueException e) {
      throw unusable(keyFile, e.reason());
    }
  }

  /** The text around the blocks of a PEM file may be in any encoding. */
  static String text(Path file) throws IOException {
    return Files.readString(file, StandardCharsets.ISO_8859_1);
  }

  private static RefusalException unusable(Path keyFile, @Nullable String reason) {
    return new RefusalException(
        new Response.Failed(
            ErrorCode.NOT_SUPPORTED,
            "the authority's key " + keyFile + " cannot be used",
            reason,
            "copy ca.key and ca.crt from another node, and give them to raled's user",
            0));
  }
}
