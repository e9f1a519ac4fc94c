package org.rale.agentkeys;

import org.rale.protocol.MessageWord;

/**
 * Translates between codes and the phrases that stand for them where a code is missing, as in the
 * history of releases 0.2 and 0.3. No other class may decide by the words of a message.
 *
 * <p>A stored message has such a phrase exactly if its code calls for it, however it is worded.
 */
final class LegacyMessages {
  private static final String SWITCHOVER = "switchover";
  private static final String FIRST_START = "first start of the database";

  /** The length at which those releases truncate a message. */
  private static final int OLD_MAX_CHARS = 300;

  private LegacyMessages() {}

  static ChangeCause cause(String word) {
    String text = decode(word);
    ChangeCause.Code code =
        switch (text) {
          case SWITCHOVER -> ChangeCause.Code.SWITCHOVER;
          case FIRST_START -> ChangeCause.Code.FIRST_START;
          default -> ChangeCause.Code.UNKNOWN;
        };
    return new ChangeCause(code, text);
  }

  static String encode(ChangeCause cause) {
    String word = MessageWord.encode(cause.message());
    return switch (cause.code()) {
      case SWITCHOVER -> MessageWord.encode(SWITCHOVER);
      case FIRST_START -> MessageWord.encode(FIRST_START);
      default -> cause(word).isPlanned() ? MessageWord.encode("unplanned ") + word : word;
    };
  }

  private static String decode(String word) {
    boolean truncated = word.length() == OLD_MAX_CHARS || word.length() >= MessageWord.MAX_CHARS;
    return MessageWord.decode(word) + (truncated ? "…" : "");
  }
}
