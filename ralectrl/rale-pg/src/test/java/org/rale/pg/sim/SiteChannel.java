package org.rale.pg.sim;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.SiteState;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.Sites;
import org.rale.sim.SimFailure;

/** Carries out what one agent does for the two sites: it asks, is asked, and writes its files. */
final class SiteChannel {
  /** The session of a remote agent counts for this long after its last question. */
  private static final long SESSION_MS = 5000;

  final long startedAt;

  /** The mark of the last {@link Action.PublishSite}, which decides on the login. */
  SiteMark intended;

  /** The other site's state with the highest number among the answers to this agent. */
  SiteState heard = SiteState.NONE;

  /** When this agent last had an answer from a server whose own agent was running. */
  long answeredAt = Long.MIN_VALUE;

  private final AgentProcess agent;
  private final Machine machine;
  private final World world;
  private final Set<Address> asked = new HashSet<>();
  private final Map<Machine, Long> calledAt = new HashMap<>();
  private Map<String, Address> callers = Map.of();
  private boolean publishing;

  SiteChannel(AgentProcess agent) {
    this.agent = agent;
    machine = agent.machine;
    world = machine.world;
    startedAt = world.now();
    intended = machine.mark;
    if (world.sites != null) {
      world.sites.takeovers.agentStarts(machine);
    }
  }

  void ask(Address address) {
    Machine remote = world.machineAt(address);
    if (!asked.add(address) || remote.world == world) {
      throw new SimFailure("the agent of " + machine + " must not ask " + address + " now");
    }
    world.sites.network.ask(
        machine,
        address,
        world.sites.pairing(remote.world),
        () -> {
          if (remote.agent != null) {
            remote.agent.site.calledAt.put(machine, world.now());
          }
        },
        reply -> agent.after(0, () -> replied(reply)));
  }

  private void replied(SiteReply reply) {
    asked.remove(reply.address());
    if (reply instanceof SiteReply.Answer answer
        && answer.report().site().number() > heard.number()) {
      heard = answer.report().site();
    }
    if (reply instanceof SiteReply.Answer answer && answer.hasAgent()) {
      answeredAt = world.now();
    }
    if (reply instanceof SiteReply.Answer answer) {
      world.sites.takeovers.answered(machine, answer);
    }
    agent.deliver(new AgentInput.SiteReplied(reply));
  }

  /** Only its log shows for which reason an agent begins a shutdown. */
  void logged(Action.Log line) {
    if (line.message().equals("shutting down PostgreSQL: " + Sites.REPLACED)) {
      world.sites.takeovers.stops(machine);
    }
  }

  /** Tells the agent if other agents are connected than before. */
  void noteCallers() {
    calledAt.values().removeIf(at -> machine.postgres == null || world.now() - at > SESSION_MS);
    Map<String, Address> present = new TreeMap<>();
    calledAt.keySet().forEach(each -> present.put(each.name, each.address()));
    if (!present.equals(callers)) {
      callers = present;
      // The real agent gets these in order, from one thread. After a stop of the process they
      // arrive here in any order, so each carries the newest list.
      agent.after(
          world.dice.between(1, 10), () -> agent.deliver(new AgentInput.SiteCalled(callers)));
    }
  }

  void publish(Action.PublishSite action) {
    if (publishing) {
      throw new SimFailure("the agent of " + machine + " writes the site's files twice at once");
    }
    publishing = true;
    intended = action.mark();
    write(() -> {
      if (world.isTraced() && !machine.mark.equals(action.mark())) {
        world.trace(machine, "is marked", action.mark().encode().replace('\n', ' '));
      }
      machine.mark = action.mark();
      write(() -> replaceReport(action.report()));
    });
  }

  private void replaceReport(@Nullable ServerReport report) {
    if (world.isTraced() && report != null && !report.equals(machine.report)) {
      world.trace(machine, "reports", report.encode().strip());
    }
    machine.report = report == null ? null : ServerReport.parse(report.encode()).orElseThrow();
    machine.reportedAt = world.now();
    finish("");
  }

  private void write(Runnable effect) {
    agent.after(
        machine.has(Trouble.POLLS_HANG) ? world.dice.between(1, 3000) : world.dice.latency(6),
        machine.has(Trouble.DISK_FULL) ? () -> finish("no space is left") : effect);
  }

  private void finish(String error) {
    publishing = false;
    agent.deliver(new AgentInput.SitePublished(error));
  }
}
