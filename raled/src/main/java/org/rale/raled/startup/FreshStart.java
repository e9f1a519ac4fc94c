package org.rale.raled.startup;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.HeapBudget;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.clusterdb.FileStorage;
import org.rale.clusterdb.LostFile;
import org.rale.clusterdb.NewCluster;
import org.rale.clusterdb.RevisionGap;
import org.rale.clusterdb.StandardInput;
import org.rale.raft.Member;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.config.RelativeData;
import org.rale.raled.io.Hint;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;
import org.rale.raled.startup.rejoin.OldFile;
import org.rale.raled.startup.rejoin.Rejoin;
import org.rale.wire.Identity;

/**
 * Carries out {@code --restore} and {@code --force-new-cluster}: before the node starts, it writes
 * a {@code cluster.db} with a new cluster that has only this node.
 *
 * <p>Neither does harm if it stays in a start command: see {@link OneTimeOption}.
 *
 * @param configFile the source of {@code config}
 * @param serves whether the node starts afterwards
 * @param terminal for questions to the operator, or null if there is no terminal
 */
public record FreshStart(
    Path configFile,
    NodeConfig config,
    boolean serves,
    @Nullable BufferedReader terminal,
    PrintStream err) {

  /**
   * Founds a cluster from a backup. The data directory is touched only when all of the backup has
   * been read and checked.
   *
   * @param opened the backup, if it is open already
   * @param replace whether an existing {@code cluster.db} is set aside
   * @return a warning if an earlier start has done this, and nothing was changed
   */
  public Optional<String> restore(Path backup, @Nullable FileChannel opened, boolean replace)
      throws StartException {
    Preflight.refuseIfPresent(RelativeData.refusalToRestore(config));
    Preflight.requireFreePorts(config);
    if (!replace
        && config.founders().stream().anyMatch(founder -> founder.id() != config.nodeId())) {
      throw refusal(
          "cluster_members lists other nodes, but a backup is restored on a single node.",
          advice()
              .ifFoundersWork()
              .orElse(
                  Hint.sentence(
                      "Stop all nodes, add --replace, and let the others return with --rejoin"
                          + " --replace. Or remove cluster_members from the configuration, restore,"
                          + " and then ADD the other nodes with empty data directories.")));
    }
    Path name = backup.equals(StandardInput.NAME) ? backup : backup.toAbsolutePath().normalize();
    String option = "--restore " + name;
    List<String> again = List.of("--restore", name.toString(), "--replace");
    try {
      Optional<OneTimeOption> last =
          serves && replace ? OneTimeOption.read(config.dataDirectory()) : Optional.empty();
      boolean sameName = last.filter(start -> start.option().equals(option)).isPresent();
      ClusterDbFile file;
      try {
        file = ClusterDbFile.open(backup, opened);
      } catch (ClusterDbException | IOException e) {
        if (!sameName) {
          throw e;
        }
        return Optional.of(last.orElseThrow().warning(configFile, again));
      }
      try (file) {
        OneTimeOption start = new OneTimeOption(option, NewCluster.hex(file.salt()));
        // A daily BACKUP may have overwritten the file that was restored.
        if (last.filter(it -> it.backup().equals(start.backup())).isPresent()
            || (sameName && mayBeOfThisCluster(file))) {
          return Optional.of(start.warning(configFile, again));
        }
        restoreFrom(backup, file, replace, start);
        return Optional.empty();
      }
    } catch (ClusterDbException | IOException e) {
      throw failure(e);
    }
  }

  private boolean mayBeOfThisCluster(ClusterDbFile backup) {
    try (ClusterDbFile own = ClusterDbFile.open(config.dataDirectory().resolve("cluster.db"))) {
      return own.identity().clusterId() == backup.identity().clusterId();
    } catch (ClusterDbException | IOException _) {
      return true;
    }
  }

  private void restoreFrom(Path backup, ClusterDbFile file, boolean replace, OneTimeOption start)
      throws IOException, ClusterDbException, StartException {
    NewCluster.Source source = NewCluster.ofBackup(backup, file, HeapBudget.ofProcess().opening());
    try (FileStorage storage = FileStorage.openForRepair(config.dataDirectory())) {
      if (!replace) {
        requireNoFile(storage, source, file);
      }
      Preflight.requireOwnData(config);
      writeNewCluster(storage, source, "backup " + backup);
      // Without --replace, a repetition is refused, and adding that option is deliberate.
      if (serves && replace) {
        start.write(config.dataDirectory());
      }
    }
  }

  /** Advises {@code --replace} only if the backup's cluster does not work without this node. */
  private void requireNoFile(FileStorage storage, NewCluster.Source source, ClusterDbFile backup)
      throws IOException, StartException {
    try {
      NewCluster.requireNoFile(storage);
    } catch (ClusterDbException e) {
      Optional<Hint> instead =
          mayBeOfThisCluster(backup)
              ? advice().ifWorking(source.membership(), source.identity().clusterId())
              : Optional.empty();
      throw instead.map(failure(e)::withHint).orElseGet(() -> failure(e));
    }
  }

  private RecoveryAdvice advice() {
    return new RecoveryAdvice(config);
  }

  /**
   * Founds a cluster from the data that this node still has after a majority was lost.
   *
   * @param confirm the id of the old cluster, given by an operator who accepts the possible loss of
   *     data; null to ask for it
   * @return a warning if an earlier start has done this, and nothing was changed
   */
  public Optional<String> force(@Nullable String confirm) throws StartException {
    Preflight.requireFreePorts(config);
    try (FileStorage storage = FileStorage.open(config.dataDirectory())) {
      if (serves && confirm != null && forced(confirm).isRecordedIn(config.dataDirectory())) {
        // The cluster that ID names is gone, so a repetition must ask for the present one.
        return Optional.of(forced(confirm).warning(configFile, List.of("--force-new-cluster")));
      }
      NewCluster.Source source =
          NewCluster.ofLostMajority(storage, config.nodeId(), HeapBudget.ofProcess().opening());
      String file = config.dataDirectory().resolve("cluster.db").toString();
      String old = NewCluster.hex(source.identity().clusterId());
      if (confirm == null) {
        Optional<Hint> instead =
            advice().ifWorking(source.membership(), source.identity().clusterId());
        if (instead.isPresent()) {
          throw refusal("the majority is not lost, so nothing was changed.", instead.get());
        }
        describeFile(source, file);
        askForClusterId(old);
      } else if (!confirm.equalsIgnoreCase(old)) {
        throw refusal(
            "--confirm names cluster %s, but %s belongs to cluster %s."
                .formatted(confirm, file, old),
            Hint.sentence(
                "If the new cluster has already been forced, start without --force-new-cluster."
                    + " Nothing was changed."));
      }
      writeNewCluster(storage, source, "cluster " + old);
      if (serves && confirm != null) {
        forced(confirm).write(config.dataDirectory());
      }
      return Optional.empty();
    } catch (ClusterDbException | IOException e) {
      throw failure(e);
    }
  }

  private static OneTimeOption forced(String confirm) {
    return new OneTimeOption(
        "--force-new-cluster --confirm " + confirm.toLowerCase(Locale.ROOT), "");
  }

  private StartException failure(Exception cause) {
    if (!(cause instanceof ClusterDbException e)) {
      return new StartException(
          ExitCode.FAILED, String.valueOf(cause.getMessage()), Hint.NONE, cause);
    }
    int exitCode =
        switch (e.kind()) {
          case REFUSED -> ExitCode.USAGE;
          case LOCKED -> ExitCode.FAILED;
          case DAMAGED, NOT_OURS, FOREIGN, BACKUP, NEWER_VERSION -> ExitCode.BAD_DATA;
        };
    StartException refusal = StartException.of(exitCode, e);
    return e.kind() == ClusterDbException.Kind.FOREIGN
        ? ForeignFile.explain(refusal, config)
        : refusal;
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
    int keys = source.table().size();
    SecureRandom random = new SecureRandom();
    RevisionGap.Skipped skipped = RevisionGap.skip(source, storage, System.currentTimeMillis());
    StaleKeys.Marked stale = StaleKeys.mark(skipped.source(), NewCluster.hex(random.nextLong()));
    NewCluster.Source marked = stale.source();
    Path file = config.dataDirectory().resolve("cluster.db");
    Path kept = storage.exists("cluster.db") ? OldFile.keep(config.dataDirectory()) : null;
    Identity identity;
    try {
      Rejoin.forget(storage);
      identity = NewCluster.write(storage, marked, self, random);
    } catch (IOException e) {
      // The second name would follow the file's later changes.
      if (kept != null && Files.isSameFile(kept, file)) {
        Files.delete(kept);
      }
      throw e;
    }
    if (storage.exists(LostFile.SAVED)) {
      print(LostFile.SAVED + " is kept as " + OldFile.keep(config.dataDirectory(), LostFile.SAVED));
      storage.delete(LostFile.SAVED);
      storage.syncDirectory();
    }
    LostFile.unmark(storage);
    if (kept != null) {
      print("the previous cluster.db is kept as " + kept);
    }
    print(
        "node %d now forms cluster %s alone, with %d keys as of index %d of %s"
            .formatted(
                config.nodeId(),
                NewCluster.hex(identity.clusterId()),
                keys,
                source.index(),
                origin));
    print("revisions continue above " + marked.index() + ", and all earlier watches end");
    if (!skipped.byClock()) {
      print(
          "warning: this machine's clock is wrong, or the clock of an earlier restore was. If the"
              + " old cluster has passed that revision, fencing tokens will repeat. Check the"
              + " clock; if it is wrong, set it and restore again.");
    }
    advice().returnOf(source.membership()).forEach(this::print);
    stale.notes().forEach(this::print);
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
      print("Node " + config.nodeId() + " is a learner, and may lack more changes than a voter.");
    }
    print(
        "A new cluster of this node alone permanently loses every change after index "
            + source.index()
            + " that the other members acknowledged. Check their files first (ralectrl DB check"
            + " FILE): the file with the highest last term, and then the highest index, loses the"
            + " least. Unacknowledged entries at the end of this file will take effect. The old"
            + " members can return only as new nodes; stop any that are"
            + " still running.");
  }

  private static String describe(Member member) {
    return String.format(
        Locale.ROOT,
        "%d:%s:%s:%d%s",
        member.id(),
        member.name(),
        new MemberAddress(member.host(), member.ralePort()),
        member.dstorePort(),
        member.voter() ? "" : " (learner)");
  }

  private void askForClusterId(String id) throws IOException, StartException {
    if (terminal == null) {
      throw refusal(
          "--force-new-cluster needs a confirmation, and there is no terminal to ask on.",
          Hint.sentence(
              "To accept the possible loss, give --confirm " + id + ". Nothing was changed."));
    }
    err.print("raled: Type the id of the cluster to continue, or anything else to cancel: ");
    err.flush();
    String line = terminal.readLine();
    if (line == null || !line.strip().equalsIgnoreCase(id)) {
      throw refusal("that is not the id of the cluster. Nothing was changed.", Hint.NONE);
    }
  }

  private static StartException refusal(String reason, Hint hint) {
    return new StartException(ExitCode.USAGE, reason, hint);
  }

  private void print(String text) {
    err.println("raled: " + text);
  }
}
