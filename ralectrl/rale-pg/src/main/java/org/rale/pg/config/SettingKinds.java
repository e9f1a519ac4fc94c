package org.rale.pg.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ServeReads;
import org.rale.agentkeys.Text;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Policy;
import org.rale.settings.BadValueException;
import org.rale.settings.Kind;
import org.rale.settings.Kinds;
import org.rale.settings.ValueSyntax;

/**
 * The kinds of values that only rale-pg has. Names and paths need no quoting in SQL, connection
 * strings or keys of the store.
 */
final class SettingKinds {
  static final Kind<String> NAME = kind("1 to 40 letters, digits, _ or -", SettingKinds::name);
  static final Kind<String> NODE_NAME =
      kind("1 to 40 lower-case letters, digits, _ or -", SettingKinds::nodeName);
  static final Kind<String> HOST_NAME =
      kind("an IPv4 address, an IPv6 address or a host name, without a port", SettingKinds::host);
  static final Kind<String> LISTEN_LIST = kind("a list of addresses, or *", text -> text);
  static final Kind<List<String>> ENDPOINTS =
      kind("at least one raled, as unix:/PATH or HOST:PORT", SettingKinds::endpoints);
  static final Kind<List<Address>> ADDRESSES = kind("a list of HOST:PORT", SettingKinds::addresses);
  static final Kind<Path> PATH =
      kind(
          "an absolute path of letters, digits, _ . / and -, without /./ or /../",
          SettingKinds::path);
  static final Kind<Optional<Path>> DEVICE =
      kind("off, or the path of a device such as /dev/watchdog", SettingKinds::device);
  static final Kind<Policy.Mode> MODE = kind("off, on or strict", SettingKinds::mode);
  static final Kind<ServeReads> SERVE_READS =
      orAuto(
          kind("on or off", text -> Kinds.BOOL.parse(text) ? ServeReads.ON : ServeReads.OFF),
          ServeReads.AUTO);
  static final Kind<String> COMMAND = kind("a shell command", text -> text);

  private SettingKinds() {}

  /** Returns a kind that also takes the word auto, which stands for this value. */
  static <T> Kind<T> orAuto(Kind<T> kind, T auto) {
    return new Kind<>(
        "auto, or " + kind.expected(),
        "auto, or " + kind.range(),
        text -> text.equalsIgnoreCase("auto") ? auto : kind.parse(text));
  }

  static <T> Kind<T> kind(String expected, Kind.Parser<T> parser) {
    return new Kind<>(expected, expected, parser);
  }

  private static String name(String text) throws BadValueException {
    Kinds.require(Text.isName(text));
    return text;
  }

  private static String nodeName(String text) throws BadValueException {
    if (!name(text).equals(text.toLowerCase(Locale.ROOT))) {
      throw new BadValueException(
          "Use lower-case letters, because PostgreSQL ignores case in the names of standbys.");
    }
    if (text.startsWith("-") || text.equals("any") || text.equals(Command.NOBODY)) {
      throw new BadValueException(
          "Choose another name: any, rale_nobody and names that begin with - are reserved.");
    }
    return text;
  }

  private static String host(String text) throws BadValueException {
    String host = withoutBrackets(text);
    Kinds.require(Address.isHost(host));
    return host;
  }

  private static String withoutBrackets(String host) {
    return host.startsWith("[") && host.endsWith("]") && host.contains(":")
        ? host.substring(1, host.length() - 1)
        : host;
  }

  static String listenAddresses(String text) {
    List<String> hosts = new ArrayList<>();
    for (String host : ValueSyntax.list(text)) {
      hosts.add(withoutBrackets(host));
    }
    return String.join(",", hosts);
  }

  private static List<String> endpointItems(String text) {
    List<String> items = new ArrayList<>();
    for (String word : text.replace('\t', ' ').split(" ", -1)) {
      // A comma in the path of a socket is no separator, unless another endpoint follows.
      boolean oneSocket =
          word.startsWith(StoreSettings.UNIX)
              && word.indexOf(':', word.indexOf(',')) < 0
              && !word.endsWith(",");
      items.addAll(oneSocket ? List.of(word) : ValueSyntax.list(word));
    }
    return items;
  }

  private static List<String> endpoints(String text) throws BadValueException {
    Set<String> endpoints = new LinkedHashSet<>();
    for (String item : endpointItems(text)) {
      try {
        endpoints.add(StoreSettings.canonical(item));
      } catch (BadValueException e) {
        throw new BadValueException(
            "In \"%s\", %s. Write unix:/PATH or HOST:PORT, such as 10.0.0.1:7401 or [fd00::1]:7401."
                .formatted(item, e.reason()));
      }
    }
    Kinds.require(!endpoints.isEmpty());
    return List.copyOf(endpoints);
  }

  private static List<Address> addresses(String text) throws BadValueException {
    Set<Address> addresses = new TreeSet<>(Comparator.comparing(Address::toString));
    for (String item : endpointItems(text)) {
      Address address = Address.parse(item.replaceFirst("^\\[(.*)]:", "$1:"));
      if (address == null) {
        throw new BadValueException(
            "Write \"" + item + "\" as HOST:PORT, such as 10.0.0.1:6432 or [fd00::1]:6432.");
      }
      addresses.add(address);
    }
    return List.copyOf(addresses);
  }

  private static Path path(String text) throws BadValueException {
    Kinds.require(text.startsWith("/") && Text.consistsOf(text, "_./-"));
    Path path = Path.of(text);
    Kinds.require(path.getNameCount() > 0 && path.equals(path.normalize()));
    return path;
  }

  private static Optional<Path> device(String text) throws BadValueException {
    boolean off = text.isEmpty() || !ValueSyntax.bool(text).orElse(true);
    return off ? Optional.empty() : Optional.of(path(text));
  }

  private static Policy.Mode mode(String text) throws BadValueException {
    if (text.equalsIgnoreCase("strict")) {
      return Policy.Mode.STRICT;
    }
    return Kinds.BOOL.parse(text) ? Policy.Mode.ON : Policy.Mode.OFF;
  }
}
