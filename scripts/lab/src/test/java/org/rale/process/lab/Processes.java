package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.process.Until;

/** Some processes of a machine, as they were when it was asked. The IDs are the machine's own. */
public final class Processes {
  /** The unit of the times in /proc. */
  private static final Duration TICK = Duration.ofMillis(10);

  private final Site site;
  private final Namespace namespace;
  private final String title;
  private final List<Long> pids;

  Processes(Site site, Namespace namespace, String title, List<Long> pids) {
    this.site = site;
    this.namespace = namespace;
    this.title = title;
    this.pids = pids;
  }

  public List<Long> pids() {
    return pids;
  }

  public long pid() {
    assertThat(pids).as(title).hasSize(1);
    return pids.get(0);
  }

  /** Combines processes of one machine, so that they get a signal together. */
  public Processes and(Processes others) {
    assertThat(others.namespace).as("the machine of " + others.title).isSameAs(namespace);
    return new Processes(
        site,
        namespace,
        title + " and " + others.title,
        Stream.concat(pids.stream(), others.pids.stream()).toList());
  }

  /** Whether any of them still exists, even if it is suspended. */
  public boolean isAlive() {
    return namespace.isAlive() && pids.stream().anyMatch(this::isAlive);
  }

  /** The child of a suspended parent stays a zombie. */
  private boolean isAlive(long pid) {
    String stat = Unchecked.textOf(namespace.path("/proc/" + pid + "/stat"));
    return !stat.isEmpty() && !stat.contains(") Z ");
  }

  /** Returns their processor time, including that of the children that have ended. */
  public Duration processorTime() {
    // The four times follow the eleventh field after the name.
    return TICK.multipliedBy(
        pids.stream()
            .map(pid -> Unchecked.textOf(namespace.path("/proc/" + pid + "/stat")))
            .flatMap(
                stat -> Stream.of(stat.replaceFirst(".*\\) ", "").split(" ")).skip(11).limit(4))
            .mapToLong(Long::parseLong)
            .sum());
  }

  public void awaitExit() {
    Until.holds(title + " has exited", () -> !isAlive());
  }

  /**
   * Sends a signal such as "TERM". Fails if nobody gets it, since the test would then show nothing.
   */
  public Processes signal(String signal) {
    if (!trySignal(signal)) {
      throw new AssertionError("could not send SIG" + signal + " to " + title + " " + pids);
    }
    return this;
  }

  /** Returns whether any process got the signal. All but HUP count as a fault. */
  public boolean trySignal(String signal) {
    String event = "SIG" + signal + " to " + title + " " + pids;
    if (signal.equals("HUP")) {
      site.note(event);
    } else {
      site.disrupt(event);
    }
    String targets = pids.stream().map(String::valueOf).collect(Collectors.joining(" "));
    return namespace.isAlive()
        && namespace.evaluate("kill -s " + signal + " " + targets).succeeded();
  }

  /** Sends SIGKILL, without waiting. */
  public Processes kill() {
    return signal("KILL");
  }

  /** Sends SIGSTOP, and SIGCONT when it is healed. */
  public Fault suspend() {
    signal("STOP");
    return site.fault(title + " is suspended", () -> trySignal("CONT"));
  }
}
