package org.rale.pg.site;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SiteUnion;
import org.rale.agentkeys.Text;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;

/**
 * Compares the limits that replay depends on with those in pg_control, which are the last
 * primary's. That needs no answer of the other site.
 */
public record SiteLimits(Host host) {
  public Optional<Problem> compare(ClusterState cluster) throws IOException {
    if (!cluster.site().isPaired()) {
      return Optional.empty();
    }
    boolean follows = cluster.site().state().follows();
    String commandLine = Disk.read(host.data().file("postmaster.opts"));
    List<String> differences = new ArrayList<>();
    try {
      for (Map.Entry<String, Long> limit :
          new TreeMap<>(host.data().control().required()).entrySet()) {
        String name = limit.getKey();
        long needed = limit.getValue();
        // At the writing site, any other difference is a change that waits for a restart.
        if (!follows && !commandLine.contains('"' + name + "=")) {
          continue;
        }
        long own = Text.number(host.configured(name));
        // In a united pair, a higher limit is an override, or is reported with the other settings.
        if (own < needed || (own > needed && follows && !SiteUnion.exists(cluster))) {
          differences.add(
              follows
                  ? "%s is %d there and %d here".formatted(name, needed, own)
                  : "%s from %d to %d".formatted(name, needed, own));
        }
      }
    } catch (OperationException e) {
      // A configuration that can't be read is reported elsewhere.
    }
    return differences.isEmpty()
        ? Optional.empty()
        : Optional.of(describe(String.join(", ", differences), follows));
  }

  private static Problem describe(String differences, boolean follows) {
    return follows
        ? Problem.of(
            ProblemCode.SITE_LIMITS_DIFFER,
            "the other site has other limits: " + differences,
            "give both sites the same values with rale-pg config, and restart their servers")
        : Problem.of(
            ProblemCode.SITE_LIMITS_DIFFER,
            "this server was started with the limits of an earlier primary, and restarts would"
                + " lower "
                + differences,
            "to keep a limit, set it with rale-pg config; otherwise run rale-pg restart --all");
  }
}
