package org.rale.dstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

/** Stores to pieces and back. */
final class Images {
  private Images() {}

  static List<Bytes> pieces(FrozenStore frozen, int pieceBytes) {
    List<Bytes> pieces = new ArrayList<>();
    for (Iterator<Bytes> i = frozen.pieces(pieceBytes); i.hasNext(); ) {
      pieces.add(i.next());
    }
    return pieces;
  }

  /**
   * Loads the pieces with both loaders, which must agree. Either table may be returned, since they
   * are built differently.
   */
  static DStore load(List<Bytes> pieces, SessionBounds bounds) throws MalformedException {
    DStore atOnce;
    try {
      atOnce = load(pieces, new ImageReader(bounds, true));
    } catch (MalformedException e) {
      assertThatThrownBy(() -> load(pieces, new ImageReader(bounds, false)))
          .isInstanceOf(MalformedException.class)
          .hasMessage(e.getMessage());
      throw e;
    }
    DStore stepwise = load(pieces, new ImageReader(bounds, false));
    assertThat(stepwise.stateHash()).isEqualTo(atOnce.stateHash());
    assertThat(pieces(stepwise.freeze(), 100)).isEqualTo(pieces(atOnce.freeze(), 100));
    return pieces.size() % 2 == 0 ? stepwise : atOnce;
  }

  private static DStore load(List<Bytes> pieces, ImageReader loader) throws MalformedException {
    for (Bytes piece : pieces) {
      loader.add(piece);
    }
    return loader.finish();
  }
}
