package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.rale.client.connection.ServerAddress;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.clusterdb.Survey;

/** Finds the members of a cluster in the file of a node that is down. */
final class RecordedMembers {
  private RecordedMembers() {}

  /** Returns the addresses of the other members; empty if the file can't be read. */
  static Optional<List<ServerAddress>> others(Path path) {
    List<ServerAddress> others = new ArrayList<>();
    if (!Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
      return Optional.empty();
    }
    try (ClusterDbFile file = ClusterDbFile.open(path)) {
      // A survey holds all the data in memory.
      Survey.Held held =
          file.size() < Runtime.getRuntime().maxMemory() / 8
              ? file.survey(/* applyLog= */ false).held()
              : null;
      if (held != null) {
        held.membership().members().stream()
            .filter(member -> member.id() != file.identity().nodeId())
            .forEach(
                member -> others.add(new ServerAddress.Tcp(member.host(), member.dstorePort())));
        return Optional.of(others);
      }
    } catch (IOException | ClusterDbException _) {
      // The caller has other ways, or reports that it knows no member.
    }
    return Optional.empty();
  }
}
