package org.rale.history;

import org.jspecify.annotations.Nullable;

/** A client's operation on one key, and its result. */
public final class Op {
  public enum Kind {
    PUT,
    CAS,
    DELETE,
    GET,
    EXISTS
  }

  public static final long OPEN = Long.MAX_VALUE;

  public final int client;
  public final Kind kind;
  public final String key;

  /** PUT, CAS: the value to write, which is unique. GET: the value read. */
  public @Nullable String value;

  /** CAS: the revision it asked for. */
  public final long expected;

  public final long from;
  public long to = OPEN;

  /** The revision told: of the write, or of what was read, or of the mismatch. */
  public long revision;

  /** Whether it took effect (CAS, DELETE), or found the key (GET, EXISTS). */
  public boolean yes;

  public Op(int client, Kind kind, String key, @Nullable String value, long expected, long from) {
    this.client = client;
    this.kind = kind;
    this.key = key;
    this.value = value;
    this.expected = expected;
    this.from = from;
  }

  /** Whether the outcome is unknown. */
  public boolean isOpen() {
    return to == OPEN;
  }

  @Override
  public String toString() {
    return "client "
        + client
        + " "
        + kind
        + " "
        + key
        + (value == null ? "" : "=" + value)
        + (kind == Kind.CAS ? " expecting " + expected : "")
        + " from "
        + from / 1000.0
        + (isOpen() ? " open" : " to " + to / 1000.0 + (yes ? " yes" : " no") + " @" + revision);
  }
}
