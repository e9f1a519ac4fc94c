package org.rale.protocol;

import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** Splits a line of text into words, from left to right. Spaces and tabs separate words. */
final class Words {
  private final byte[] array;
  private final int end;
  private int position;

  /** Starts at the first word. */
  Words(byte[] array, int from, int to) {
    this.array = array;
    this.end = to;
    this.position = from;
    skipSpace();
  }

  /** Returns whether there is no further word. */
  boolean atEnd() {
    return position == end;
  }

  /**
   * Takes the command, which is the next word or the next two. If they are not a command, returns
   * null and takes nothing.
   */
  @Nullable Verb verb() {
    int start = position;
    int wordEnd = wordEnd();
    Verb verb = Verb.find(array, position, wordEnd);
    if (verb == null) {
      for (String first : Verb.FIRST_WORDS) {
        if (skip(first)) {
          wordEnd = wordEnd();
          verb = Verb.find(first, array, position, wordEnd);
          break;
        }
      }
    }
    position = start;
    if (verb != null) {
      position = wordEnd;
      skipSpace();
    }
    return verb;
  }

  /**
   * Takes the next word if it is this one, in upper or lower case. Returns whether it was.
   *
   * @param word in upper case
   */
  boolean skip(String word) {
    int wordEnd = wordEnd();
    boolean found = Verb.matches(word, array, position, wordEnd);
    if (found) {
      position = wordEnd;
      skipSpace();
    }
    return found;
  }

  /**
   * Returns whether the next word is this one, in upper or lower case, without taking it.
   *
   * @param word in upper case
   */
  boolean comes(String word) {
    return Verb.matches(word, array, position, wordEnd());
  }

  /** Takes the next word and the white space after it. Returns an empty one if there is none. */
  Bytes word() {
    Bytes word = upTo(wordEnd());
    skipSpace();
    return word;
  }

  /** Takes the next word like {@link #word}, and returns it as text. */
  String text() {
    return word().toText();
  }

  /** Returns whether white space follows the next word. */
  boolean spaceFollows() {
    return wordEnd() < end;
  }

  /**
   * Takes the next word up to this character. If the word does not contain it, returns null and
   * takes nothing.
   */
  @Nullable Bytes wordUpTo(char mark) {
    int wordEnd = wordEnd();
    for (int i = position; i < wordEnd; i++) {
      if (array[i] == mark) {
        return upTo(i);
      }
    }
    return null;
  }

  /** Takes the next word, but not the white space after it. */
  Bytes wordAlone() {
    return upTo(wordEnd());
  }

  /** Skips one character, and takes the whole rest of the line, with white space. */
  Bytes valueAfterSeparator() {
    position++;
    return upTo(end);
  }

  private int wordEnd() {
    int at = position;
    while (at < end && !isSpace(array[at])) {
      at++;
    }
    return at;
  }

  private Bytes upTo(int to) {
    Bytes bytes = Bytes.copyOf(array, position, to - position);
    position = to;
    return bytes;
  }

  private void skipSpace() {
    while (position < end && isSpace(array[position])) {
      position++;
    }
  }

  private static boolean isSpace(byte b) {
    return b == ' ' || b == '\t';
  }
}
