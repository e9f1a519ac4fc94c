package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * PUT --ttl where no lease ends with its keys: in an embedded node, as in a cluster with a member
 * of 0.9.
 */
@Timeout(60)
class ExpiringPutTest {
  private EmbeddedStore store;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    store = new EmbeddedStore(directory);
  }

  @AfterEach
  void stop() throws IOException {
    store.close();
  }

  private int put() {
    return store.program().run("--timeout", "2", "PUT", "--ttl", "600", "k", "v").exit();
  }

  private long leases() throws IOException {
    return store.ask("{\"command\":\"LEASE LIST\"}").split("\"ttl_ms\"", -1).length - 1;
  }

  @Test
  void refreshingAKeyRevokesItsFormerLease() throws IOException {
    assertThat(put()).isZero();
    assertThat(put()).isZero();
    assertThat(leases()).isOne();
    assertThat(store.requests()).anyMatch(line -> line.contains("\"ttl_ms\":600001"));
  }

  @Test
  void anotherClientsLeaseIsLeftAlone() throws IOException {
    store.require("LEASE PUT " + store.grant() + " k theirs");
    assertThat(put()).isZero();
    assertThat(leases()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"STORE_FULL, 0", "UNKNOWN_OUTCOME, 1"})
  void leaseIsRevokedOnlyIfTheKeyWasCertainlyNotWritten(String code, int left) throws IOException {
    store.refuse("\"value\":\"v\"", code);
    assertThat(put()).isNotZero();
    assertThat(leases()).isEqualTo(left);
  }

  @Test
  void refusedLeaseIsNotAskedForAgain() {
    store.refuse("\"ttl_ms\"", "FORBIDDEN");
    assertThat(put()).isOne();
    assertThat(store.requests()).filteredOn(line -> line.contains("\"ttl_ms\"")).hasSize(1);
  }
}
