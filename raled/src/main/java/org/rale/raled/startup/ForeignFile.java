package org.rale.raled.startup;

import java.io.IOException;
import java.util.Optional;
import org.rale.HeapBudget;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.clusterdb.Survey;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.io.Hint;
import org.rale.raled.process.StartException;

/**
 * Tells a wrong {@code node_id} from a copy of another node's {@code cluster.db}. To adapt the id
 * to a copy would start the file's owner a second time (S-24).
 */
public final class ForeignFile {
  private ForeignFile() {}

  /**
   * Replaces the advice to correct {@code node_id}, if the file's membership shows that the
   * configuration is another member's.
   */
  public static StartException explain(StartException refusal, NodeConfig config) {
    try (ClusterDbFile file = ClusterDbFile.open(config.dataDirectory().resolve("cluster.db"))) {
      Survey.Held held = file.load(HeapBudget.ofProcess().opening()).held();
      Location at = new Location(config.nodeIp(), config.ralePort(), config.dstorePort());
      return Optional.ofNullable(held)
          .flatMap(it -> advice(it.membership(), file.identity().nodeId(), config.nodeId(), at))
          .map(text -> refusal.withHint(Hint.sentence(text)))
          .orElse(refusal);
    } catch (IOException | ClusterDbException _) {
      return refusal;
    }
  }

  /** Returns nothing if the configuration may be the owner's, with a wrong id. */
  static Optional<String> advice(Membership members, int owner, int nodeId, Location at) {
    Optional<Member> here =
        members.members().stream()
            .filter(member -> member.location().clashesWith(at))
            .reduce((first, next) -> next.id() == nodeId ? next : first);
    return here.or(() -> members.member(nodeId))
        .filter(member -> member.id() != owner)
        .map(member ->
            ("The configured %s is that of member %d, so this is a copy of node %d's file, unless"
                    + " path names that node's own directory. Do not start it here as node %3$d."
                    + " %s the copy away and, while the other members run, start raled with"
                    + " --rejoin --server HOST:PORT")
                .formatted(
                    here.isPresent() ? "address" : "node_id",
                    member.id(),
                    owner,
                    member.id() == nodeId ? "Move" : "Set node_id to " + member.id() + ", move"));
  }
}
