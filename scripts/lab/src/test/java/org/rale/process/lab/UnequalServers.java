package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
   * Switches over in both directions. It then ends the differences, and requires that check falls
   * silent.
   */
  public void judge() {
    judge(Until.PATIENCE);
  }

  /** The same, with the time that check gets to notice a difference. */
  void judge(Duration patience) {
    if (differences().isEmpty()) {
      return;
    }
    for (int direction = 0; direction < 2; direction++) {
      judgeSwitchover(cluster.primary() == unequal() ? cluster.standby() : unequal(), patience);
    }
    differences().forEach(difference -> unequal().shell(difference.end));
    unequal().ralePg("reload").require();
    assertThat(awaitCheck(patience, said -> !said.contains("differ")))
        .as("the warnings about servers that differ only in their sizes")
        .doesNotContain("differ");
  }

  private void judgeSwitchover(Server target, Duration patience) {
    List<String> made = differences().stream().flatMap(each -> each.names.stream()).toList();
    String warnings = awaitCheck(patience, said -> made.stream().allMatch(said::contains));
    Behavior before = Behavior.of(cluster.primary());
    target.ralePg("switchover", "--to", target.name(), "--yes").require();
    assertThat(cluster.awaitHealthy()).isSameAs(target);
    Map<String, String> changes = before.changesTo(Behavior.of(target));
    cluster.note("the switchover to " + target + " has changed " + changes);

    assertThat(changes.keySet()).as("the differences that were made").containsAll(made);
    changes.keySet().removeIf(name -> SIZES.containsKey(name) || warnings.contains(name));
    assertThat(changes)
        .as("what the switchover to %s changed, although check said only [%s]", target, warnings)
        .isEmpty();
    assertThat(warnings).as("the warnings of check").doesNotContain(SIZES.keySet());
  }

  /** Returns the codes and messages of check once they are as wanted, or when the time is up. */
  private String awaitCheck(Duration patience, Predicate<String> wanted) {
    long end = System.nanoTime() + patience.toNanos();
    while (true) {
      String said =
          unequal()
              .ralePg("check", "--output", "json")
              .json()
              .required("diagnosis")
              .valueStream()
              .map(each -> each.path("code").asString() + ": " + each.path("message").asString())
              .collect(Collectors.joining("\n"));
      if (wanted.test(said) || System.nanoTime() > end) {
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
