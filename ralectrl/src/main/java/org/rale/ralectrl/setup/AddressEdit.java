package org.rale.ralectrl.setup;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.settings.ConfigText;
import org.rale.settings.RaledConf;

/** Changes a node's address in the text of its configuration, and leaves the rest as it is. */
final class AddressEdit {
  private AddressEdit() {}

  /**
   * Sets {@code node_ip} and {@code bind_ip}. The node's entry in {@code cluster_members} and an
   * {@code http_ip} with the address that it has listened on follow.
   */
  static String apply(String text, NodeFile before, NodeFile after) {
    String edited = text;
    if (!after.address().equals(before.address())) {
      edited =
          withOwnEntry(with(edited, addressKey(text), after.address()), before, after.address());
    }
    if (after.bindAddress() != null && !after.bindAddress().equals(before.bindAddress())) {
      edited = with(edited, "bind_ip", after.bindAddress());
    }
    boolean httpFollows =
        !after.listenAddress().equals(before.listenAddress())
            && !LocalNetwork.isLoopback(before.listenAddress())
            && ConfigText.parse("", text, new ArrayList<>()).stream()
                .anyMatch(line ->
                    line.key().equalsIgnoreCase("http_ip")
                        && List.of(before.listenAddress(), "[" + before.listenAddress() + "]")
                            .contains(line.value()));
    return httpFollows ? with(edited, "http_ip", after.listenAddress()) : edited;
  }

  /** Returns the key that sets the node's address in this file. */
  private static String addressKey(String text) {
    return new RaledConf(ConfigText.parse("", text, new ArrayList<>()), Map.of()).addressKey();
  }

  private static String with(String text, String key, String value) {
    Matcher setting =
        Pattern.compile(
                "(?im)^(\\uFEFF?\\h*"
                    + key
                    + "\\h*=\\h*)(\\\\\\h*\\n\\h*)?(\"[^\"]*\"|'[^']*'|[^\\s#]*)")
            .matcher(text);
    return setting.find()
        ? setting.replaceAll("$1" + Matcher.quoteReplacement(value))
        : text + (text.isEmpty() || text.endsWith("\n") ? "" : "\n") + key + " = " + value + "\n";
  }

  private static String withOwnEntry(String text, NodeFile before, String address) {
    return text.replaceAll(
        "((?<![0-9])%d\\h*:\\h*%s\\h*:\\h*)\\[?%s]?(?=\\h*:)"
            .formatted(before.id(), Pattern.quote(before.name()), Pattern.quote(before.address())),
        "$1" + Matcher.quoteReplacement(address.contains(":") ? "[" + address + "]" : address));
  }
}
