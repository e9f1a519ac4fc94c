package org.rale.request;

/** The limits of the protocol (S-16). */
public final class Limits {
  /** The maximum length of a key, and of a prefix. */
  public static final int MAX_KEY_BYTES = 1024;

  /** The highest value of the setting {@code max_value_size}, and its default. */
  public static final int MAX_VALUE_BYTES = 3 << 19;

  /** The maximum length of a request line. */
  public static final int MAX_LINE_BYTES = 2 << 20;

  /** The maximum number of keys in a reply to KEYS. */
  public static final int MAX_KEYS = 10_000;

  /** The highest node id. The lowest is 1. */
  public static final int MAX_NODE_ID = 10_000;

  /** The maximum length of the name of a node, a user or a role. */
  public static final int MAX_NAME_CHARS = 64;

  /** The maximum length of a node's host name or address. */
  public static final int MAX_HOST_CHARS = 255;

  /** The maximum length of a password. */
  public static final int MAX_PASSWORD_CHARS = 1_024;

  private Limits() {}
}
