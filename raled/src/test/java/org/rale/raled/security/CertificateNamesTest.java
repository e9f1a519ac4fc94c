package org.rale.raled.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.tls.Certificates;

class CertificateNamesTest {
  private static TestCertificates files;

  @BeforeAll
  static void make(@TempDir Path directory) {
    files = TestCertificates.make(directory.resolve("ca"), "n1=127.0.0.1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "IP:10.0.0.1,IP:::1 | 10.0.0.1 0:0:0:0:0:0:0:1 common.test | 10.0.0.2 other.test",
        "DNS:db1.a.test | db1.a.test DB1.A.test db1.a.test. | common.test db1xa.test 10.0.0.1",
        "DNS:*.a.test,DNS:n*.b.test | db.a.test n1.b.test | a.test x.db.a.test m1.b.test",
        "DNS:*,DNS:node*,DNS:db,DNS:a.*.test | db | node1 other a.b.test",
        "DNS:db_1.test,DNS:db2.test. | db_1.test db_1.test. db2.test db2.test. | db-1.test",
        "DNS:10.0.0.1,DNS:*.0.0.2 | x.0.0.2 | 10.0.0.1 10.0.0.2",
      })
  void certificateMatchesOnlyTheHostsItNames(String names, String named, String others)
      throws Exception {
    X509Certificate certificate =
        files
            .issue("n1", "ca", "/O=x/CN=common.test", "subjectAltName=" + names)
            .certificate("n1.crt");
    assertThat(List.of(named.split(" "))).allMatch(host -> Certificates.names(certificate, host));
    assertThat(List.of(others.split(" "))).noneMatch(host -> Certificates.names(certificate, host));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/DC=test/DC=example/CN=Users/CN=bob | bob",
        "/CN=bob/CN=Users/DC=example/DC=test | bob",
        "/CN=Users/CN=bob | bob",
        "/O=x/CN=bob+UID=7/emailAddress=a@b.test | bob",
        "/O=x,CN=root/CN=bob,CN=root | bob,CN=root",
        "/O=x/CN=Users/CN=bob+CN=root |",
        "/O=x |",
      })
  void theUserIsTheMostSpecificCommonName(String subject, String user) throws Exception {
    X509Certificate certificate = files.issue("n1", "ca", subject).certificate("n1.crt");
    assertThat(Certificates.commonName(certificate).orElse(null)).isEqualTo(user);
  }
}
