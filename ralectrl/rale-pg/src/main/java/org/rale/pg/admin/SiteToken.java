package org.rale.pg.admin;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.zip.CRC32;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Traits;
import org.rale.client.output.Failure;

/**
 * What {@code rale-pg site add} tells {@code rale-pg setup --follow}. It contains the sites'
 * password, so no message may quote it.
 *
 * @param pairing as the issuing site has it
 * @param issuer the state and the servers of that site
 * @param version PostgreSQL's major version
 * @param follower the last state that the issuer has known of the other side
 * @param strict whether the issuer has synchronous_mode = strict
 * @param settings those of the issuer's rale-pg.conf that are among {@link #TAKEN_OVER}
 * @param unites whether the issuer can share its configuration
 */
public record SiteToken(
    Pairing pairing,
    String password,
    OtherSite issuer,
    String system,
    int version,
    SiteState follower,
    boolean strict,
    Map<String, String> settings,
    boolean unites) {

  /** How long a pause a site tolerates. The allowed tolerance depends on the other two. */
  public static final List<String> TAKEN_OVER = List.of("ttl", "pause_tolerance", "fence_margin");

  /** {@link OtherSite#MAX_SERVERS} servers with the longest names and host names fit. */
  public static final int MAX_CHARS = 16 << 10;

  private static final String KIND = "rale-site-";
  private static final String PREFIX = KIND + "1.";
  private static final String HINT =
      "Run rale-pg site add at the writing site, and copy the whole line that it prints.";

  public SiteToken {
    Map<String, String> taken = new TreeMap<>(settings);
    taken.keySet().retainAll(TAKEN_OVER);
    taken.values().removeIf(value -> !value.matches("[0-9]{1,9}(m?s)?"));
    settings = Collections.unmodifiableMap(taken);
  }

  /** Returns one word of letters, digits, dots, hyphens and underscores. */
  public String encode() {
    String fields =
        String.join(
                " ",
                "pairing=" + pairing.id(),
                "side=" + (pairing.first() ? "first" : "second"),
                "paired-on=" + pairing.timeline(),
                "salt=" + pairing.salt(),
                "password=" + password,
                issuer.state().encode(),
                "servers=" + OtherSite.encodeServers(issuer.servers()),
                "system=" + system,
                "postgresql=" + version,
                "other-role=" + follower.role().word(),
                "other-number=" + follower.number(),
                "strict=" + (strict ? 1 : 0))
            + (unites ? " unites=1" : "")
            + settings.entrySet().stream()
                .map(each -> " " + each.getKey() + "=" + each.getValue())
                .collect(Collectors.joining())
            + (settings.containsKey(Traits.PAUSE_TOLERANCE) ? " tolerance-set=1" : "");
    return withChecksum(
        PREFIX
            + Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(fields.getBytes(StandardCharsets.UTF_8)));
  }

  static String withChecksum(String text) {
    CRC32 checksum = new CRC32();
    checksum.update(text.getBytes(StandardCharsets.UTF_8));
    return text + "." + HexFormat.of().toHexDigits((int) checksum.getValue());
  }

  /**
   * Reverses {@link #encode}. It ignores what mail, editors and shells add: blanks, line ends,
   * quotes and byte order marks.
   *
   * @throws Failure with exit code 2
   */
  public static SiteToken parse(String text) throws Failure {
    if (text.length() > MAX_CHARS) {
      throw Failure.usage("the token is too long", HINT);
    }
    String word = text.replaceAll("[^!-~]|['\"`]", "");
    if (word.isEmpty()) {
      throw Failure.usage("--follow got no token", HINT);
    } else if (!word.startsWith(KIND)) {
      throw Failure.usage("--follow needs a token, which begins with " + KIND, HINT);
    }
    String signed = word.substring(0, Math.max(0, word.lastIndexOf('.')));
    if (!word.equals(withChecksum(signed))) {
      throw damaged();
    } else if (!signed.startsWith(PREFIX)) {
      throw Failure.usage("the token is from a later release of RALE", "Upgrade RALE here.");
    }
    try {
      byte[] fields = Base64.getUrlDecoder().decode(signed.substring(PREFIX.length()));
      return of(Text.fields(new String(fields, StandardCharsets.UTF_8)));
    } catch (IllegalArgumentException e) {
      throw damaged();
    }
  }

  private static SiteToken of(Map<String, String> fields) throws Failure {
    OtherSite issuer =
        new OtherSite(
            SiteState.parse(fields), OtherSite.parseServers(fields.getOrDefault("servers", "")));
    String password = fields.getOrDefault("password", "");
    long version = number(fields, "postgresql");
    if (issuer.servers().isEmpty() || !Text.consistsOf(password, "_-") || version > 999) {
      throw damaged();
    }
    Map<String, String> settings = new TreeMap<>(fields);
    if (!fields.containsKey("tolerance-set")) {
      // A token of release 0.9 has the default as if the issuer's file had it.
      settings.remove(Traits.PAUSE_TOLERANCE, Traits.FORMER_DEFAULT_TOLERANCE);
    }
    return new SiteToken(
        new Pairing(
            name(fields, "pairing"),
            "first".equals(fields.get("side")),
            number(fields, "paired-on"),
            name(fields, "salt")),
        password,
        issuer,
        name(fields, "system"),
        (int) version,
        SiteState.parse(
            Map.of("role", name(fields, "other-role"), "number", name(fields, "other-number"))),
        "1".equals(fields.get("strict")),
        settings,
        "1".equals(fields.get("unites")));
  }

  private static String name(Map<String, String> fields, String field) throws Failure {
    String name = fields.getOrDefault(field, "");
    if (!Text.isName(name)) {
      throw damaged();
    }
    return name;
  }

  private static long number(Map<String, String> fields, String field) throws Failure {
    long number = Text.number(fields.getOrDefault(field, ""));
    if (number < 0) {
      throw damaged();
    }
    return number;
  }

  private static Failure damaged() {
    return Failure.usage("the token is incomplete or damaged", HINT);
  }

  @Override
  public String toString() {
    return "a token of the pairing " + pairing.id();
  }
}
