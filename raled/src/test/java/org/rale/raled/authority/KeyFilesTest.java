package org.rale.raled.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raled.security.TestCertificates;

class KeyFilesTest {
  @Test
  void postgresCertificateIsListedForReplacementOnlyIfOthersCanEnterItsDirectory(@TempDir Path home)
      throws Exception {
    assumeTrue(Files.getAttribute(home, "unix:uid").equals(0), "needs root");
    Path directory = home.resolve("tls");
    TestCertificates.make(directory, "pg-main-pg1-server=10.0.0.1");
    KeyFiles files = new KeyFiles(directory, CertificateTool.installed());

    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-x--x"));
    assertThat(files.clientCertificates().replaced()).containsExactly("pg-main-pg1-server");

    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-x---"));
    assertThat(files.clientCertificates().replaced()).isEmpty();
    assertThat(files.clientCertificates().others()).hasSize(1);
  }
}
