package org.rale.request;

/**
 * A password. Its string form omits the text, so that no log or message shows it by accident.
 *
 * @param text the password itself
 */
public record Secret(String text) {
  @Override
  public String toString() {
    return "***";
  }
}
