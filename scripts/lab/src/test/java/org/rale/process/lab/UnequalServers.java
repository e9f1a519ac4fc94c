package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.process.Until;

/**
 * With one of {@link Trait#DIFFERENCES}, a server has a {@link Difference} throughout the faults.
 * Whatever a switchover then changes, check must have named beforehand. That check merely warns is
 * not enough, because the failing hooks or the work may be the reason.
 */
public record UnequalServers(PgCluster cluster) {
  /** The server is also a larger machine, which is no reason for a warning. */
  private static final Map<String, String> SIZES =
      Map.of("maintenance_work_mem", "96MB", "max_parallel_workers", "6");

  private static final Set<ProblemCode> WARNINGS =
      Set.of(
          ProblemCode.CONFIGURATION_DIFFERS,
          ProblemCode.ACCESS_RULES_DIFFER,
          ProblemCode.AGENT_SETTING_DIFFERS);

  /** Runs before the agents start. */
  void prepare() {
    if (!differences().isEmpty()) {
      Logins.prepare(cluster);
      SIZES.forEach((name, value) -> unequal().configure(name + " = " + value));
    }
  }

  /** Makes the differences, and makes them outlast a power cut. */
  public void begin() {
    if (!differences().isEmpty()) {
      Logins.createUsers(cluster.primary());
      differences().forEach(difference -> unequal().shell(difference.begin));
      unequal().ralePg("reload").require();
      unequal().disks().forEach(Disk::writeBack);
    }
  }

  /**
   * Switches over in both directions. It then ends the differences, and requires that none is
   * reported. That also holds for a cluster that has had none.
   */
  public void judge() {
    judge(Until.PATIENCE);
  }

  /** The same, with the time that check gets to notice a difference. */
  void judge(Duration patience) {
    if (!differences().isEmpty()) {
      for (int direction = 0; direction < 2; direction++) {
        judgeSwitchover(cluster.primary() == unequal() ? cluster.standby() : unequal(), patience);
      }
      differences().forEach(difference -> unequal().shell(difference.end));
      unequal().ralePg("reload").require();
    }
    Until.holds(
        "no difference is reported",
        () -> {
          for (Problem problem : cluster.store().diagnosis().problems()) {
            if (WARNINGS.contains(problem.code())) {
              throw new IllegalStateException("a false alarm: " + problem.text());
            }
          }
          return true;
        });
  }

  private void judgeSwitchover(Server target, Duration patience) {
    List<String> made = differences().stream().flatMap(each -> each.names.stream()).toList();
    String warnings = awaitCheck(made, patience);
    Behavior before = Behavior.of(cluster.primary());
    String plan = target.ralePg("switchover", "--to", target.name(), "--yes").require();
    assertThat(cluster.awaitHealthy()).isSameAs(target);
    Map<String, String> changes = before.changesTo(Behavior.of(target));
    cluster.note("the switchover to " + target + " has changed " + changes);

    assertThat(changes.keySet()).as("the differences that were made").containsAll(made);
    changes.keySet().removeIf(name -> SIZES.containsKey(name) || warnings.contains(name));
    assertThat(changes)
        .as("what the switchover to %s changed, although check said only [%s]", target, warnings)
        .isEmpty();
    assertThat(warnings).as("the warnings of check").doesNotContain(SIZES.keySet());
    assertThat(plan).as("the plan of the switchover").contains(SIZES.keySet());
  }

  /** Returns what check says of differences, once that has these names, or when the time is up. */
  private String awaitCheck(List<String> names, Duration patience) {
    List<String> codes = WARNINGS.stream().map(ProblemCode::word).toList();
    long end = System.nanoTime() + patience.toNanos();
    while (true) {
      String said =
          unequal()
              .ralePg("check", "--output", "json")
              .json()
              .required("diagnosis")
              .valueStream()
              .filter(each -> codes.contains(each.path("code").asString()))
              .map(each -> each.path("message").asString() + "; " + each.path("hint").asString())
              .collect(Collectors.joining("\n"));
      if (names.stream().allMatch(said::contains) || System.nanoTime() > end) {
        cluster.note("check says: " + said);
        return said;
      }
      // Each check starts a JVM.
      Unchecked.sleep(Duration.ofSeconds(2));
    }
  }

  /** An earlier release would not report them. */
  private List<Difference> differences() {
    return Stream.of(Difference.values())
        .filter(difference -> cluster.spec().database().has(difference.trait))
        .filter(_ -> cluster.spec().releases().stream().allMatch(Release.CURRENT::equals))
        .toList();
  }

  private Server unequal() {
    List<Server> servers = cluster.servers();
    return servers.get((int) (cluster.spec().database().seed() / 2 % servers.size()));
  }
}
