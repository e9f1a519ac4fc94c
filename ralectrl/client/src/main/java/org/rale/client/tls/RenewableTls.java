package org.rale.client.tls;

import java.nio.file.Files;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.settings.FileStamp;

/** Provides the TLS context to a program that may outlive its certificate. It is thread-safe. */
public final class RenewableTls {
  private final TlsFiles files;
  private List<FileStamp> stamps = List.of();
  private @Nullable TlsContext context;

  public RenewableTls(TlsFiles files) {
    this.files = files;
  }

  /**
   * Returns the context for a new connection, after reading the files again if they have changed.
   *
   * @throws Failure if the files have never been usable
   */
  public synchronized TlsContext current() throws Failure {
    List<FileStamp> now = FileStamp.of(files.paths());
    if (context == null
        || (!now.equals(stamps) && files.paths().stream().allMatch(Files::isRegularFile))) {
      try {
        context = TlsContext.of(files);
        stamps = now;
      } catch (Failure e) {
        // In the middle of a renewal, the certificate and the key don't match.
        if (context == null) {
          throw e;
        }
      }
    }
    return context;
  }

  public boolean hasClientCertificate() {
    return files.certificate() != null;
  }
}
