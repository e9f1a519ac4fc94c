package org.rale.pg.server.configuration;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.Pairing;

/**
 * A line of pg_hba.conf, and the connections that it matches. What only the server knows, such as
 * the members of a role or an included file, may match any connection and surely matches none.
 *
 * @param transports empty unless the line is a complete rule
 * @param databases each a name after a quotation mark, or else a keyword or a pattern
 * @param users likewise
 * @param method with its options
 */
public record AccessRule(
    String text,
    List<String> transports,
    List<String> databases,
    List<String> users,
    Network network,
    List<String> method) {
  private static final String ALL = "all";
  private static final String REPLICATION = "replication";
  private static final String NAME = "\"";
  private static final String WORD = "(?:\"[^\"]*+\"|[^\\s\",#])++";
  private static final Pattern TOKEN = Pattern.compile(WORD);

  /** A list continues after a comma, even if blanks follow. */
  private static final Pattern FIELD =
      Pattern.compile("\\G[\\s,]*+(" + WORD + "(?:,[\\s,]*+" + WORD + ")*+)");

  private static final Map<String, List<String>> TRANSPORTS =
      Map.of(
          "local", List.of("socket"),
          "host", List.of("plain", "ssl", "gss"),
          "hostssl", List.of("ssl"),
          "hostnossl", List.of("plain", "gss"),
          "hostgssenc", List.of("gss"),
          "hostnogssenc", List.of("plain", "ssl"));

  /**
   * Returns the lines with which the servers of a cluster admit each other. They name no address,
   * so they hold for every machine that is added later.
   */
  public static String forReplication(String user, boolean certificates) {
    return """
    # The servers of the cluster, for replication and pg_rewind. Keep these rules first.
    %1$-7s replication %2$-11s all     %3$s
    %1$-7s postgres    %2$-11s all     %3$s
    """
        .formatted(
            certificates ? "hostssl" : "host", user, certificates ? "cert" : "scram-sha-256");
  }

  /** Returns the rules of a file. */
  public static List<AccessRule> in(String file) {
    return of(SharedBlock.rules(file));
  }

  public static List<AccessRule> of(List<String> lines) {
    return lines.stream().map(AccessRule::parse).toList();
  }

  public static AccessRule parse(String text) {
    List<String> fields = fields(text);
    List<String> plain = fields.stream().map(AccessRule::unquoted).toList();
    List<String> transports = fields.size() < 4 ? null : TRANSPORTS.get(plain.get(0));
    if (transports != null) {
      int method = plain.get(0).equals("local") ? 3 : Network.needsMask(plain.get(3)) ? 5 : 4;
      if (method < fields.size()) {
        return new AccessRule(
            text,
            transports,
            names(fields.get(1), "all|replication|same(user|role|group)"),
            names(fields.get(2), "all|\\+.*"),
            Network.parse(plain.subList(3, method)),
            plain.subList(method, plain.size()));
      }
    }
    return new AccessRule(text, List.of(), List.of(), List.of(), Network.ALL, plain);
  }

  static List<String> fields(String text) {
    return FIELD.matcher(text).results().map(field -> field.group(1)).toList();
  }

  /** Returns the words of a line of pg_hba.conf or pg_ident.conf, without their quotes. */
  static List<String> words(String text) {
    return fields(text).stream()
        .flatMap(field -> TOKEN.matcher(field).results())
        .map(token -> unquoted(token.group()))
        .toList();
  }

  /** Quotes make a keyword a name, but not a regular expression. */
  private static List<String> names(String field, String keywords) {
    return TOKEN
        .matcher(field)
        .results()
        .map(MatchResult::group)
        .map(token -> (token.matches(keywords + "|@.+|\"?/.*") ? "" : NAME) + unquoted(token))
        .toList();
  }

  static boolean isName(String entry) {
    return entry.startsWith(NAME);
  }

  private static String unquoted(String token) {
    return token.replace("\"", "");
  }

  /** Returns false for a line that is malformed, or that includes a file. */
  public boolean isComplete() {
    return !transports.isEmpty();
  }

  /** Returns the user name map that it needs, if any. */
  public Optional<String> map() {
    List<String> fields = fields(text);
    return fields.stream()
        .skip(fields.size() - method.size() + 1L)
        .flatMap(field -> words(field).stream())
        .filter(option -> option.startsWith("map=") && !option.equals("map="))
        .map(option -> option.substring("map=".length()))
        .reduce((_, later) -> later);
  }

  public boolean rejects() {
    return method.indexOf("reject") == 0;
  }

  /** Returns whether it concerns only replication, or only a role that standbys use. */
  public boolean isForReplication(String replicationUser) {
    return databases.equals(List.of(REPLICATION)) || isOnlyFor(replicationUser) || isForOtherSite();
  }

  public boolean isForOtherSite() {
    return isOnlyFor(Pairing.LOGIN);
  }

  boolean isOnlyFor(String user) {
    return users.equals(List.of(NAME + user));
  }

  boolean mentionsReplication() {
    return databases.contains(REPLICATION);
  }

  /**
   * Returns whether it decides on a role's replication over the network; if in doubt, a rejection
   * does.
   */
  public boolean governsReplicationBy(String user) {
    return mentionsReplication()
        && !transports.contains("socket")
        && users.stream()
            .anyMatch(each -> rejects() ? mayMeet(each, NAME + user) : includes(each, NAME + user));
  }

  public boolean surelyMatches(String user) {
    return includes(users, List.of(NAME + user));
  }

  /** Returns the rule as it applies to a user who is a member of exactly these roles. */
  public AccessRule resolvedFor(String user, List<String> roles) {
    List<String> resolved =
        users.stream()
            .filter(each -> !each.startsWith("+") || roles.contains(each.substring(1)))
            .map(each -> each.startsWith("+") ? NAME + user : each)
            .toList();
    return new AccessRule(text, transports, databases, resolved, network, method);
  }

  /** Returns the text of the same rule for another database and user. */
  public String textFor(String database, String user) {
    List<MatchResult> fields = FIELD.matcher(text).results().toList();
    return String.join(
        " ", fields.get(0).group(1), database, user, text.substring(fields.get(3).start(1)));
  }

  /** Returns whether the two differ only in their spelling. */
  boolean isSameAs(AccessRule other) {
    return meaning().equals(other.meaning());
  }

  /** Returns all but its spelling. */
  List<?> meaning() {
    return List.of(method, network, users, databases, transports);
  }

  /** Returns whether the order of the two may decide how a connection is treated. */
  public boolean conflictsWith(AccessRule other) {
    return transports.isEmpty()
        || other.transports.isEmpty()
        || (!method.equals(other.method)
            && network.mayOverlap(other.network)
            && !Collections.disjoint(transports, other.transports)
            && mayMeet(databases, other.databases)
            && mayMeet(users, other.users));
  }

  /** Returns whether it surely matches every connection that the other matches. */
  boolean covers(AccessRule other) {
    return other.isComplete() && transports.containsAll(other.transports) && coversClientsOf(other);
  }

  /** Like {@link #covers}, whatever the transports. */
  boolean coversClientsOf(AccessRule other) {
    return network.contains(other.network)
        && includes(databases, other.databases)
        && includes(users, other.users);
  }

  /** Splits it into rules with one transport, database, user and address family each. */
  Stream<AccessRule> cases() {
    return transports.stream()
        .flatMap(transport -> databases.stream().flatMap(database -> cases(transport, database)));
  }

  private Stream<AccessRule> cases(String transport, String database) {
    return users.stream()
        .flatMap(user ->
            network
                .byFamily()
                .map(part ->
                    new AccessRule(
                        text, List.of(transport), List.of(database), List.of(user), part, method)));
  }

  private static boolean includes(List<String> wider, List<String> names) {
    return names.stream().allMatch(name -> wider.stream().anyMatch(each -> includes(each, name)));
  }

  /** Only the keyword replication matches physical replication; all does not. */
  private static boolean includes(String wider, String name) {
    return wider.equals(name) || (wider.equals(ALL) && !name.equals(REPLICATION));
  }

  private static boolean mayMeet(List<String> some, List<String> others) {
    return some.stream().anyMatch(one -> others.stream().anyMatch(other -> mayMeet(one, other)));
  }

  private static boolean mayMeet(String one, String other) {
    if (one.equals(other) || one.startsWith("@") || other.startsWith("@")) {
      return true;
    }
    return !one.equals(REPLICATION)
        && !other.equals(REPLICATION)
        && !(one.startsWith(NAME) && other.startsWith(NAME));
  }

  /** Quotes it for a message, without its options, which may be secret. */
  @Override
  public String toString() {
    List<String> fields = fields(text);
    return fields.stream()
        .limit(fields.size() - method.size() + 1L)
        .takeWhile(field -> !field.contains("="))
        .collect(Collectors.joining(" ", "\"", "\""));
  }
}
