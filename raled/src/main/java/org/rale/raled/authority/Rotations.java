package org.rale.raled.authority;

import java.io.IOException;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.access.Invitations;
import org.rale.access.Need;
import org.rale.access.Users;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.auth.KeyHandler;
import org.rale.raled.auth.Permissions;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.io.Workers;
import org.rale.raled.members.MemberClient;
import org.rale.raled.members.MemberConnection;
import org.rale.raled.members.NodeReport;
import org.rale.raled.security.SecurityContext;
import org.rale.replica.ClusterView;
import org.rale.request.AccessRequest;
import org.rale.request.AccessRequest.RotationStep;
import org.rale.request.AccessRequest.RotationStep.Keys;
import org.rale.request.AccessRequest.RotationStep.Phase;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;
import org.rale.request.Response.Field;
import org.rale.settings.BadValueException;
import org.rale.settings.PemFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out ROTATE, which makes the keys on the disks of former members worthless.
 *
 * <p>One member makes new keys, and takes all members through the {@link Phase}s. Nothing is
 * resumed: after an interruption, the next rotation replaces whatever keys the members have. Of two
 * concurrent ones, a member follows the one whose keys it was last told to trust. Since both visit
 * the members in the same order, neither retires keys that the other has put to use.
 */
public final class Rotations implements KeyHandler, AutoCloseable {
  /**
   * The field of STATUS that says current, rotating, or exposed if a former member has the keys.
   */
  static final String FIELD = "cluster_keys";

  private static final Logger log = LoggerFactory.getLogger(Rotations.class);
  private static final int STEP_MS = 30_000;
  private static final int MAX_WAITING = 8;

  /** Reads the node's TLS files and secrets again. */
  public interface Reloader {
    /** Returns why the files are not in force, if they are not. */
    Optional<String> reloadKeys();
  }

  private final ClusterReader cluster;
  private final SecurityContext security;
  private final Supplier<Users> users;

  /** A rotation waits for steps, so they have a thread of their own. */
  private final ThreadPoolExecutor rotations = Workers.pool("rale-rotation", 1, MAX_WAITING);

  private final ThreadPoolExecutor steps = Workers.pool("rale-rotation-step", 1, MAX_WAITING);
  private final RotationParticipant participant = new RotationParticipant();
  private final DeferredRotation deferred =
      new DeferredRotation(
          System::nanoTime, this::retryInAMinute, () -> state().equals("exposed"), this::catchUp);
  private volatile Optional<KeyFiles> files = Optional.empty();
  private volatile long formerMembersAtRotation;
  private volatile @Nullable ClusterView view;

  /**
   * @param node answers STATUS with all of the daemon's fields
   * @param users as this node knows them
   */
  public Rotations(RequestHandler node, SecurityContext security, Supplier<Users> users) {
    this.cluster = new ClusterReader(node, security);
    this.security = security;
    this.users = users;
  }

  public void reloadWith(Reloader next) {
    participant.reloadWith(next);
  }

  /** Applies reloaded settings. */
  public void configure(NodeConfig config) {
    files = KeyFiles.of(config);
    formerMembersAtRotation = files.map(KeyFiles::formerMembers).orElse(0L);
  }

  /** Returns the fields for STATUS, without blocking. */
  public List<Field> fields() {
    return files.isEmpty() ? List.of() : List.of(Field.of(FIELD, state()));
  }

  private String state() {
    ClusterView now = view;
    if (security.settings().secrets().size() > 1) {
      return "rotating";
    }
    List<Member> members = now == null ? List.of() : now.membership().members();
    int highestId = members.stream().mapToInt(Member::id).max().orElse(0);
    return formerMembers(users.get(), highestId, members.size()) > formerMembersAtRotation
        ? "exposed"
        : "current";
  }

  /** JOIN gives each machine the next ID, and with it the keys. */
  private static long formerMembers(Users users, int highestId, int members) {
    return (long) Math.max(users.invitations().lastNodeId(), highestId) - members;
  }

  /** Tells the caller of a failed ADD the way back for a node that a rotation has locked out. */
  public Response explainAdd(Request.Add add, Response reply) {
    int nodeId = add.id();
    Location at = new Location(add.host(), add.ralePort(), add.dstorePort());
    ClusterView now = view;
    if (formerMembersAtRotation > 0
        && now != null
        && !now.membership().contains(nodeId)
        // The hint would have a member's data moved away.
        && now.membership().members().stream()
            .noneMatch(member -> member.location().clashesWith(at))
        // JOIN counts the IDs up, so a higher one is a new node's.
        && nodeId <= users.get().invitations().lastNodeId()
        && reply instanceof Failed failed
        && (failed.code() == ErrorCode.NODE_UNREACHABLE
            || failed.code() == ErrorCode.MEMBERSHIP_REFUSED)) {
      String hint =
          failed.hint()
              + ". A removed node cannot return with ADD, because the cluster has rotated its keys:"
              + " stop it, move its configuration, tls directory and data away, and run ralectrl"
              + " JOIN there with a token from ralectrl TOKEN";
      return new Failed(
          failed.code(), failed.message(), failed.detail(), hint, 0, failed.servers());
    }
    return reply;
  }

  /** Notes when a member leaves. Called on the node's loop. */
  public void viewChanged(ClusterView next) {
    ClusterView before = view;
    view = next;
    if (before != null
        && files.isPresent()
        && before.membership().members().stream()
            .anyMatch(member -> !next.membership().contains(member.id()))) {
      deferred.memberLeft();
    }
  }

  private void retryInAMinute(Runnable task) {
    CompletableFuture.delayedExecutor(1, TimeUnit.MINUTES)
        .execute(() -> {
          if (!offer(rotations, task) && !rotations.isShutdown()) {
            retryInAMinute(task);
          }
        });
  }

  /**
   * The leader rotates after a removal if the client has not. It leaves an interrupted rotation to
   * the administrator, because each attempt would add a secret.
   *
   * @return false if this node may not try now
   */
  private boolean catchUp() {
    ClusterView now = Objects.requireNonNull(view);
    if (now.leaderId() != now.self().nodeId() || isAnyoneJoining(now)) {
      return false;
    }
    try {
      if (cluster.survey().reports().values().stream()
          .allMatch(report -> report.text(FIELD).equals("exposed"))) {
        var _ = rotate(/* force= */ false);
      }
    } catch (RefusalException e) {
      log.warn("a former member's keys are still valid, because {}", e.failure().text());
    }
    return true;
  }

  private boolean isAnyoneJoining(ClusterView now) {
    Invitations valid = users.get().invitations().validAt(System.currentTimeMillis());
    return now.candidates().stream().anyMatch(node -> node.incarnation() == 0)
        || !valid.withoutOutsiders(now.membership()::contains).equals(valid);
  }

  @Override
  public void submit(
      Caller caller, SocketAddress from, AccessRequest request, Consumer<AccessResponse> reply) {
    boolean isStep = request instanceof RotationStep;
    if (!offer(isStep ? steps : rotations, () -> reply.accept(carryOut(caller, request)))) {
      reply.accept(new AccessResponse.Refused(Access.BUSY));
    }
  }

  private static boolean offer(Executor thread, Runnable task) {
    try {
      thread.execute(FatalErrors.guarded(task));
      return true;
    } catch (RejectedExecutionException _) {
      return false;
    }
  }

  private AccessResponse carryOut(Caller caller, AccessRequest request) {
    try {
      if (request instanceof RotationStep step) {
        if (!caller.equals(Caller.NODE)) {
          throw new RefusalException(
              ErrorCode.FORBIDDEN, "only a member may send new keys", "run ralectrl ROTATE");
        }
        return new AccessResponse.Done(participant.apply(step, files()));
      }
      var _ = files();
      // The users that a cut-off node knows may be old.
      Failed forbidden = Permissions.refusal(caller, new Need.Admin(), cluster.read().users());
      if (forbidden != null) {
        throw new RefusalException(forbidden);
      }
      return new AccessResponse.Done(rotate(((AccessRequest.Rotate) request).force()));
    } catch (RefusalException e) {
      return new AccessResponse.Refused(e.failure());
    }
  }

  private KeyFiles files() throws RefusalException {
    return files.orElseThrow(() ->
        new RefusalException(
            ErrorCode.NOT_SUPPORTED,
            "ROTATE needs the files and settings of INIT or JOIN",
            "operate/SECURITY.md says how to rotate credentials by hand"));
  }

  private String rotate(boolean force) throws RefusalException {
    KeyFiles own = files();
    if (security.settings().allowPlain()) {
      throw new RefusalException(
          ErrorCode.FORBIDDEN,
          "with allow_plain, the new keys could be sent in plain text",
          "remove that setting, and run ralectrl ROTATE");
    }
    Users known = cluster.read().users();
    MemberSurvey survey = cluster.survey();
    List<NodeInfo> members = requireAll(survey);
    try (MemberClient client = MemberClient.standalone(security)) {
      StringBuilder inventories = new StringBuilder();
      for (NodeInfo member : members) {
        inventories.append(ask(client, member, new RotationStep(Phase.CHECK, null)));
      }
      List<X509Certificate> kept =
          ClientCertificates.parse(own.directory(), inventories.toString())
              .toKeep(known, cluster, force);
      revokeOutsiders(members);
      Keys keys;
      synchronized (KeyFiles.LOCK) {
        keys =
            own.makeSuccessor(
                kept, formerMembers(known, survey.highestId(), members.size()), force);
      }
      for (Phase phase : List.of(Phase.TRUST, Phase.USE, Phase.RETIRE)) {
        for (NodeInfo member : members) {
          var _ = ask(client, member, new RotationStep(phase, keys));
        }
        requireUnchanged(members);
      }
      List<X509Certificate> chain = new PemFile(own.directory(), keys.chain()).certificates();
      log.info("rotated the certificate authority and the secret on all members");
      return "the certificate authority and the secret were replaced on all members. Clients can use their ca.crt until %s, but should get %s: until they do, a former member could pose as a server to them"
          .formatted(
              LocalDate.ofInstant(chain.getLast().getNotAfter().toInstant(), ZoneOffset.UTC),
              own.directory().resolve("ca.crt"));
    } catch (IOException | BadValueException e) {
      throw RefusalException.unusableKeys(e);
    }
  }

  /**
   * A machine that has claimed a token could repeat its JOIN, and so get the new keys. It would
   * also return under an ID that this rotation counts as a former member's, and hide the next
   * removal.
   */
  private void revokeOutsiders(List<NodeInfo> members) throws RefusalException {
    ClusterReader.Document document = cluster.read();
    Invitations all = document.users().invitations();
    Invitations kept = all.withoutOutsiders(id -> members.stream().anyMatch(m -> m.id() == id));
    try {
      if (!kept.equals(all)) {
        cluster.store(document, kept);
      }
    } catch (RefusalException e) {
      throw e.failure().code() == ErrorCode.REVISION_MISMATCH
          ? new RefusalException(Access.BUSY)
          : e;
    }
  }

  /**
   * Returns the members in the order of their IDs. One that missed a rotation would be locked out.
   */
  private List<NodeInfo> requireAll(MemberSurvey survey) throws RefusalException {
    if (survey.members().stream().noneMatch(this::isSelf)) {
      throw new RefusalException(
          ErrorCode.MEMBERSHIP_REFUSED,
          "this node is not a member",
          "run ralectrl ROTATE on a member");
    }
    for (NodeInfo member : survey.members()) {
      NodeReport report = survey.reports().get(member.id());
      if (report == null) {
        throw new RefusalException(
            ErrorCode.NODE_UNREACHABLE,
            member.name() + " does not answer, and could not return after a rotation",
            survey.isDown(member)
                ? "start it or REMOVE it, and run ralectrl ROTATE"
                : "other members still hear it: check its network, and run ralectrl ROTATE");
      } else if (report.text(FIELD).isEmpty()) {
        throw new RefusalException(
            ErrorCode.MEMBERSHIP_REFUSED,
            member.name() + " lacks the settings of INIT or JOIN",
            "give it those settings, and run ralectrl ROTATE");
      }
    }
    return survey.members().stream().sorted(Comparator.comparingInt(NodeInfo::id)).toList();
  }

  private void requireUnchanged(List<NodeInfo> before) throws RefusalException {
    var _ = cluster.read();
    if (!identities(cluster.ownReport().members()).equals(identities(before))) {
      throw new RefusalException(
          ErrorCode.MEMBERSHIP_REFUSED,
          "the members have changed during the rotation",
          "run ralectrl ROTATE again; if a new member does not answer then, let it JOIN with"
              + " --replace");
    }
  }

  private static Set<Long> identities(List<NodeInfo> members) {
    return members.stream().map(NodeInfo::incarnation).collect(Collectors.toSet());
  }

  private boolean isSelf(NodeInfo member) {
    ClusterView now = view;
    return now != null && member.id() == now.self().nodeId();
  }

  private String ask(MemberClient client, NodeInfo member, RotationStep step)
      throws RefusalException {
    Failed failure;
    try {
      if (isSelf(member)) {
        return participant.apply(step, files());
      }
      try (MemberConnection connection =
          MemberConnection.await(client.connect(MemberSurvey.address(member), STEP_MS))) {
        AccessResponse response = MemberConnection.await(connection.ask(step, STEP_MS));
        if (response instanceof AccessResponse.Done done) {
          return done.message();
        }
        failure = ((AccessResponse.Refused) response).failure();
      }
    } catch (RefusalException e) {
      failure = e.failure();
    } catch (IOException e) {
      failure =
          Failed.of(ErrorCode.NODE_UNREACHABLE, String.valueOf(e.getMessage()), "check that node");
    }
    throw new RefusalException(
        new Failed(
            ErrorCode.MEMBERSHIP_REFUSED,
            "the rotation has stopped at " + member.name() + ": " + failure.message(),
            failure.detail(),
            failure.hint() + "; then run ralectrl ROTATE again",
            0));
  }

  @Override
  public void close() {
    rotations.shutdown();
    steps.shutdown();
  }
}
