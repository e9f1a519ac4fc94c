package org.rale.protocol;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.StoreLimits;
import org.rale.request.Limits;

/** The members that JSON requests may have. The names are part of the protocol. */
enum JsonMember {
  COMMAND(Type.TEXT),
  ID(Type.ANY),
  TIMEOUT_MS(1, 3_600_000),
  AUTH(Type.TEXT),
  KEY(Type.TEXT),
  KEY_BASE64(Type.TEXT),
  VALUE(Type.TEXT),
  VALUE_BASE64(Type.TEXT),
  REVISION(0, Long.MAX_VALUE),
  LOCAL(Type.FLAG),
  PREFIX(Type.TEXT),
  PREFIX_BASE64(Type.TEXT),
  LIMIT(1, Limits.MAX_KEYS),
  NODE_ID(1, Limits.MAX_NODE_ID),
  NAME(Type.TEXT),
  IP(Type.TEXT),
  RALE_PORT(1, 65_535),
  DSTORE_PORT(1, 65_535),
  CLIENT_ID(Type.TEXT),
  SEQUENCE(1, Long.MAX_VALUE),
  ACKNOWLEDGED(0, Long.MAX_VALUE),
  RETRY(Type.FLAG),
  SINCE(0, Long.MAX_VALUE),
  BACKUP_ID(1, Long.MAX_VALUE),
  PIECE(0, Integer.MAX_VALUE),
  INCARNATION(Type.TEXT),
  LEADER_ID(-1, Limits.MAX_NODE_ID),
  TERM(0, Long.MAX_VALUE),
  COMPARE(Type.LIST),
  THEN(Type.LIST),
  ELSE(Type.LIST),
  OP(Type.TEXT),
  CREATED_REVISION(0, Long.MAX_VALUE),
  VERSION(0, Long.MAX_VALUE),
  EXISTS(Type.FLAG),
  LEASE(1, Long.MAX_VALUE),
  FROM(0, Long.MAX_VALUE),
  AT(1, Long.MAX_VALUE),
  START(Type.TEXT),
  START_BASE64(Type.TEXT),
  END(Type.TEXT),
  END_BASE64(Type.TEXT),
  WHOLE(Type.FLAG),
  KEYS_ONLY(Type.FLAG),
  USER(Type.TEXT),
  PASSWORD(Type.TEXT),
  ROLE(Type.TEXT),
  RIGHT(Type.TEXT),
  FORCE(Type.FLAG),
  KEEP(Type.FLAG),
  SECRET(Type.TEXT),
  MACHINE(Type.TEXT),
  RENAME(Type.FLAG),
  REPLACE(Type.TEXT),
  AUTHORITY(Type.TEXT),
  AUTHORITY_KEY(Type.TEXT),
  CHAIN(Type.TEXT),
  ENDS_WITH_KEYS(Type.FLAG),
  TTL_MS(StoreLimits.MIN_LEASE_TTL_MS, StoreLimits.MAX_LEASE_TTL_MS);

  /** The type of a member's value. */
  enum Type {
    TEXT("a string"),
    NUMBER("a whole number"),
    FLAG("true or false"),
    LIST("an array of objects"),
    ANY("any JSON value");

    private final String words;

    Type(String words) {
      this.words = words;
    }
  }

  private static final List<String> NAMES;
  private static final Map<String, JsonMember> BY_NAME;

  // This uses loops instead of streams because ralectrl runs it at every call, and the first stream
  // in a process takes milliseconds.
  static {
    List<String> names = new ArrayList<>();
    Map<String, JsonMember> byName = new HashMap<>();
    for (JsonMember member : values()) {
      names.add(member.jsonName);
      byName.put(member.jsonName, member);
    }
    NAMES = List.copyOf(names);
    BY_NAME = Map.copyOf(byName);
  }

  private final Type type;
  private final String words;
  private final String jsonName;
  private final long min;
  private final long max;

  JsonMember(Type type) {
    this(type, type.words, 0, 0);
  }

  /** A number in a range. */
  JsonMember(long min, long max) {
    this(Type.NUMBER, Type.NUMBER.words + " from " + min + " to " + max, min, max);
  }

  JsonMember(Type type, String words, long min, long max) {
    this.type = type;
    this.words = words;
    this.jsonName = name().toLowerCase(Locale.ROOT);
    this.min = min;
    this.max = max;
  }

  Type type() {
    return type;
  }

  /** Returns a description of the allowed values, for messages. */
  String words() {
    return words;
  }

  /** Returns the number if it is in the member's range. */
  long inRange(long number) throws RefusedException {
    return Arguments.number(jsonName, number, min, max);
  }

  String jsonName() {
    return jsonName;
  }

  /** Returns whether every request may have this member. */
  boolean isCommon() {
    return this == COMMAND || this == ID || this == TIMEOUT_MS || this == AUTH;
  }

  static List<String> names() {
    return NAMES;
  }

  static @Nullable JsonMember find(String name) {
    return BY_NAME.get(name);
  }
}
