package org.rale.raled.startup.rejoin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.RaleConfig;
import org.rale.RaleConfig.Founder;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.FileStorage;
import org.rale.clusterdb.LostFile;
import org.rale.clusterdb.Storage;
import org.rale.raled.io.Hint;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.members.MemberClient;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.startup.rejoin.NotAgreedException.Obstacle;
import org.rale.request.Request;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out {@code raled --rejoin}.
 *
 * <ol>
 *   <li>{@link #prepare} runs before the node starts. It reads what is left of {@code cluster.db}.
 *       If the file is intact and the cluster accepts it, the node starts as usual.
 *   <li>Otherwise it asks the cluster to remove the node. Nothing is changed until that is
 *       committed.
 *   <li>It writes a {@link RejoinNote} that says where the cluster is, and then sets the old file
 *       aside.
 *   <li>The node starts as a new one, and {@link #enter} asks the cluster to add it.
 * </ol>
 *
 * <p>After a crash at any point, the same command continues. Before the third step it finds the old
 * file, and later the note. The cluster then gives the same answers again.
 */
public final class Rejoin {
  private static final Logger log = LoggerFactory.getLogger(Rejoin.class);
  private static final String UNFINISHED_REWRITE = "cluster.db.new";
  private static final int PAUSE_MS = 300;

  /** The timeout of an ADD, within which the node must copy the data. */
  private static final int ADD_TIMEOUT_MS = 600_000;

  private static final int FIRST_ADD_PAUSE_MS = 500;
  private static final int MAX_ADD_PAUSE_MS = 30_000;

  private final RaleConfig config;
  private final List<MemberAddress> given;
  private final Timeouts timeouts;
  private final SecurityContext security;
  private final CountDownLatch stop = new CountDownLatch(1);

  private final CompletableFuture<Void> done = new CompletableFuture<>();
  private boolean anyCluster;
  private boolean needsAgreement;
  private boolean byToken;

  /** The cluster that {@link #enter} asks; null if the node need not be added. */
  private MembershipCheck.@Nullable Verdict toEnter;

  /**
   * How long to wait for the cluster's agreement.
   *
   * @param healthy for a node whose file is undamaged. Without {@link #requireAgreement}, it starts
   *     with that file if no member answers: when all nodes start at once, none can wait for the
   *     others.
   */
  public record Timeouts(Duration normal, Duration healthy) {
    public static final Timeouts DEFAULT =
        new Timeouts(Duration.ofSeconds(20), Duration.ofSeconds(3));
  }

  /**
   * @param given the members to ask; if empty, the ones that the configuration and {@code
   *     cluster.db} name
   * @param settings the security settings for dialling them
   */
  public Rejoin(
      RaleConfig config, List<MemberAddress> given, Timeouts timeouts, SecuritySettings settings) {
    this.config = config;
    this.given = List.copyOf(given);
    this.timeouts = timeouts;
    this.security = new SecurityContext(settings);
  }

  /**
   * Lets the node join the cluster of the given servers even if it belonged to another one. Call it
   * before {@link #prepare}.
   */
  public void allowOtherCluster() {
    anyCluster = true;
  }

  /**
   * Makes {@link #prepare} fail unless the cluster answers, even if the file is intact. For a
   * command whose exit code is its answer.
   */
  public void requireAgreement() {
    needsAgreement = true;
  }

  /** Declares that the node's keys are those of INIT or JOIN, so that hints may advise JOIN. */
  public void assumeTokens() {
    byToken = true;
  }

  /** Completes when the node is a voting member again, or turns out not to need any of this. */
  public CompletableFuture<Void> done() {
    return done;
  }

  /** Applies reloaded settings to later connections. */
  public void configure(SecuritySettings settings) {
    security.configure(settings);
  }

  /**
   * Ends {@link #prepare} or {@link #enter}. No file is changed after that. Any thread may call
   * this.
   */
  public void stop() {
    stop.countDown();
  }

  /**
   * Does everything that comes before the start of the node.
   *
   * @return whether {@link #enter} must be called once the node has started
   * @throws StartException if the node does not rejoin
   */
  public boolean prepare() throws StartException {
    try (FileStorage storage = FileStorage.openForRepair(config.dataDirectory())) {
      LostFile.requireNoConflict(config.dataDirectory());
      LocalData own = LocalData.read(storage, config.dataDirectory(), config.nodeId());
      boolean mustEnter = own.state() != LocalData.State.NOT_OURS && prepare(storage, own);
      if (!mustEnter) {
        done.complete(null);
      }
      return mustEnter;
    } catch (ClusterDbException e) {
      // The directory was refused. A damaged file is a reason to rejoin, not an error.
      boolean busy = e.kind() == ClusterDbException.Kind.LOCKED;
      throw StartException.of(busy ? ExitCode.FAILED : ExitCode.BAD_DATA, e);
    } catch (IOException e) {
      throw new StartException(
          ExitCode.FAILED,
          "data directory " + config.dataDirectory() + " can't be used: " + e.getMessage(),
          Hint.NONE,
          e);
    }
  }

  /**
   * Like {@link #prepare()}, but with the directory already locked. Separate, so that a test can
   * make the storage fail.
   */
  boolean prepare(Storage storage, LocalData own) throws IOException, StartException {
    Optional<RejoinNote> note = RejoinNote.read(storage);
    List<MemberAddress> servers = servers(own, note);
    if (servers.isEmpty()) {
      return noOtherMember(own);
    }
    long clusterId = own.inCluster() ? own.clusterId() : note.map(RejoinNote::clusterId).orElse(0L);
    logState(own, servers);
    MembershipCheck.Verdict verdict;
    try (MemberClient client = MemberClient.standalone(security)) {
      verdict =
          askUntilAgreed(
              new MembershipCheck(own, self(), clusterId, anyCluster, client, servers), own);
    } catch (IOException e) {
      return startWithoutAgreement(own, note, e);
    } catch (StartException e) {
      throw e.exitCode() == ExitCode.USAGE ? unlessOwnClusterWorks(own, servers, e) : e;
    }
    return verdict.isMember() ? keepData(note, verdict) : discardData(storage, own, verdict);
  }

  /**
   * Replaces the hint to give up this node's cluster for that of {@code --server}, if the former
   * still works. The address is then probably wrong.
   */
  private StartException unlessOwnClusterWorks(
      LocalData own, List<MemberAddress> asked, StartException refusal) {
    List<MemberAddress> others =
        WorkingCluster.others(own.membership(), config.nodeId()).stream()
            .filter(member -> !asked.contains(member))
            .toList();
    return WorkingCluster.find(security.settings(), others, config.nodeId(), own.clusterId())
        .map(member ->
            refusal.withHint(
                Hint.sentence(
                    "This node's own cluster still works. To leave it, REMOVE this node there, and"
                        + " add --replace. To stay in it, use --server "
                        + member)))
        .orElse(refusal);
  }

  /** The servers that were given, or else all that are known, without this node. */
  private List<MemberAddress> servers(LocalData own, Optional<RejoinNote> note) {
    if (!given.isEmpty()) {
      return given;
    }
    Set<MemberAddress> servers =
        new LinkedHashSet<>(WorkingCluster.others(own.membership(), config.nodeId()));
    note.ifPresent(it -> servers.addAll(it.servers()));
    for (Founder founder : config.founders()) {
      if (founder.id() != config.nodeId()) {
        servers.add(new MemberAddress(founder.host(), founder.dstorePort()));
      }
    }
    return new ArrayList<>(servers);
  }

  private boolean noOtherMember(LocalData own) throws StartException {
    if (own.isIntact() && own.inCluster()) {
      log.info("nothing to rejoin: node {} is the only member of its cluster", config.nodeId());
      return false;
    }
    if (own.membership().contains(config.nodeId())) {
      throw refusal(
          ExitCode.FAILED,
          "it is the only member of its cluster, so no other node has the data. cluster.db is"
              + " unchanged",
          Hint.clause(
              "\"ralectrl DB check\" says what is readable in it, and raled --restore BACKUP"
                  + " restores a backup"));
    }
    throw refusal(
        ExitCode.USAGE,
        "no member of its cluster is known, neither from cluster_members nor from cluster.db.",
        Hint.sentence("Name one with --server HOST:PORT"));
  }

  private StartException refusal(int exitCode, String reason, Hint hint) {
    return new StartException(
        exitCode, "node " + config.nodeId() + " can't rejoin: " + reason, hint);
  }

  private void logState(LocalData own, List<MemberAddress> servers) {
    String state =
        switch (own.state()) {
          case MISSING -> "there is no cluster.db";
          case INTACT ->
              own.inCluster() ? "cluster.db is intact" : "cluster.db belongs to no cluster yet";
          case DAMAGED -> String.valueOf(own.fault());
          case NOT_OURS -> throw new IllegalStateException("the file belongs to another node");
        };
    log.info("rejoin of node {}: {}; asking {}", config.nodeId(), state, servers);
  }

  private MembershipCheck.Verdict askUntilAgreed(MembershipCheck agreement, LocalData own)
      throws IOException, StartException {
    long began = System.nanoTime();
    String lastReason = "";
    while (true) {
      try {
        return agreement.ask();
      } catch (IOException e) {
        String reason = String.valueOf(e.getMessage());
        if (!reason.equals(lastReason)) {
          log.info("the cluster has not accepted the rejoin yet: {}", reason);
          lastReason = reason;
        }
        if (isStopped(PAUSE_MS)) {
          throw new StartException(
              ExitCode.OK, "stopped while asking the cluster; cluster.db is unchanged");
        }
        Duration time = mayStartAlone(own, e) ? timeouts.healthy() : timeouts.normal();
        if (System.nanoTime() - began >= time.toNanos()) {
          throw e;
        }
      }
    }
  }

  private boolean isStopped(int ms) {
    try {
      return stop.await(ms, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw new IllegalStateException("raled never interrupts this thread", e);
    }
  }

  private boolean mayStartAlone(LocalData own, IOException failure) {
    return !needsAgreement && isUsable(own, failure);
  }

  /** After a restore, two nodes that started with their files would revive the old cluster. */
  private boolean isUsable(LocalData own, IOException failure) {
    return own.isIntact()
        && own.inCluster()
        && !anyCluster
        && Obstacle.of(failure) != Obstacle.NOT_YET_MISSED;
  }

  private boolean startWithoutAgreement(
      LocalData own, Optional<RejoinNote> note, IOException failure) throws StartException {
    String reason = failure.getMessage();
    if (mayStartAlone(own, failure)) {
      log.warn(
          "cluster.db is intact: starting with it, although no member has confirmed it ({})",
          reason);
      return false;
    }
    Obstacle obstacle = Obstacle.of(failure);
    // The others may lack this node's vote, so their majority must not be declared lost.
    String remedy =
        isUsable(own, failure) && (obstacle == Obstacle.NO_LEADER || obstacle == Obstacle.SILENCE)
            ? "Its cluster.db is intact, so start it without --rejoin. If STATUS then advises a"
                + " rejoin, repeat the command"
            : remedy(obstacle, mayBeFirstStart(own, note));
    throw refusal(
        ExitCode.FAILED,
        "the cluster did not agree. Its data is unchanged. (" + reason + ")",
        Hint.sentence(remedy));
  }

  /**
   * Never advises a forced cluster on this node. Its file is unusable or is being given up, and the
   * others may only be out of its reach.
   */
  private String remedy(Obstacle obstacle, boolean mayBeFirstStart) {
    return switch (obstacle) {
      case NOT_YET_MISSED -> "Repeat the command when LIST shows this node offline";
      case ID_ONLINE ->
          "If this node has just stopped, repeat the command. Otherwise keep that member, and give"
              + " this node an unused node_id";
      case ADDRESS -> "Change trusted_networks there as the refusal says, and repeat the command";
      case CREDENTIALS -> CredentialAdvice.afterRefusal(security.settings());
      case HANDSHAKE -> CredentialAdvice.afterHandshake(byToken);
      case NO_LEADER ->
          "Bring a majority of the others up and try again. If too few can return, see \"The"
              + " majority is lost\" in repair/STORE_REPAIR.md";
      case OTHER -> "Correct that, and repeat the command";
      case SILENCE ->
          "Check that a member runs there and can be reached from here, and try again"
              + (mayBeFirstStart ? ". For the first start of a new cluster, omit --rejoin" : "");
    };
  }

  /**
   * Checks that nothing shows an earlier cluster, and that a plain start would wait for the other
   * nodes of {@code cluster_members} instead of founding one alone.
   */
  private boolean mayBeFirstStart(LocalData own, Optional<RejoinNote> note) {
    return given.isEmpty()
        && note.isEmpty()
        && !own.inCluster()
        && own.state() != LocalData.State.DAMAGED;
  }

  /**
   * Keeps {@code cluster.db}. If there is a note, an earlier attempt may have ended before its ADD
   * was done, and left the node as a learner. So the ADD is repeated.
   */
  private boolean keepData(Optional<RejoinNote> note, MembershipCheck.Verdict verdict) {
    log.info(
        "nothing to rejoin: the cluster knows this cluster.db as that of node {}", config.nodeId());
    if (note.isPresent()) {
      toEnter = verdict;
    }
    return note.isPresent();
  }

  private boolean discardData(Storage storage, LocalData own, MembershipCheck.Verdict verdict)
      throws IOException {
    log.info(
        "cluster {} no longer relies on this node's data",
        HexFormat.of().toHexDigits(verdict.clusterId()));
    new RejoinNote(verdict.clusterId(), verdict.servers()).write(storage);
    if (storage.exists(UNFINISHED_REWRITE)) {
      storage.delete(UNFINISHED_REWRITE);
    }
    // A file that is in no cluster is kept: it holds no vote, and no member knows it.
    if (storage.exists(LocalData.FILE) && !(own.isIntact() && !own.inCluster())) {
      Path kept = OldFile.keep(config.dataDirectory());
      storage.delete(LocalData.FILE);
      log.info(
          "file \"{}\" was deleted; its contents are kept in \"{}\"",
          storage.describe(LocalData.FILE),
          kept);
    }
    storage.syncDirectory();
    LostFile.unmark(storage);
    toEnter = verdict;
    return true;
  }

  /** The request that adds this node. */
  private Request.Add self() {
    return new Request.Add(
        config.nodeId(), config.nodeName(), config.host(), config.ralePort(), config.dstorePort());
  }

  /**
   * Deletes the note when the directory gets a cluster of its own, since the node then no longer
   * returns to its former one.
   */
  public static void forget(Storage storage) throws IOException {
    if (storage.exists(RejoinNote.FILE)) {
      storage.delete(RejoinNote.FILE);
    }
  }

  /**
   * Asks the cluster to add this node. Returns once it is a voting member again, or after {@link
   * #stop}.
   */
  public void enter() {
    MembershipCheck.Verdict cluster = Objects.requireNonNull(toEnter, "the node need not be added");
    if (!addUntilStopped(cluster)) {
      return;
    }
    log.info("node {} is a voting member again: rejoined", config.nodeId());
    try {
      // The node holds the directory's lock by now. A note that survives a power failure does no
      // harm.
      Files.deleteIfExists(config.dataDirectory().resolve(RejoinNote.FILE));
    } catch (IOException e) {
      log.warn("could not delete {} from the data directory: {}", RejoinNote.FILE, e.toString());
    }
    done.complete(null);
  }

  private boolean addUntilStopped(MembershipCheck.Verdict cluster) {
    int id = config.nodeId();
    String lastFailure = "";
    try (MemberClient client = MemberClient.standalone(security)) {
      for (int pauseMs = 0;
          !isStopped(pauseMs);
          pauseMs = Math.clamp(2L * pauseMs, FIRST_ADD_PAUSE_MS, MAX_ADD_PAUSE_MS)) {
        for (MemberAddress server : cluster.servers()) {
          try (VerifiedMember member =
              VerifiedMember.connect(client, server, id, cluster.clusterId())) {
            log.info("asking {} to ADD node {}", server, id);
            member.ask(self(), ADD_TIMEOUT_MS);
            return true;
          } catch (StartException | IOException e) {
            String failure = server + ": " + e.getMessage();
            if (!failure.equals(lastFailure)) {
              log.warn("node {} has not been added yet, retrying: {}", id, failure);
              lastFailure = failure;
            }
          }
        }
      }
    }
    return false;
  }
}
