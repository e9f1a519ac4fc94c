package org.rale.settings;

/**
 * The location of a setting or an error, for messages.
 *
 * @param source a file, or an environment variable with a {@code $} before it
 * @param line the line number, from 1; 0 if the source has no lines
 */
public record Place(String source, int line) implements Comparable<Place> {

  public static Place variable(String name) {
    return new Place("$" + name, 0);
  }

  @Override
  public int compareTo(Place other) {
    int bySource = source.compareTo(other.source);
    return bySource != 0 ? bySource : Integer.compare(line, other.line);
  }

  /**
   * Returns the location in a form that editors and terminals turn into a link, such as {@code
   * conf/raled1.conf:7}.
   */
  @Override
  public String toString() {
    return line == 0 ? source : source + ":" + line;
  }
}
