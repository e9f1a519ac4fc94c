package org.rale.raled.startup.rejoin;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.HeapBudget;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.clusterdb.FileStorage;
import org.rale.clusterdb.LostFile;
import org.rale.clusterdb.MovesFile;
import org.rale.clusterdb.Survey;
import org.rale.raft.Membership;
import org.rale.raled.io.Hint;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;
import org.rale.wire.Identity;

/**
 * The remains of this node's {@code cluster.db}.
 *
 * @param identity null if not even the header is readable
 * @param membership the last readable one, or one without members if there is none
 * @param fault the file's defect, or null if the node can start with it
 */
record LocalData(
    State state, @Nullable Identity identity, Membership membership, @Nullable String fault) {
  static final String FILE = "cluster.db";

  enum State {
    /** There is no file. */
    MISSING,
    /** The node can start with it. */
    INTACT,
    DAMAGED,
    /**
     * The file belongs to another node or a newer release. It is left alone, and the node refuses
     * to start with it.
     */
    NOT_OURS
  }

  /** Reads the file. This process must hold the lock on the directory. */
  static LocalData read(FileStorage storage, Path directory, int nodeId)
      throws IOException, StartException {
    if (!storage.exists(FILE)) {
      return new LocalData(State.MISSING, null, Membership.NONE, null);
    }
    try (ClusterDbFile file = ClusterDbFile.open(directory.resolve(FILE))) {
      if (file.identity().nodeId() != nodeId) {
        return new LocalData(State.NOT_OURS, null, Membership.NONE, null);
      }
      Survey survey = file.load(HeapBudget.ofProcess().opening());
      Survey.Held held = survey.held();
      ClusterDbException damage = survey.damage();
      String fault = damage == null ? null : damage.getMessage();
      if (storage.exists(LostFile.MARKER)) {
        fault = "cluster.db was replaced or changed while the node ran";
      } else if (held != null
          && MovesFile.read(storage, file.identity())
              .supersedes(held.lastIndex(), held.hardState())) {
        fault = "cluster.db is superseded by another copy of this node";
      }
      return new LocalData(
          fault == null ? State.INTACT : State.DAMAGED,
          file.identity(),
          held == null ? Membership.NONE : held.membership(),
          fault);
    } catch (ClusterDbException e) {
      return unreadable(e);
    }
  }

  private static LocalData unreadable(ClusterDbException e) throws StartException {
    return switch (e.kind()) {
      case DAMAGED -> new LocalData(State.DAMAGED, null, Membership.NONE, e.getMessage());
      case NOT_OURS ->
          // The file may be another program's, or its first page may be lost. Only the operator can
          // tell.
          throw new StartException(
              ExitCode.USAGE,
              e.getMessage() + ", and is not deleted.",
              Hint.sentence(
                  "If this is the node's data directory, move the file away and start raled with"
                      + " --rejoin again"));
      case REFUSED -> throw StartException.of(ExitCode.BAD_DATA, e);
      case FOREIGN, BACKUP, NEWER_VERSION, LOCKED ->
          new LocalData(State.NOT_OURS, null, Membership.NONE, e.getMessage());
    };
  }

  boolean isIntact() {
    return state == State.INTACT;
  }

  boolean inCluster() {
    return clusterId() != 0;
  }

  /** The cluster's id, or 0 if the node was in none or it is not known. */
  long clusterId() {
    return identity == null ? 0 : identity.clusterId();
  }

  Optional<Long> incarnation() {
    return Optional.ofNullable(identity).map(Identity::incarnation);
  }
}
