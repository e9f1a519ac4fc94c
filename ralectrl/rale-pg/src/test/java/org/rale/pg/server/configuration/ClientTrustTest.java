package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.EffectiveConfiguration.Item;

final class ClientTrustTest {
  @TempDir private Path directory;

  /** The contents would fail to parse. */
  private Path list(String name, char filler) throws IOException {
    return Files.writeString(
        directory.resolve(name),
        "-----BEGIN X509 CRL-----" + String.valueOf(filler).repeat(3 << 20) + "-----END");
  }

  @Test
  void listsThatWouldExhaustTheHeapAreComparedUnparsed() throws IOException {
    Path first = list("a", 'A');
    Path second = list("b", 'B');
    List<Item> both = ClientTrust.revocations(List.of(first, second), Instant.EPOCH);

    assertThat(ClientTrust.revocations(List.of(second, first), Instant.EPOCH)).isEqualTo(both);
    assertThat(ClientTrust.revocations(List.of(first, list("c", 'C')), Instant.EPOCH))
        .isNotEqualTo(both);
  }
}
