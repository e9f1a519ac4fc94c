package org.rale.pg.store;

import java.io.Closeable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.rale.client.connection.Deadline;
import org.rale.pg.rules.model.AgentInput;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Probed;

/**
 * Asks raled on the other machines which PostgreSQL servers they can reach. Each endpoint has a
 * thread that keeps a connection ready, since a question leaves no time for TLS and a login.
 */
public final class WitnessConnections implements Closeable {
  private static final long PING_MS = 10_000;
  private static final long RECONNECT_MS = 2000;

  /** raled slows down the logins of a host that keeps failing. */
  private static final long MISCONFIGURED_MS = 60_000;

  private static final Probed NO_OPINION = new Probed(List.of(), List.of(), List.of());

  private final Request probe;
  private final List<Witness> witnesses = new ArrayList<>();
  private volatile boolean closed;

  private record Question(Deadline deadline, BlockingQueue<Probed> answers) {}

  /** Begins to connect to the channel's endpoints, without waiting for them. */
  public WitnessConnections(StoreChannel channel, String cluster) {
    probe = new Request.Probe(cluster);
    for (Endpoint endpoint : channel.endpoints()) {
      Witness witness = new Witness(endpoint.copy());
      try {
        Thread.ofPlatform().name("witness").daemon().start(witness);
        witnesses.add(witness);
      } catch (OutOfMemoryError ignored) {
        // A reload at the limit on tasks must not end the agent.
      }
    }
  }

  /**
   * Returns the combined answers that arrive before the deadline. A server is reached if any
   * witness has reached it. Only one thread may call this.
   *
   * @param self the wait ends early once this server is reached and all others have been tried
   */
  public AgentInput.Witnessed ask(String self, Deadline deadline) throws InterruptedException {
    Question question = new Question(deadline, new LinkedBlockingQueue<>());
    for (Witness witness : witnesses) {
      witness.questions.clear();
      witness.questions.add(question);
    }
    Probed view = NO_OPINION;
    int failures = 0;
    for (int answered = 0; answered < witnesses.size(); answered++) {
      Probed answer = question.answers().poll(deadline.leftMs(), TimeUnit.MILLISECONDS);
      if (answer == null) {
        break;
      }
      view = combine(view, answer);
      failures += answer.unreached().contains(self) ? 1 : 0;
      if (view.reached().contains(self) && view.skipped().isEmpty()) {
        break;
      }
    }
    return new AgentInput.Witnessed(
        Set.copyOf(view.reached()), Set.copyOf(view.unreached()), failures);
  }

  private static Probed combine(Probed first, Probed second) {
    Set<String> reached = union(first.reached(), second.reached());
    Set<String> unreached = union(first.unreached(), second.unreached());
    Set<String> skipped = union(first.skipped(), second.skipped());
    unreached.removeAll(reached);
    skipped.removeAll(reached);
    skipped.removeAll(unreached);
    return new Probed(List.copyOf(reached), List.copyOf(unreached), List.copyOf(skipped));
  }

  private static Set<String> union(List<String> first, List<String> second) {
    Set<String> all = new TreeSet<>(first);
    all.addAll(second);
    return all;
  }

  /** Ends the threads and their connections, without waiting for them. */
  @Override
  public void close() {
    closed = true;
    for (Witness witness : witnesses) {
      witness.questions.add(new Question(Deadline.in(Duration.ZERO), new LinkedBlockingQueue<>()));
    }
  }

  private final class Witness implements Runnable {
    final BlockingQueue<Question> questions = new LinkedBlockingQueue<>();
    private final Endpoint endpoint;
    private boolean ready;
    private long idleMs;

    Witness(Endpoint endpoint) {
      this.endpoint = endpoint;
    }

    @Override
    public void run() {
      try (endpoint) {
        while (!closed) {
          Question question = questions.poll(idleMs, TimeUnit.MILLISECONDS);
          if (question == null) {
            // The first probe loads the code on both sides.
            var _ = send(ready ? new Request.Ping() : probe);
          } else if (!question.deadline().isOver()) {
            question.answers().add(send(probe));
          }
        }
      } catch (InterruptedException e) {
        throw new IllegalStateException("nothing interrupts this thread", e);
      }
    }

    /** {@link EndpointCheck} reports the endpoints that fail. */
    private Probed send(Request request) {
      idleMs = PING_MS;
      try {
        if (!ready && endpoint.isLocal()) {
          return NO_OPINION;
        }
        endpoint.connectPatiently();
        Response response = endpoint.ask(request, Endpoint.TIMEOUT);
        ready = true;
        return response instanceof Probed probed ? probed : NO_OPINION;
      } catch (Endpoint.Unusable e) {
        ready = false;
        idleMs = e.misconfigured ? MISCONFIGURED_MS : RECONNECT_MS;
        return NO_OPINION;
      }
    }
  }
}
