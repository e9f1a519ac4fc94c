package org.rale.raled.etcd.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.StringValue;
import org.junit.jupiter.api.Test;

class MessagePiecesTest {
  @Test
  void surrogatesAreEscapedAndSlashesAreNot() {
    MessagePieces.Rendered json = MessagePieces.of(StringValue.of("/é😀"), /* inStream= */ true);
    assertThat(new String(json.pieces().toByteArray(), UTF_8))
        .isEqualTo("{\"result\":{\"value\":\"/é\\uD83D\\uDE00\"}}");
  }
}
