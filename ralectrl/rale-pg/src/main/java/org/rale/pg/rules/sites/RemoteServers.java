package org.rale.pg.rules.sites;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentSiteView;
import org.rale.agentkeys.AgentSiteView.Condition;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;

/**
 * Asks each server of the other site about once a second, and keeps its last reply. Each has its
 * own question, so a lost machine does not delay the answers of the others.
 */
public final class RemoteServers {

  private static final long INTERVAL_MS = 1000;

  /** The interval while this site waits for the other one to elect a primary or to settle. */
  private static final long URGENT_MS = 100;

  /** A reply to an older question says nothing about the present. */
  private static final long VALID_MS = 2 * SiteReply.TIMEOUT_MS + INTERVAL_MS;

  private static final class Question {
    boolean open;
    long askedAt = LONG_AGO;
    @Nullable SiteReply reply;

    /** When the question was asked that {@link #reply} belongs to. */
    long replyAskedAt = LONG_AGO;
  }

  private final Outbox out;
  private final Map<Address, Question> questions = new HashMap<>();
  private String pairing = "";
  private List<Address> addresses = List.of();

  /** Further addresses that are asked, with the server that may be at each. */
  private Map<Address, String> spares = Map.of();

  private Map<String, Address> callers = Map.of();
  private boolean urgent;

  RemoteServers(Outbox out) {
    this.out = out;
  }

  /**
   * Asks the questions that are due.
   *
   * @param hurry whether to ask the servers that answer more often
   */
  void ask(Observation seen, SiteMark known, boolean hurry) {
    urgent = hurry;
    pairing = known.site().pairing().id();
    addresses = known.site().isPaired() ? List.copyOf(known.other().servers().values()) : List.of();
    spares = isSearching(seen, known) ? spareAddresses(seen, known.other()) : Map.of();
    List<Address> asked = new ArrayList<>(addresses);
    asked.addAll(spares.keySet());
    questions.entrySet().removeIf(each -> !each.getValue().open && !asked.contains(each.getKey()));
    for (Address address : asked) {
      Question question = questions.computeIfAbsent(address, _ -> new Question());
      if (seen.now() >= dueAt(question)) {
        question.open = true;
        question.askedAt = seen.now();
        out.emit(new Action.AskSite(address));
      }
    }
  }

  /**
   * A drill may have begun or ended while this site was down. The other site's agents would tell
   * their new ports, but a primary that waits to resume admits no session.
   */
  private boolean isSearching(Observation seen, SiteMark known) {
    return known.site().state().writes()
        && !seen.cluster().hasPrimary()
        && addresses.stream().allMatch(each -> replyOf(seen, each) instanceof SiteReply.Silence);
  }

  /** Returns where the servers would be in a drill on the default port, and after any drill. */
  private static Map<Address, String> spareAddresses(Observation seen, OtherSite other) {
    int shift = DrillSwitch.DEFAULT_PORT_SHIFT;
    Map<Address, String> found = new LinkedHashMap<>();
    other
        .servers()
        .forEach((name, known) -> {
          for (int port :
              List.of(seen.policy().address().port(), known.port() - shift, known.port() + shift)) {
            if (port > 0 && port <= 65_535) {
              found.put(new Address(known.host(), port), name);
            }
          }
        });
    other.servers().values().forEach(found::remove);
    seen.cluster().servers().forEach(local -> found.remove(local.address()));
    return found;
  }

  public long dueAt() {
    return questions.values().stream().mapToLong(this::dueAt).min().orElse(Long.MAX_VALUE);
  }

  private long dueAt(Question question) {
    boolean soon = urgent && question.reply instanceof SiteReply.Answer;
    return question.open ? Long.MAX_VALUE : question.askedAt + (soon ? URGENT_MS : INTERVAL_MS);
  }

  /** Takes a reply, and returns when its question was asked. */
  long replied(SiteReply reply) {
    Question question = questions.getOrDefault(reply.address(), new Question());
    question.open = false;
    question.reply = reply;
    question.replyAskedAt = question.askedAt;
    return question.askedAt;
  }

  public void called(Map<String, Address> agents) {
    callers = agents;
  }

  boolean hasCallers() {
    return !callers.isEmpty();
  }

  /** Returns whether each server has just answered, or has had its time to do so. */
  boolean haveReplied(Observation seen) {
    return addresses.stream().allMatch(address -> replyOf(seen, address) != null);
  }

  private @Nullable SiteReply replyOf(Observation seen, Address address) {
    Question question = questions.get(address);
    if (question == null || seen.since(question.replyAskedAt) >= VALID_MS) {
      return null;
    }
    // The cluster may have been paired again since the question.
    return question.reply instanceof SiteReply.Answer answer
            && !answer.report().pairing().equals(pairing)
        ? null
        : question.reply;
  }

  /** Returns the recent replies, in the order of the servers' names. */
  public SiteReplies replies(Observation seen) {
    List<SiteReply> replies = new ArrayList<>();
    for (Address address : addresses) {
      SiteReply reply = replyOf(seen, address);
      if (reply != null) {
        replies.add(reply);
      }
    }
    return new SiteReplies(replies);
  }

  public List<SiteReply.Answer> answers(Observation seen) {
    return replies(seen).answers();
  }

  /**
   * Returns the primary of the other site. A late answer can show a primary that has been replaced,
   * or one whose site has been demoted since. A rewind to its WAL would undo its successor's
   * (P-18).
   */
  Optional<SiteReply.Answer> primary(Observation seen, OtherSite other) {
    return answers(seen).stream()
        .filter(answer -> answer.isPrimary() && answer.report().site().equals(other.state()))
        .max(Comparator.comparingLong(answer -> answer.report().wal().end().timeline()));
  }

  /**
   * Returns the other site with what the answers and the callers have shown.
   *
   * @param edits whether servers may also be moved and removed. Only one agent does that, because
   *     two that hear different answers would undo each other's changes. The others add servers
   *     only while none answers them
   */
  OtherSite learn(Observation seen, OtherSite known, boolean edits) {
    List<SiteReply.Answer> answers = answers(seen);
    OtherSite other = known;
    for (SiteReply.Answer answer : answers) {
      other = other.raisedTo(answer.report().site());
    }
    Map<String, Address> shown = new TreeMap<>();
    answers.stream()
        .filter(SiteReply.Answer::hasAgent)
        .forEach(answer -> shown.putAll(answer.report().servers()));
    boolean replaces = edits && !shown.isEmpty();
    shown.putAll(callers);
    Map<String, Address> servers = new TreeMap<>(replaces ? Map.of() : other.servers());
    if (edits) {
      servers.putAll(shown);
    } else if (answers.isEmpty()) {
      shown.forEach(servers::putIfAbsent);
    }
    spares.forEach((address, name) -> {
      if (replyOf(seen, address) instanceof SiteReply.Answer answer && answer.node().equals(name)) {
        servers.put(name, address);
      }
    });
    // An agent logs in to such an address as to the other site, which would break its replication.
    seen.cluster().servers().forEach(local -> servers.values().remove(local.address()));
    return other.withServers(servers);
  }

  List<AgentSiteView.Remote> describe(Observation seen, OtherSite other) {
    List<AgentSiteView.Remote> rows = new ArrayList<>();
    other.servers().forEach((name, address) -> rows.add(describe(name, replyOf(seen, address))));
    return rows;
  }

  private AgentSiteView.Remote describe(String name, @Nullable SiteReply reply) {
    return switch (reply) {
      case null -> new AgentSiteView.Remote(name, Condition.UNKNOWN, Position.ZERO, "");
      case SiteReply.Answer answer ->
          new AgentSiteView.Remote(name, conditionOf(answer), answer.wal().end(), "");
      case SiteReply.ErrorReply(_, boolean rejected, String reason) ->
          new AgentSiteView.Remote(
              name, rejected ? Condition.REJECTING : Condition.FAILING, Position.ZERO, reason);
      case SiteReply.Silence(_, String reason) ->
          new AgentSiteView.Remote(
              name,
              callers.containsKey(name) ? Condition.PREPARING : Condition.UNREACHABLE,
              Position.ZERO,
              reason);
    };
  }

  private static Condition conditionOf(SiteReply.Answer answer) {
    Condition standby = answer.report().streaming() ? Condition.STREAMING : Condition.WAITING;
    Condition real = answer.writable() ? Condition.PRIMARY : standby;
    return answer.report().drill() ? Condition.DRILL : real;
  }
}
