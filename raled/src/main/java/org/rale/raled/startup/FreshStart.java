package org.rale.raled.startup;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.FileStorage;
import org.rale.clusterdb.NewCluster;
import org.rale.raft.Member;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;
import org.rale.raled.startup.rejoin.Rejoin;
import org.rale.wire.Identity;

/**
 * Carries out {@code --restore} and {@code --force-new-cluster}: before the node starts, it writes
 * a {@code cluster.db} with a new cluster that has only this node.
 *
 * <p>Each option works only once, so it does no harm if it stays in a systemd unit. Later, {@code
 * --restore} finds an existing file, and the confirmation of {@code --force-new-cluster} names a
 * cluster that no longer exists.
 */
public final class FreshStart {
  private final NodeConfig config;
  private final @Nullable BufferedReader terminal;
  private final PrintStream err;

  /**
   * @param terminal for questions to the operator, or null if nobody can answer
   */
  public FreshStart(NodeConfig config, @Nullable BufferedReader terminal, PrintStream err) {
    this.config = config;
    this.terminal = terminal;
    this.err = err;
  }

  /** What one of the options does while the data directory is locked. */
  private interface Action {
    int run(FileStorage storage) throws IOException, ClusterDbException;
  }

  /**
   * Founds a cluster from a backup. Returns one of {@link ExitCode}; with OK, the node may start.
   */
  public int restore(Path backup) {
    if (config.founders().stream().anyMatch(founder -> founder.id() != config.nodeId())) {
      return refused(
          "cluster_members lists other nodes, and a backup is restored by one node alone. Take"
              + " cluster_members out of the configuration, restore, and then ADD the others with"
              + " empty data directories.");
    }
    return withStorage(
        storage -> {
          NewCluster.Source source = NewCluster.ofBackup(storage, backup);
          writeNewCluster(storage, source, "backup " + backup);
          return ExitCode.OK;
        });
  }

  /**
   * Founds a cluster from the data that this node still has after a majority was lost. Returns one
   * of {@link ExitCode}; with OK, the node may start.
   *
   * @param confirm the id of the old cluster, given by an operator who accepts the possible loss of
   *     data; null to ask for it
   */
  public int force(@Nullable String confirm) {
    return withStorage(
        storage -> {
          NewCluster.Source source = NewCluster.ofLostMajority(storage, config.nodeId());
          String file = config.dataDirectory().resolve("cluster.db").toString();
          String old = NewCluster.hex(source.identity().clusterId());
          if (confirm == null && terminal == null) {
            describeFile(source, file);
            return refused(
                "--force-new-cluster needs a confirmation, and there is no terminal to ask on. Give"
                    + " --confirm "
                    + old
                    + " where what may be lost is accepted. Nothing was changed.");
          }
          if (confirm != null && !confirm.equalsIgnoreCase(old)) {
            return refused(
                "--confirm names cluster "
                    + confirm
                    + ", and "
                    + file
                    + " is of cluster "
                    + old
                    + ". Where the new cluster was forced before, start without"
                    + " --force-new-cluster. Nothing was changed.");
          }
          if (confirm == null && !askForClusterId(source, file).equalsIgnoreCase(old)) {
            return refused("that is not the id of the cluster. Nothing was changed.");
          }
          writeNewCluster(storage, source, "cluster " + old);
          return ExitCode.OK;
        });
  }

  private int withStorage(Action action) {
    try (FileStorage storage = FileStorage.open(config.dataDirectory())) {
      return action.run(storage);
    } catch (ClusterDbException e) {
      print(StartException.describe(e));
      return switch (e.kind()) {
        case REFUSED -> ExitCode.USAGE;
        case LOCKED -> ExitCode.FAILED;
        default -> ExitCode.BAD_DATA;
      };
    } catch (IOException e) {
      print(String.valueOf(e.getMessage()));
      return ExitCode.FAILED;
    }
  }

  private void writeNewCluster(FileStorage storage, NewCluster.Source source, String origin)
      throws IOException {
    Member self =
        new Member(
            config.nodeId(),
            config.nodeName(),
            config.nodeIp(),
            config.ralePort(),
            config.dstorePort(),
            /* incarnation= */ 0,
            /* voter= */ true);
    Rejoin.forget(storage);
    Identity identity = NewCluster.write(storage, source, self, new SecureRandom());
    print(
        "node %d is cluster %s now, alone, with %d keys as of index %d of %s. ADD the other nodes,"
                .formatted(
                    config.nodeId(),
                    NewCluster.hex(identity.clusterId()),
                    source.table().size(),
                    source.index(),
                    origin)
            + " with empty data directories");
  }

  /** Tells the operator what the file holds, and what may be missing in it. */
  private void describeFile(NewCluster.Source source, String file) {
    print(file + " of node " + config.nodeId() + " holds:");
    print("  cluster     " + NewCluster.hex(source.identity().clusterId()));
    print(
        "  members     "
            + source.membership().members().stream()
                .map(FreshStart::describe)
                .collect(Collectors.joining(", ")));
    print(
        "  last entry  index %d of term %d, and no key has a later revision; the highest term is %d"
            .formatted(source.index(), source.term(), source.currentTerm()));
    print("  table       %d keys".formatted(source.table().size()));
    if (!source.membership().isVoter(config.nodeId())) {
      print("Node " + config.nodeId() + " has no vote in it, and may lack more than one that has.");
    }
    print(
        "A new cluster of this node alone loses every change behind index "
            + source.index()
            + " that the other members acknowledged, for good. Look at the other files first"
            + " (ralectrl DB check FILE): the one with the highest last term, and among those the"
            + " highest index, loses the least. Entries at the end of this one that were never"
            + " acknowledged will count. The old members don't come back but with empty"
            + " directories, by ADD; stop those that still run.");
  }

  private static String describe(Member member) {
    return String.format(
        Locale.ROOT,
        "%d:%s:%s:%d:%d%s",
        member.id(),
        member.name(),
        member.host().contains(":") ? "[" + member.host() + "]" : member.host(),
        member.ralePort(),
        member.dstorePort(),
        member.voter() ? "" : " (learner)");
  }

  private String askForClusterId(NewCluster.Source source, String file) throws IOException {
    describeFile(source, file);
    err.print("raled: Type the id of the cluster to go on, or anything else to leave it: ");
    err.flush();
    String line = terminal == null ? null : terminal.readLine();
    return line == null ? "" : line.strip();
  }

  private int refused(String sentence) {
    print(sentence);
    return ExitCode.USAGE;
  }

  private void print(String text) {
    err.println("raled: " + text);
  }
}
