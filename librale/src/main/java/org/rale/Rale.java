package org.rale;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.FileLostException;
import org.rale.clusterdb.FileStorage;
import org.rale.clusterdb.Opening;
import org.rale.clusterdb.Salvage;
import org.rale.protocol.CommandParser;
import org.rale.protocol.Form;
import org.rale.protocol.ParsedLine;
import org.rale.protocol.ReplyRenderer;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;
import org.rale.replica.ClusterView;
import org.rale.replica.Replica;
import org.rale.replica.ReplicaInput;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * A RALE node that runs inside this process. All methods are safe to call from any thread.
 *
 * <p>The node works only in turns. Give them to an event loop with {@link #runOn}, as the daemon
 * does, keep one thread in {@link #run}, or call {@link #quorumProcess} every few milliseconds.
 * {@link #processCommand} also takes turns while it waits.
 *
 * <p>An interrupt never harms the node. It ends the wait of a method that declares {@link
 * InterruptedException}. All others do their work, and leave the interrupt status set.
 */
public final class Rale implements AutoCloseable {
  private final RaleConfig config;
  private final FileStorage storage;
  private final Engine engine;
  private final CommandParser parser;
  private final int tickMs;
  private final AtomicBoolean released = new AtomicBoolean();
  private volatile boolean hurried;

  private Rale(
      RaleConfig config, FileStorage storage, Engine engine, CommandParser parser, int tickMs) {
    this.config = config;
    this.storage = storage;
    this.engine = engine;
    this.parser = parser;
    this.tickMs = tickMs;
  }

  /**
   * Opens or creates the cluster.db of a node that is a cluster by itself. It opens no port.
   *
   * @throws IllegalArgumentException if the founders or the file name other members, which only a
   *     {@link Transport} could reach
   * @throws ClusterDbException if the file is damaged, belongs to another node or is in use
   * @throws IOException if the data directory or the file can't be used
   */
  public static Rale init(RaleConfig config) throws IOException, ClusterDbException {
    String needsTransport = "node " + config.nodeId() + " has peers: call init with a Transport";
    if (config.founders().stream().anyMatch(founder -> founder.id() != config.nodeId())) {
      throw new IllegalArgumentException(needsTransport);
    }
    NoPeers transport = new NoPeers();
    Rale rale = init(config, transport);
    if (transport.wasGivenPeers()) {
      rale.close();
      throw new IllegalArgumentException(needsTransport);
    }
    return rale;
  }

  /**
   * Opens the node's cluster.db, or creates it, and starts to communicate with the other nodes.
   *
   * @throws ClusterDbException if the file is damaged, belongs to another node or is in use
   * @throws IOException if the data directory or the file can't be used
   */
  public static Rale init(RaleConfig config, Transport transport)
      throws IOException, ClusterDbException {
    return init(config, transport, (_, _) -> {});
  }

  /**
   * Does the same as {@link #init(RaleConfig, Transport)}, and reports how much of the file has
   * been read.
   *
   * @param progress called now and then, on the calling thread
   */
  public static Rale init(RaleConfig config, Transport transport, Opening.Progress progress)
      throws IOException, ClusterDbException {
    CommandParser parser = parser(config);
    SecureRandom seed = new SecureRandom();
    NodeSettings settings = NodeSettings.of(config, transport.reconnectMs());
    String thread = "rale-open-" + config.nodeId();
    FileStorage storage =
        new Uninterrupted().call(thread, () -> FileStorage.open(config.dataDirectory()));
    boolean interrupted = false;
    try {
      Uninterrupted reading = new Uninterrupted();
      Opening opening =
          new Opening(
              settings.replica().raft().trailingBytes(),
              HeapBudget.ofProcess().openingBytes(),
              settings.replica().history(),
              (done, size) -> reading.onCaller(() -> progress.read(done, size)));
      ClusterDb.Opened opened =
          reading.call(thread, () -> ClusterDb.open(storage, config.nodeId(), seed, opening));
      // The transport may use channels.
      interrupted = Thread.interrupted();
      Engine engine =
          new Engine(settings, opened, new SplittableRandom(seed.nextLong()), transport);
      engine.start();
      return new Rale(config, storage, engine, parser, settings.tickMs());
    } catch (Throwable e) {
      storage.close();
      throw e;
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** The embedding program chooses the version of jackson-core. */
  private static CommandParser parser(RaleConfig config) {
    try {
      return new CommandParser(config.maxValueBytes());
    } catch (NoSuchMethodError | NoClassDefFoundError e) {
      throw new IllegalStateException("librale needs jackson-core 3.0 or later: " + e, e);
    }
  }

  /**
   * Takes one turn, without blocking.
   *
   * @return false if there was nothing to do, or if another thread is taking a turn
   * @throws IllegalStateException if the node has failed; it can't be used any more
   */
  public boolean quorumProcess() {
    return engine.turn();
  }

  /**
   * Takes turns until {@link #finit} or {@link #close} ends the node.
   *
   * @throws InterruptedException between two turns; the node remains open
   * @throws IllegalStateException if the node has failed; it can't be used any more
   */
  public void run() throws InterruptedException {
    while (!engine.isStopped()) {
      // A busy node never waits.
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      if (!engine.turn()) {
        engine.await();
      }
    }
  }

  /**
   * Leaves all further turns to an event loop, and returns at once. Call it once, in place of
   * {@link #run}. That loop must not call methods that wait: {@link #processCommand}, {@link
   * #finit} and {@link #close}.
   */
  public void runOn(Scheduler scheduler) {
    engine.runOn(scheduler);
  }

  /** Makes the buffers of a server part of this node's budget. */
  public void govern(ClientMemory memory) {
    engine.govern(memory);
  }

  /**
   * Carries out one line of the text or JSON protocol, and waits for the reply until the request
   * times out.
   *
   * @param line without the line end
   * @return the reply in the same protocol
   * @throws InterruptedException if the wait is interrupted; the request may still take effect
   * @throws IllegalStateException if the node has failed; it can't be used any more
   */
  public String processCommand(String line) throws InterruptedException {
    ParsedLine parsed = parser.parse(line.getBytes(StandardCharsets.UTF_8));
    return text(
        switch (parsed) {
          case ParsedLine.Parsed request -> ReplyRenderer.render(form(request), carryOut(request));
          case ParsedLine.Rejected rejected -> ReplyRenderer.render(rejected);
          case ParsedLine.Answered answered -> ReplyRenderer.render(answered);
          case ParsedLine.Access _,
              ParsedLine.WithLogin _,
              ParsedLine.Quit _,
              ParsedLine.Reserve _ ->
              ReplyRenderer.render(
                  parsed.form(),
                  Failed.of(
                      ErrorCode.NOT_SUPPORTED,
                      "a node inside a program has no users and no connections",
                      "every caller has all rights"));
        });
  }

  private Response carryOut(ParsedLine.Parsed line) throws InterruptedException {
    CompletableFuture<Response> reply = new CompletableFuture<>();
    submit(line.request(), line.timeoutMs().orElse(config.requestTimeoutMs()), reply::complete);
    return engine.await(reply);
  }

  private static Form form(ParsedLine.Parsed request) {
    return request.form();
  }

  private static String text(byte[] line) {
    return new String(line, StandardCharsets.UTF_8);
  }

  /**
   * Submits a request without waiting for the reply.
   *
   * @param timeoutMs how long the request may take, in milliseconds
   * @param reply called once, on the thread that takes a turn or ends the node, or on the calling
   *     thread if the request is refused at once. It must not block. If the node fails, the reply
   *     comes when {@link #finit} or {@link #close} ends it
   */
  public void submit(Request request, int timeoutMs, Consumer<Response> reply) {
    submit(ReplicaInput.Submit.ALONE, request, timeoutMs, reply);
  }

  /**
   * Submits one of several requests that belong together, without waiting for the reply. Changes
   * and single-key reads with the same connection number run concurrently, but get the replies that
   * they would get if they ran one by one. The replies may arrive in any order.
   *
   * @param connection a positive number of your choice, or 0 if the request belongs to no others
   * @param timeoutMs how long the request may take, in milliseconds
   * @param reply as for {@link #submit(Request, int, Consumer)}
   * @throws IllegalArgumentException if {@code connection} is negative
   */
  public void submit(long connection, Request request, int timeoutMs, Consumer<Response> reply) {
    if (connection < 0) {
      // A leader would take a negative number for a damaged message and close the link.
      throw new IllegalArgumentException("invalid connection number: " + connection);
    }
    Failed refusal = Bounds.refuse(request, config.maxValueBytes());
    if (refusal == null) {
      engine.submit(connection, request, timeoutMs, reply);
    } else {
      engine.refused(request, refusal);
      reply.accept(refusal);
    }
  }

  /**
   * Asks for this node's metrics. Never blocks, and needs no leader.
   *
   * @param callback called once after the next turn, on the thread that took it; never, if the node
   *     ends or fails before, or if 64 others wait. It must not block
   */
  public void metrics(Consumer<NodeMetrics> callback) {
    engine.metrics(callback);
  }

  /**
   * Returns this node's own view of itself and the cluster, as the text protocol's reply to STATUS.
   */
  public String getStatus() {
    Response status = engine.ask(Replica::status);
    return text(ReplyRenderer.render(new Form.Text(new Request.Status()), status));
  }

  /** Returns this node's own state, as a record. */
  public RaleState state() {
    return engine.ask(this::state);
  }

  private RaleState state(Replica replica) {
    RaftStatus raft = replica.raftStatus();
    boolean leads = raft.role() == Role.LEADER;
    boolean votes = raft.membership().isVoter(config.nodeId());
    long silence = (long) raft.silentTicks() * tickMs;
    long timeout = (long) raft.timeoutTicks() * tickMs;
    return new RaleState(
        raft.term(),
        raft.votedFor(),
        raft.leaderId(),
        replica.role(),
        raft.lastIndex(),
        raft.lastTerm(),
        raft.commitIndex(),
        raft.appliedIndex(),
        raft.leaderId() < 0 ? -1 : leads ? 0 : silence,
        leads || !votes ? -1 : Math.max(0, timeout - silence));
  }

  /**
   * Returns the cluster as this node sees it: the members, the nodes to keep links to, and the
   * leader.
   */
  public ClusterView view() {
    return engine.view();
  }

  /**
   * Returns the revision of this node's table: the log index up to which it has all changes.
   * Returns at once, with the value of the last finished turn or of the last reply.
   */
  public long appliedIndex() {
    return engine.appliedIndex();
  }

  /**
   * Returns how long each of the last 32 batches of writes took to become durable, in microseconds
   * and in no order. Never blocks.
   */
  public long[] latestSyncMicros() {
    return engine.latestSyncMicros();
  }

  /**
   * Returns {@link org.rale.dstore.DStore#revision} of this node's table. It is at least as recent
   * as an {@link #appliedIndex} that was read before.
   */
  public long revision() {
    return engine.revision();
  }

  /**
   * Shuts the node down in an orderly way:
   *
   * <ol>
   *   <li>It hands over leadership and answers the requests in progress. This may take up to four
   *       times the maximum election timeout.
   *   <li>Requests that still have no reply get UNKNOWN_OUTCOME.
   *   <li>It closes cluster.db. If the disk hangs, this takes as long again and a second, and the
   *       directory stays locked.
   * </ol>
   *
   * Does nothing if the node has already ended.
   *
   * @throws FileLostException as for {@link #close}
   * @throws InterruptedException if step 1 is interrupted; steps 2 and 3 are done all the same
   * @throws IllegalStateException if the node fails meanwhile; steps 2 and 3 are done all the same
   */
  public void finit() throws InterruptedException, IOException {
    if (engine.isStopped()) {
      return;
    }
    long patience = 4L * config.electionTimeoutMaxMs();
    boolean cutShort = false;
    try {
      engine.leave();
      long until = System.nanoTime() + patience * 1_000_000;
      while (!hurried && !engine.ask(Replica::mayEnd) && System.nanoTime() < until) {
        if (!engine.turn()) {
          engine.await();
        }
      }
    } catch (InterruptedException _) {
      // If end() throws, only the status can tell the caller of the interrupt.
      Thread.currentThread().interrupt();
      cutShort = true;
    } finally {
      // Also do this when the node fails meanwhile, so that every request gets a reply.
      end(patience);
    }
    if (cutShort && Thread.interrupted()) {
      throw new InterruptedException();
    }
  }

  /**
   * Makes {@link #finit} skip the wait in its first step, whether it is already running or called
   * later. Returns at once.
   */
  public void hurry() {
    hurried = true;
  }

  /**
   * Ends the node at once, without handing over leadership. Acknowledged data is already durable.
   * Requests that still have no reply get UNKNOWN_OUTCOME. If the disk hangs, this gives up after a
   * second, and the directory stays locked; see {@link #awaitDisk}.
   *
   * @throws FileLostException if cluster.db was removed or changed while the node ran. This call
   *     has then tried to save the node's data, waiting for disk space if necessary, and the
   *     message says where
   * @throws IOException if the data directory can't be closed
   */
  @Override
  public void close() throws IOException {
    end(0);
  }

  private void end(long patienceMs) throws IOException {
    // While the disk thread may write, the directory must stay locked. Otherwise the thread could
    // overwrite the file of the directory's next owner.
    if (!engine.isStopped() && engine.stop(patienceMs + 1000)) {
      release();
    }
  }

  /**
   * Completes a {@link #close} or {@link #finit} that gave up on a slow disk.
   *
   * @param timeoutMs how much longer to wait, in milliseconds
   * @return whether cluster.db has had its last check and the directory is unlocked
   * @throws FileLostException as for {@link #close}
   * @throws IllegalStateException if the node was not ended
   */
  public boolean awaitDisk(long timeoutMs) throws InterruptedException, IOException {
    if (!engine.isStopped()) {
      throw new IllegalStateException("call close or finit first");
    }
    boolean ended = engine.awaitDisk(timeoutMs);
    if (ended) {
      release();
    }
    return ended;
  }

  private void release() throws IOException {
    if (released.getAndSet(true)) {
      return;
    }
    if (!(engine.failure() instanceof FileLostException loss)) {
      storage.close();
      return;
    }
    try {
      storage.close();
    } catch (IOException _) {
      // The descriptors may be as stale as the file's. The data must be saved all the same.
    }
    Salvage salvage = engine.ask(Replica::salvage);
    String outcome =
        new Uninterrupted()
            .call(
                "rale-save-" + config.nodeId(),
                () -> salvage.save(config.dataDirectory(), new SecureRandom(), new SalvagePause()));
    throw new FileLostException(loss.getMessage() + ". " + outcome);
  }
}
