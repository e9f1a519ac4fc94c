package org.rale.agentkeys;

import java.util.List;
import org.rale.protocol.MessageWord;

/**
 * Translates between codes and the phrases that stand for them where a code is missing, as in the
 * history of releases 0.2 and 0.3. No other class may decide by the words of a message.
 *
 * <p>A stored message has such a phrase exactly if its code calls for it, however it is worded.
 */
final class LegacyMessages {
  private static final String NOT_DONE = "nothing was done";
  private static final String REJECTED = "PostgreSQL rejected ";
  private static final List<String> REJECTIONS =
      List.of(REJECTED, "PostgreSQL ignores a mistake", "but not rale-pg's");
  private static final String SWITCHOVER = "switchover";
  private static final String FIRST_START = "first start of the database";

  /** The length at which those releases truncate a message. */
  private static final int OLD_MAX_CHARS = 300;

  private LegacyMessages() {}

  // BESIDE-0.8: reads the phrases that encode(Answer) writes.
  static Answer answer(String word) {
    String text = decode(word);
    if (text.contains(NOT_DONE)) {
      return new Answer(
          text.startsWith(NOT_DONE) ? Answer.Outcome.REFUSED : Answer.Outcome.FAILED, text);
    }
    boolean rejected = REJECTIONS.stream().anyMatch(text::contains);
    return new Answer(rejected ? Answer.Outcome.INVALID_CONFIGURATION : Answer.Outcome.DONE, text);
  }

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

  // BESIDE-0.8: if its command misses the details, it takes an unmarked refusal for success.
  static String encode(Answer answer) {
    String text = hide(NOT_DONE, answer.message());
    return switch (answer.outcome()) {
      case REFUSED -> MessageWord.encode(beginWith(NOT_DONE, answer.message()));
      case FAILED -> MessageWord.encode("after the shutdown, " + NOT_DONE + ": " + text);
      case INVALID_CONFIGURATION -> {
        // The message's own phrase counts only if it survives truncation.
        String word = MessageWord.encode(text);
        yield answer(word).outcome() == answer.outcome()
            ? word
            : MessageWord.encode("rale-pg or " + REJECTED + "a setting: " + text);
      }
      case DONE, AGENT_RESTART_NEEDED -> {
        for (String rejection : REJECTIONS) {
          text = hide(rejection, text);
        }
        yield MessageWord.encode(text);
      }
    };
  }

  static String encode(ChangeCause cause) {
    String word = MessageWord.encode(cause.message());
    return switch (cause.code()) {
      case SWITCHOVER -> MessageWord.encode(SWITCHOVER);
      case FIRST_START -> MessageWord.encode(FIRST_START);
      default -> cause(word).isPlanned() ? MessageWord.encode("unplanned ") + word : word;
    };
  }

  private static String beginWith(String phrase, String text) {
    return text.startsWith(phrase) ? text : phrase + ": " + text;
  }

  /** Doubles the blanks in a phrase, so that people can read it but programs do not find it. */
  private static String hide(String phrase, String text) {
    return text.replace(phrase, phrase.replace(" ", "  "));
  }

  private static String decode(String word) {
    boolean truncated = word.length() == OLD_MAX_CHARS || word.length() >= MessageWord.MAX_CHARS;
    return MessageWord.decode(word) + (truncated ? "…" : "");
  }
}
