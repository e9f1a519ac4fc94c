package org.rale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.FileLostException;
import org.rale.clusterdb.Opening;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/** The embedding program calls the node on threads that it interrupts. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class InterruptTest {
  @TempDir Path data;

  private final List<Response> replies = new CopyOnWriteArrayList<>();

  /** The methods of the transport that were called with a pending interrupt. */
  private final List<String> disturbed = new CopyOnWriteArrayList<>();

  private Rale node;

  @BeforeEach
  void found() throws Exception {
    open((done, size) -> {});
    assertThat(node.processCommand("ADD 1 node1 127.0.0.1 5001 6001")).startsWith("OK");
    assertThat(node.processCommand("PUT color blue")).isEqualTo("OK: blue");
  }

  @AfterEach
  void close() throws Exception {
    node.close();
  }

  private void open(Opening.Progress progress) throws Exception {
    Object transport =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Transport.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("reconnectMs")) {
                return 0;
              }
              if (method.getName().equals("negotiatesVersions")) {
                return false;
              }
              if (Thread.currentThread().isInterrupted()) {
                disturbed.add(method.getName());
              }
              return null;
            });
    RaleConfig config =
        RaleConfig.builder(1, "node1", data)
            .electionTimeoutMs(50, 100)
            .heartbeatIntervalMs(10)
            .requestTimeoutMs(30_000)
            .build();
    node = Rale.init(config, (Transport) transport, progress);
  }

  private void assertStartsAgain() throws Exception {
    open((done, size) -> {});
    assertThat(node.processCommand("GET color")).isEqualTo("OK: blue");
  }

  /** Like a callback that puts the reply into a BlockingQueue. */
  private void accept(Response reply) {
    if (!Thread.currentThread().isInterrupted()) {
      replies.add(reply);
    }
  }

  /** Calls with a pending interrupt, which must not get lost. Returns what the call throws. */
  private Throwable interrupted(ThrowingCallable call) {
    Thread.currentThread().interrupt();
    Throwable thrown = catchThrowable(call);
    assertThat(Thread.interrupted()).isNotEqualTo(thrown instanceof InterruptedException);
    assertThat(disturbed).isEmpty();
    return thrown;
  }

  private void submitEndlessWait() {
    node.submit(new Request.Wait(Bytes.utf8("nothing"), 0), 60_000, this::accept);
  }

  @Test
  void S_18_nodeGoesOnAfterAnyMethodWasCalledOnAnInterruptedThread() throws Exception {
    Map<String, ThrowingCallable> calls =
        Map.of(
            "submit", () -> node.submit(new Request.Ping(), 1000, this::accept),
            "metrics", () -> node.metrics(metrics -> {}),
            "getStatus", node::getStatus,
            "state", node::state,
            "view", node::view,
            "appliedIndex", node::appliedIndex,
            "latestSyncMicros", node::latestSyncMicros,
            "revision", node::revision,
            "hurry", node::hurry);
    calls.forEach((name, call) -> assertThat(interrupted(call)).as(name).isNull());
    assertThat(interrupted(node::quorumProcess)).isNull();
    assertThat(replies).containsExactly(new Response.Pong());
    assertThat(interrupted(node::run)).isInstanceOf(InterruptedException.class);
    assertThat(interrupted(() -> node.processCommand("WAIT nothing")))
        .isInstanceOf(InterruptedException.class);
    assertThat(node.processCommand("PUT color red")).isEqualTo("OK: red");

    Set<String> tried = new HashSet<>(calls.keySet());
    tried.addAll(List.of("quorumProcess", "run", "processCommand"));
    // The other tests call these. runOn and govern only store their argument.
    tried.addAll(List.of("init", "close", "finit", "awaitDisk", "runOn", "govern"));
    assertThat(Arrays.stream(Rale.class.getDeclaredMethods()))
        .filteredOn(method -> Modifier.isPublic(method.getModifiers()))
        .extracting(Method::getName)
        .isSubsetOf(tried);
  }

  @Test
  void S_18_closeAnswersAllRequestsAndUnlocksTheDirectory() throws Exception {
    submitEndlessWait();

    assertThat(interrupted(node::close)).isNull();

    assertThat(replies)
        .singleElement()
        .extracting(reply -> ((Response.Failed) reply).code())
        .isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
    assertThat(interrupted(() -> assertThat(node.awaitDisk(1)).isTrue())).isNull();
    assertStartsAgain();
  }

  @Test
  void S_18_finitAnswersAllRequestsAndUnlocksTheDirectory() throws Exception {
    submitEndlessWait();

    Throwable thrown = interrupted(node::finit);

    assertThat(thrown == null || thrown instanceof InterruptedException).as("%s", thrown).isTrue();
    assertThat(replies).hasSize(1);
    assertStartsAgain();
  }

  @Test
  void S_18_initOpensTheFileAndReportsItsProgressOnTheCallingThread() throws Exception {
    // Enough for a report.
    for (int key = 0; key < 5; key++) {
      node.processCommand("PUT large" + key + " " + "x".repeat(1 << 20));
    }
    node.close();
    assertThatThrownBy(() ->
            open((done, size) -> {
              throw new ArithmeticException();
            }))
        .isInstanceOf(ArithmeticException.class);
    Set<Thread> reporters = new HashSet<>();

    Throwable thrown =
        interrupted(() ->
            open((done, size) -> {
              reporters.add(Thread.currentThread());
              Thread.currentThread().interrupt();
            }));

    assertThat(thrown).isNull();
    assertThat(reporters).containsExactly(Thread.currentThread());
    assertThat(node.processCommand("PUT color red")).isEqualTo("OK: red");
  }

  @Test
  void S_21_dataOfALostFileIsSavedUnderConstantInterrupts() throws Exception {
    Files.delete(data.resolve("cluster.db"));
    Thread caller = Thread.currentThread();
    AtomicBoolean over = new AtomicBoolean();
    Thread pest =
        new Thread(() -> {
          while (!over.get()) {
            caller.interrupt();
            Thread.yield();
          }
        });
    caller.interrupt();
    pest.start();

    Throwable thrown = catchThrowable(node::close);

    over.set(true);
    while (pest.isAlive()) {
      Thread.yield();
    }
    assertThat(Thread.interrupted()).isTrue();
    assertThat(thrown).isInstanceOf(FileLostException.class).hasMessageContaining("has saved");
    assertStartsAgain();
  }
}
