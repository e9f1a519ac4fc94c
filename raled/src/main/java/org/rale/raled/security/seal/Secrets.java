package org.rale.raled.security.seal;

import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The secrets that a node has for its cluster. It prefers the first one, and accepts all.
 *
 * <p>{@link #toString} shows none of them.
 */
public final class Secrets {
  /** Leaves room for overlapping rotations of the secret. */
  public static final int MAX = 8;

  public static final Secrets NONE = new Secrets(List.of());

  private final List<byte[]> secrets;

  private Secrets(List<byte[]> secrets) {
    this.secrets = secrets;
  }

  /**
   * @param texts at most {@value #MAX}
   */
  public static Secrets of(List<String> texts) {
    if (texts.size() > MAX) {
      throw new IllegalArgumentException(texts.size() + " secrets");
    }
    return new Secrets(texts.stream().map(text -> text.getBytes(StandardCharsets.UTF_8)).toList());
  }

  public boolean isEmpty() {
    return secrets.isEmpty();
  }

  int size() {
    return secrets.size();
  }

  byte[] get(int index) {
    return secrets.get(index);
  }

  @Override
  public String toString() {
    return secrets.size() + " secrets";
  }
}
