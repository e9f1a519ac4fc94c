package org.rale.pg.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.client.connection.Deadline;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.SiteReplies;
import org.rale.pg.site.SiteLink;

/** Asks the servers of one site at the same time, and keeps the sessions for the next round. */
public final class SiteSurvey implements AutoCloseable {
  /**
   * On a busy machine, the first login of a process can take several rounds. But a forced promotion
   * must not wait long for servers that hang.
   */
  static final int MAX_SLOW_ROUNDS = 4;

  private final String password;
  private final Pairing answering;

  /** The links that have no question under way. */
  private final Map<Address, SiteLink> idle = new HashMap<>();

  private boolean closed;

  /**
   * @param answering the pairing as the site that is asked has it
   */
  public SiteSurvey(String password, Pairing answering) {
    this.password = password;
    this.answering = answering;
  }

  /** Returns the addresses of the servers whose agents run. */
  static List<Address> running(ClusterState cluster) {
    List<Address> addresses = new ArrayList<>();
    for (AgentReport member : cluster.members()) {
      if (member.address() != null) {
        addresses.add(member.address());
      }
    }
    return addresses;
  }

  /** Returns the replies of these servers, and of those that their answers list. */
  public List<SiteReply> ask(Collection<Address> servers) throws InterruptedException {
    return begin(servers, /* discovers= */ true).await();
  }

  /**
   * Sends the questions, and returns at once.
   *
   * @param discovers whether to ask the servers that the answers list too
   */
  Round begin(Collection<Address> servers, boolean discovers) {
    Round round = new Round(discovers);
    servers.forEach(round::ask);
    return round;
  }

  /** One question to each server. No reply to an earlier round can appear in it. */
  final class Round {
    private final boolean discovers;
    private final BlockingQueue<SiteReply> arrived = new LinkedBlockingQueue<>();
    private final Map<Address, SiteReply> replies = new LinkedHashMap<>();
    private final List<Address> open = new ArrayList<>();

    private final Deadline prompt = Deadline.in(Duration.ofMillis(SiteReply.TIMEOUT_MS / 2));
    private volatile boolean hasPromptReply;

    private Round(boolean discovers) {
      this.discovers = discovers;
    }

    private void ask(Address address) {
      // Answers must not be able to make the command open connections without end.
      if (replies.containsKey(address) || replies.size() >= 2 * OtherSite.MAX_SERVERS) {
        return;
      }
      replies.put(address, new SiteReply.Silence(address, "no answer"));
      open.add(address);
      SiteLink link = take(address);
      Thread.ofPlatform()
          .name("site-survey")
          .daemon()
          .start(() -> {
            SiteReply reply = link.ask();
            if (!prompt.isOver()) {
              hasPromptReply = true;
            }
            putBack(address, link);
            arrived.add(reply);
          });
    }

    /** Returns whether each server has taken more than half of its time. */
    boolean wasSlow() {
      return !replies.isEmpty() && !hasPromptReply;
    }

    List<SiteReply> await() throws InterruptedException {
      return await(Set.of(), Duration.ZERO);
    }

    /**
     * Returns a reply for each server.
     *
     * @param lost the servers that get only the short time. Once any server has answered, they get
     *     the usual time, because the link is then up
     */
    List<SiteReply> await(Set<Address> lost, Duration shortTime) throws InterruptedException {
      Deadline soon = Deadline.in(shortTime);
      while (!open.isEmpty()) {
        boolean hopeless = lost.containsAll(open) && answers(replies.values()).isEmpty();
        SiteReply reply =
            arrived.poll(
                hopeless ? soon.leftMs() : 2 * SiteReply.TIMEOUT_MS, TimeUnit.MILLISECONDS);
        if (reply == null) {
          break;
        }
        open.remove(reply.address());
        replies.put(reply.address(), reply);
        if (discovers && reply instanceof SiteReply.Answer answer) {
          answer.report().servers().values().forEach(this::ask);
        }
      }
      return List.copyOf(replies.values());
    }
  }

  public static List<SiteReply.Answer> answers(Collection<SiteReply> replies) {
    return new SiteReplies(List.copyOf(replies)).answers();
  }

  /** Runs a query on the first of these servers that answers it, and returns its first column. */
  Optional<List<String>> list(List<SiteReply> servers, String query) throws InterruptedException {
    for (SiteReply.Answer answer : answers(servers)) {
      SiteLink link = take(answer.address());
      Optional<List<String>> values = link.list(query);
      putBack(answer.address(), link);
      if (values.isPresent()) {
        return values;
      }
    }
    return Optional.empty();
  }

  private synchronized SiteLink take(Address address) {
    SiteLink link = idle.remove(address);
    return link != null ? link : new SiteLink(address, password, answering);
  }

  private synchronized void putBack(Address address, SiteLink link) {
    if (closed || idle.putIfAbsent(address, link) != null) {
      link.close();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    idle.values().forEach(SiteLink::close);
    idle.clear();
  }
}
