package org.rale.agentkeys;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The names and addresses that the certificate of every server has beside its own, such as a
 * proxy's: {@code version=1 names=NAME,...}. Like the {@link SharedConfiguration}, only an
 * administrator may write them.
 */
public record SharedNames(List<String> names) {
  /** The key below {@code pg-config/CLUSTER/}. */
  public static final String PATH = "shared-names";

  public static final int MAX_NAMES = 32;

  private static final String LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";
  private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])";
  private static final String GROUP = "[0-9a-f]{1,4}";

  public SharedNames {
    names = List.copyOf(names);
  }

  /**
   * Returns whether the text is a host name or an address in lower case. Wildcards are not, and
   * neither are the loopback names, which every certificate has.
   */
  public static boolean isValid(String name) {
    if (name.length() > 253 || name.matches("localhost|127\\.0\\.0\\.1|[0:]+:0*1")) {
      return false;
    }
    if (name.contains(":")) {
      return name.matches("%1$s(:%1$s){7}".formatted(GROUP))
          || (name.matches("%1$s(:%1$s)*::(%1$s(:%1$s)*)?".formatted(GROUP))
              && name.split(":+").length < 8);
    }
    return name.matches(
        (name.matches("[0-9.]+") ? "%2$s(\\.%2$s){3}" : "%1$s(\\.%1$s)*").formatted(LABEL, OCTET));
  }

  /** Returns null if the value is malformed, or of a later version. */
  public static @Nullable SharedNames parse(String value) {
    Map<String, String> fields = Text.fields(value);
    String list = fields.get("names");
    if (!"1".equals(fields.get("version")) || list == null) {
      return null;
    }
    List<String> names = list.isEmpty() ? List.of() : List.of(list.split(",", -1));
    return names.size() <= MAX_NAMES && names.stream().allMatch(SharedNames::isValid)
        ? new SharedNames(names)
        : null;
  }

  /** Returns the value for the store. */
  public String encode() {
    return "version=1 names=" + String.join(",", names);
  }
}
