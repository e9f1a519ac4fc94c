package org.rale.protocol;

import java.util.HexFormat;
import java.util.List;

/**
 * A client's random 128-bit id. It is written as 32 hexadecimal digits, or as a UUID with hyphens.
 */
record ClientIdArgument(long high, long low) {
  /** The JSON members that are only allowed together with a client id. */
  static final List<JsonMember> MEMBERS =
      List.of(JsonMember.SEQUENCE, JsonMember.ACKNOWLEDGED, JsonMember.RETRY, JsonMember.SINCE);

  static ClientIdArgument parse(String text) throws RefusedException {
    String digits = text.length() == 36 ? withoutHyphens(text) : text;
    if (digits.length() == 32 && digits.chars().allMatch(HexFormat::isHexDigit)) {
      ClientIdArgument id =
          new ClientIdArgument(
              HexFormat.fromHexDigitsToLong(digits, 0, 16),
              HexFormat.fromHexDigitsToLong(digits, 16, 32));
      if (id.high != 0 || id.low != 0) {
        return id;
      }
    }
    throw RefusedException.badRequest(
        "'" + Arguments.shown(text) + "' is not a valid client_id",
        "generate 128 random bits, not all 0, and write them as 32 hexadecimal digits");
  }

  private static String withoutHyphens(String uuid) {
    StringBuilder digits = new StringBuilder(32);
    for (int i = 0; i < uuid.length(); i++) {
      boolean place = i == 8 || i == 13 || i == 18 || i == 23;
      if (!place || uuid.charAt(i) != '-') {
        digits.append(uuid.charAt(i));
      }
    }
    return digits.toString();
  }

  @Override
  public String toString() {
    return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
  }
}
