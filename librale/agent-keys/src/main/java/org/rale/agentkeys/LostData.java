package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Says how a cluster gets a database again when there is no primary, and a server has no data. A
 * restore is named only if there are backups, and only in a form that the cluster would accept.
 */
public final class LostData {
  private static final String AFRESH = "\"Beginning afresh\" in start/INSTALLATION.md";

  private LostData() {}

  /**
   * Returns a hint, as {@link Problem} has it.
   *
   * @param server is known to have no usable data, whatever it has last reported; may be empty
   */
  public static String hint(ClusterState state, String server) {
    List<String> others =
        state.members().stream()
            .filter(member -> !member.name().equals(server) && mayHaveData(member))
            .map(AgentReport::name)
            .toList();
    if (!others.isEmpty()) {
      return "see why %s, which may have the data, is not the primary"
          .formatted(String.join(" or ", others));
    }
    List<String> missing = new ArrayList<>(state.missing());
    missing.remove(server);
    return missing.isEmpty()
        ? "no server has the data, so check data_directory and the mounts; if the data is lost, "
            + lastResort(state, missing)
        : "start %s, which may have the data; only if the data is lost there too, %s"
            .formatted(String.join(" or ", missing), lastResort(state, missing));
  }

  /** Returns what is left if the missing servers never return; nothing if another has data. */
  public static Optional<String> withoutMissing(ClusterState state) {
    return state.members().isEmpty() || state.members().stream().anyMatch(LostData::mayHaveData)
        ? Optional.empty()
        : Optional.of(lastResort(state, state.missing()));
  }

  public static boolean hasBackups(ClusterState state) {
    return state.get(Key.LAST_BACKUP).number() > 0;
  }

  private static boolean mayHaveData(AgentReport member) {
    // Data that only waits for rale-pg reinit is whole.
    boolean spoiled =
        member.hasProblem(ProblemCode.NO_CLONE_SOURCE)
            && member.agent().warnings().stream()
                .noneMatch(each -> each.code() == ProblemCode.REINIT_PENDING);
    return member.state() != AgentReport.State.EMPTY && !spoiled;
  }

  private static String lastResort(ClusterState state, List<String> missing) {
    if (!hasBackups(state)) {
      return "see " + AFRESH;
    } else if (!acceptsRestore(state)) {
      return "follow "
          + AFRESH
          + ", and then \"Restore PostgreSQL onto bare machines\" in repair/RESTORE.md";
    }
    List<String> commands = new ArrayList<>();
    missing.forEach(server -> commands.add("rale-pg forget --node " + server));
    commands.add("rale-pg restore --to latest");
    return "run " + String.join(", then ", commands);
  }

  /** The agent of the last primary leads a restore, and needs a store that is up to date. */
  private static boolean acceptsRestore(ClusterState state) {
    return state.member(state.lastHolder()) != null
        && !state.has(Key.RESTORED)
        && !state.site().hasNoLeader();
  }
}
