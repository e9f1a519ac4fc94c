package org.rale.protocol;

import static org.rale.protocol.JsonMember.ACKNOWLEDGED;
import static org.rale.protocol.JsonMember.AT;
import static org.rale.protocol.JsonMember.AUTHORITY;
import static org.rale.protocol.JsonMember.AUTHORITY_KEY;
import static org.rale.protocol.JsonMember.BACKUP_ID;
import static org.rale.protocol.JsonMember.CHAIN;
import static org.rale.protocol.JsonMember.CLIENT_ID;
import static org.rale.protocol.JsonMember.COMPARE;
import static org.rale.protocol.JsonMember.DSTORE_PORT;
import static org.rale.protocol.JsonMember.ELSE;
import static org.rale.protocol.JsonMember.END;
import static org.rale.protocol.JsonMember.ENDS_WITH_KEYS;
import static org.rale.protocol.JsonMember.END_BASE64;
import static org.rale.protocol.JsonMember.FORCE;
import static org.rale.protocol.JsonMember.FROM;
import static org.rale.protocol.JsonMember.INCARNATION;
import static org.rale.protocol.JsonMember.IP;
import static org.rale.protocol.JsonMember.KEEP;
import static org.rale.protocol.JsonMember.KEY;
import static org.rale.protocol.JsonMember.KEYS_ONLY;
import static org.rale.protocol.JsonMember.KEY_BASE64;
import static org.rale.protocol.JsonMember.LEADER_ID;
import static org.rale.protocol.JsonMember.LEASE;
import static org.rale.protocol.JsonMember.LIMIT;
import static org.rale.protocol.JsonMember.LOCAL;
import static org.rale.protocol.JsonMember.MACHINE;
import static org.rale.protocol.JsonMember.NAME;
import static org.rale.protocol.JsonMember.NODE_ID;
import static org.rale.protocol.JsonMember.OP;
import static org.rale.protocol.JsonMember.PASSWORD;
import static org.rale.protocol.JsonMember.PIECE;
import static org.rale.protocol.JsonMember.PREFIX;
import static org.rale.protocol.JsonMember.PREFIX_BASE64;
import static org.rale.protocol.JsonMember.RALE_PORT;
import static org.rale.protocol.JsonMember.RENAME;
import static org.rale.protocol.JsonMember.REPLACE;
import static org.rale.protocol.JsonMember.RETRY;
import static org.rale.protocol.JsonMember.REVISION;
import static org.rale.protocol.JsonMember.RIGHT;
import static org.rale.protocol.JsonMember.ROLE;
import static org.rale.protocol.JsonMember.SECRET;
import static org.rale.protocol.JsonMember.SEQUENCE;
import static org.rale.protocol.JsonMember.SINCE;
import static org.rale.protocol.JsonMember.START;
import static org.rale.protocol.JsonMember.START_BASE64;
import static org.rale.protocol.JsonMember.TERM;
import static org.rale.protocol.JsonMember.THEN;
import static org.rale.protocol.JsonMember.TTL_MS;
import static org.rale.protocol.JsonMember.USER;
import static org.rale.protocol.JsonMember.VALUE;
import static org.rale.protocol.JsonMember.VALUE_BASE64;
import static org.rale.protocol.JsonMember.WHOLE;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands, with the most frequent ones first. */
enum Verb {
  GET("GET key [LOCAL] [AT revision]", KEY, KEY_BASE64, LOCAL, AT),
  PUT(
      "PUT key value",
      KEY,
      KEY_BASE64,
      VALUE,
      VALUE_BASE64,
      LEASE,
      CLIENT_ID,
      SEQUENCE,
      ACKNOWLEDGED,
      RETRY,
      SINCE),
  CAS(
      "CAS key revision value",
      KEY,
      KEY_BASE64,
      REVISION,
      VALUE,
      VALUE_BASE64,
      LEASE,
      CLIENT_ID,
      SEQUENCE,
      ACKNOWLEDGED,
      RETRY,
      SINCE),
  DELETE(
      "DELETE key",
      KEY,
      KEY_BASE64,
      PREFIX,
      PREFIX_BASE64,
      CLIENT_ID,
      SEQUENCE,
      ACKNOWLEDGED,
      RETRY,
      SINCE),
  KEYS("KEYS [prefix]", PREFIX, PREFIX_BASE64, LIMIT),
  RANGE(
      "RANGE (in JSON)", START, START_BASE64, END, END_BASE64, LIMIT, LOCAL, AT, WHOLE, KEYS_ONLY),
  WATCH("WATCH [prefix] [FROM revision [timeout_ms]]", PREFIX, PREFIX_BASE64, FROM),
  WAIT("WAIT key [revision [timeout_ms]]", KEY, KEY_BASE64, REVISION),
  TXN("TXN (in JSON)", COMPARE, THEN, ELSE, CLIENT_ID, SEQUENCE, ACKNOWLEDGED, RETRY, SINCE),
  LEASE_GRANT(
      "LEASE GRANT ttl", TTL_MS, ENDS_WITH_KEYS, CLIENT_ID, SEQUENCE, ACKNOWLEDGED, RETRY, SINCE),
  LEASE_KEEPALIVE("LEASE KEEPALIVE lease", LEASE),
  LEASE_REVOKE("LEASE REVOKE lease", LEASE, CLIENT_ID, SEQUENCE, ACKNOWLEDGED, RETRY, SINCE),
  LEASE_TIME("LEASE TIME lease", LEASE),
  LEASE_LIST("LEASE LIST"),
  LEASE_PUT("LEASE PUT lease key value"),
  COMPACT("COMPACT revision", REVISION, CLIENT_ID, SEQUENCE, ACKNOWLEDGED, RETRY, SINCE),
  AUTH("AUTH user password", USER, PASSWORD),
  USER_ADD("USER ADD user [password [role]]", USER, PASSWORD, ROLE),
  USER_PASSWORD("USER PASSWORD user password [KEEP]", USER, PASSWORD, KEEP),
  USER_REMOVE("USER REMOVE user [FORCE]", USER, FORCE),
  USER_GRANT("USER GRANT user role", USER, ROLE),
  USER_REVOKE("USER REVOKE user role [FORCE]", USER, ROLE, FORCE),
  USER_LIST("USER LIST"),
  ROLE_ADD("ROLE ADD role", ROLE),
  ROLE_REMOVE("ROLE REMOVE role", ROLE),
  ROLE_GRANT("ROLE GRANT role READ|WRITE|READWRITE [prefix]", ROLE, RIGHT, PREFIX, PREFIX_BASE64),
  ROLE_REVOKE("ROLE REVOKE role READ|WRITE|READWRITE [prefix]", ROLE, RIGHT, PREFIX, PREFIX_BASE64),
  ROLE_LIST("ROLE LIST"),
  TOKEN("TOKEN [ttl]", TTL_MS),
  JOIN("JOIN (in JSON)", SECRET, MACHINE, NAME, RENAME, IP, RALE_PORT, DSTORE_PORT, REPLACE),
  PING("PING"),
  STATUS("STATUS"),
  LIST("LIST"),
  ADD("ADD id name ip rale_port dstore_port", NODE_ID, NAME, IP, RALE_PORT, DSTORE_PORT),
  REMOVE("REMOVE id", NODE_ID, INCARNATION),
  TRANSFER("TRANSFER [id]", NODE_ID),
  WATCH_LEADER("WATCH-LEADER [leader_id term [timeout_ms]]", LEADER_ID, TERM),
  BACKUP("BACKUP [LOCAL], BACKUP backup_id piece", LOCAL, BACKUP_ID, PIECE),
  STOP("STOP"),
  KEEP_ALIVE("KEEP_ALIVE"),
  HELP("HELP"),
  QUIT("QUIT"),
  PROBE("PROBE name", NAME),
  ROTATE("ROTATE [FORCE]", FORCE, OP, AUTHORITY, AUTHORITY_KEY, CHAIN, SECRET),
  MOVE("MOVE id ip rale_port dstore_port", NODE_ID, IP, RALE_PORT, DSTORE_PORT),
  RESERVE("RESERVE");

  private static final String USER_WORD = "USER";
  private static final String ROLE_WORD = "ROLE";

  /** The first words of the commands that have two. */
  static final List<String> FIRST_WORDS = List.of("LEASE", USER_WORD, ROLE_WORD);

  private static final List<Verb> ALL = List.of(values());
  private static final List<String> NAMES = names(ALL);

  private final String usage;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<JsonMember> members;

  Verb(String usage, JsonMember... members) {
    this.usage = usage;
    this.members = List.of(members);
  }

  /** Returns the one or two words of the command, which text and JSON requests use. */
  @Override
  public String toString() {
    if (this == WATCH_LEADER) {
      return "WATCH-LEADER";
    }
    return hasTwoWords() ? name().replace('_', ' ') : name();
  }

  private boolean hasTwoWords() {
    for (String word : FIRST_WORDS) {
      if (startsWithWord(word)) {
        return true;
      }
    }
    return false;
  }

  private boolean startsWithWord(String word) {
    return name().length() > word.length()
        && name().startsWith(word)
        && name().charAt(word.length()) == '_';
  }

  /** Returns whether the command is an {@link org.rale.request.AccessRequest}. */
  boolean isAccess() {
    return this == AUTH
        || this == TOKEN
        || this == JOIN
        || this == ROTATE
        || startsWithWord(USER_WORD)
        || startsWithWord(ROLE_WORD);
  }

  /** Returns how to write the command as text. */
  String usage() {
    return usage;
  }

  /** Returns the JSON members that this command takes, without those that every command takes. */
  List<JsonMember> members() {
    return members;
  }

  private static List<String> names(List<Verb> verbs) {
    List<String> names = new ArrayList<>();
    for (Verb verb : verbs) {
      names.add(verb.toString());
    }
    return List.copyOf(names);
  }

  static List<Verb> all() {
    return ALL;
  }

  static List<String> names() {
    return NAMES;
  }

  /** Returns the command with this name in upper or lower case, or null if there is none. */
  static @Nullable Verb find(byte[] array, int from, int to) {
    for (int i = 0; i < NAMES.size(); i++) {
      if (matches(NAMES.get(i), array, from, to)) {
        return ALL.get(i);
      }
    }
    return null;
  }

  /**
   * Returns the command with these two words in upper or lower case, or null if there is none.
   *
   * @param first one of {@link #FIRST_WORDS}
   */
  static @Nullable Verb find(String first, byte[] array, int from, int to) {
    for (Verb verb : ALL) {
      if (verb.startsWithWord(first)
          && matches(verb.name().substring(first.length() + 1), array, from, to)) {
        return verb;
      }
    }
    return null;
  }

  static @Nullable Verb find(String word) {
    byte[] bytes = word.getBytes(StandardCharsets.UTF_8);
    return find(bytes, 0, bytes.length);
  }

  /**
   * Returns whether the bytes are this word, in upper or lower case.
   *
   * @param word in upper case
   */
  static boolean matches(String word, byte[] array, int from, int to) {
    if (word.length() != to - from) {
      return false;
    }
    for (int i = 0; i < word.length(); i++) {
      int c = array[from + i];
      if (word.charAt(i) != (c >= 'a' && c <= 'z' ? c - 32 : c)) {
        return false;
      }
    }
    return true;
  }
}
