package org.rale.raled.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.raled.security.TestCertificates;

class NodeCertificateTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "IP:10.0.0.1,IP:::1 | 10.0.0.1 0:0:0:0:0:0:0:1 common.test | 10.0.0.2 other.test",
        "DNS:db1.a.test | db1.a.test DB1.A.test db1.a.test. | common.test db1xa.test 10.0.0.1",
        "DNS:*.a.test,DNS:n*.b.test | db.a.test n1.b.test | a.test x.db.a.test m1.b.test",
        "DNS:*,DNS:node*,DNS:db | db | node1 other",
      })
  void aCertificateNamesTheHostsThatADiallerWouldAccept(String names, String named, String others)
      throws Exception {
    TestCertificates files = TestCertificates.make(directory.resolve("ca"), "n1=127.0.0.1");
    files.openssl(
        "req -x509 -key n1.key -subj /O=x/CN=common.test -out new -addext subjectAltName=" + names);
    X509Certificate certificate;
    try (InputStream in = Files.newInputStream(files.file("new"))) {
      certificate =
          (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }

    assertThat(Stream.of(named.split(" "))).allMatch(h -> NodeCertificate.names(certificate, h));
    assertThat(Stream.of(others.split(" "))).noneMatch(h -> NodeCertificate.names(certificate, h));
  }
}
