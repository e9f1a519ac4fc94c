package org.rale.ralectrl.lock;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.rale.client.output.ExitCode;
import org.rale.owner.CFunction;
import org.rale.proc.CallerEnvironment;

/** Starts a process through the C library, which can pass on descriptors and any bytes. */
final class PosixSpawn {
  /** Since glibc 2.34. */
  private static final String CLOSE_FROM = "posix_spawn_file_actions_addclosefrom_np";

  /** More than any of the C library's opaque structures needs; the largest has 336 bytes. */
  private static final int STRUCTURE_BYTES = 1024;

  private static final short POSIX_SPAWN_SETSIGDEF = 4;
  private static final short POSIX_SPAWN_SETSIGMASK = 8;
  private static final int EINTR = 4;
  private static final int FIRST_AFTER_STREAMS = 3;

  private PosixSpawn() {}

  static PosixSpawn load() throws IOException {
    if (CFunction.find(CLOSE_FROM).isEmpty()) {
      throw new IOException(
          "could not use the C library, which must be glibc 2.34 or later: it lacks " + CLOSE_FROM);
    }
    return new PosixSpawn();
  }

  /**
   * Starts a program of the PATH with the streams of this one. Each character of the strings stands
   * for one byte.
   *
   * @param descriptors those that stay open. All others are closed, including any that another
   *     thread opens meanwhile, such as a connection to raled
   * @param piped whether the standard input is a pipe from {@link Process#getOutputStream} instead
   */
  Process start(
      List<String> words, Map<String, String> environment, List<Integer> descriptors, boolean piped)
      throws IOException {
    if (!piped) {
      return child(spawn(words, environment, descriptors, 0), OutputStream.nullOutputStream());
    }
    int[] ends = pipe();
    try {
      // Java has no stream for a bare descriptor.
      OutputStream input = new FileOutputStream("/proc/self/fd/" + ends[1]);
      try {
        return child(spawn(words, environment, descriptors, ends[0]), input);
      } catch (IOException e) {
        input.close();
        throw e;
      }
    } finally {
      for (int end : ends) {
        var _ = CFunction.named("close").call(end);
      }
    }
  }

  private static int[] pipe() throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment ends = arena.allocate(JAVA_INT, 2);
      CFunction.named("pipe").callChecked(ends.address());
      return ends.toArray(JAVA_INT);
    }
  }

  /**
   * Returns the process ID.
   *
   * @param input the descriptor that becomes the standard input
   */
  private static int spawn(
      List<String> words, Map<String, String> environment, List<Integer> descriptors, int input)
      throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long actions = arena.allocate(STRUCTURE_BYTES, Long.BYTES).address();
      long attributes = arena.allocate(STRUCTURE_BYTES, Long.BYTES).address();
      MemorySegment signals = arena.allocate(STRUCTURE_BYTES, Long.BYTES);
      MemorySegment pid = arena.allocate(JAVA_INT);
      call("posix_spawn_file_actions_init", actions);
      if (input != 0) {
        call("posix_spawn_file_actions_adddup2", actions, input, 0);
      }
      int end = descriptors.isEmpty() ? FIRST_AFTER_STREAMS : Collections.max(descriptors) + 1;
      for (int descriptor = FIRST_AFTER_STREAMS; descriptor < end; descriptor++) {
        if (!descriptors.contains(descriptor)) {
          call("posix_spawn_file_actions_addclose", actions, descriptor);
        }
      }
      call(CLOSE_FROM, actions, end);
      // glibc would leave its own signals, 32 and 33, ignored. sigaddset refuses them.
      signals.set(JAVA_LONG, 0, 3L << 31);
      call("posix_spawnattr_init", attributes);
      call("posix_spawnattr_setsigdefault", attributes, signals.address());
      // Otherwise the process would get this thread's mask, in which Java has blocked QUIT.
      signals.set(JAVA_LONG, 0, CallerEnvironment.blockedSignals());
      call("posix_spawnattr_setsigmask", attributes, signals.address());
      call("posix_spawnattr_setflags", attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
      List<String> entries =
          environment.entrySet().stream()
              .map(each -> each.getKey() + "=" + each.getValue())
              .toList();
      call(
          "posix_spawnp",
          pid.address(),
          string(arena, words.getFirst()),
          actions,
          attributes,
          array(arena, words),
          array(arena, entries));
      call("posix_spawn_file_actions_destroy", actions);
      return pid.get(JAVA_INT, 0);
    }
  }

  private static Process child(int pid, OutputStream input) {
    Child child = new Child(pid, input);
    Thread.ofPlatform().name("ralectrl-reaper").daemon().start(child::reap);
    return child;
  }

  private static long string(Arena arena, String raw) {
    return arena.allocateFrom(raw, ISO_8859_1).address();
  }

  /** Returns the address of an array that ends with a null pointer. */
  private static long array(Arena arena, List<String> strings) {
    long[] pointers = new long[strings.size() + 1];
    for (int i = 0; i < strings.size(); i++) {
      pointers[i] = string(arena, strings.get(i));
    }
    return arena.allocateFrom(JAVA_LONG, pointers).address();
  }

  /** These functions return the error number, and do not set errno. */
  private static void call(String name, long... arguments) throws IOException {
    CFunction function = CFunction.named(name);
    int error = function.call(arguments).value();
    if (error != 0) {
      throw function.failure(error);
    }
  }

  private static final class Child extends Process {
    private static final int SIGNAL_MASK = 0x7f;

    private final int pid;
    private final OutputStream input;
    private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();

    Child(int pid, OutputStream input) {
      this.input = input;
      this.pid = pid;
    }

    void reap() {
      CFunction waitpid = CFunction.named("waitpid");
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment found = arena.allocate(JAVA_INT);
        CFunction.Result result;
        do {
          result = waitpid.call(pid, found.address(), 0);
        } while (result.value() < 0 && result.errno() == EINTR);
        if (result.value() < 0) {
          exitCode.complete(ExitCode.LOCK_FAILED);
          return;
        }
        int status = found.get(JAVA_INT, 0);
        int signal = status & SIGNAL_MASK;
        exitCode.complete(signal == 0 ? status >> Byte.SIZE : ExitCode.SIGNAL_BASE + signal);
      }
    }

    @Override
    public long pid() {
      return pid;
    }

    @Override
    public boolean isAlive() {
      return !exitCode.isDone();
    }

    @Override
    public CompletableFuture<Process> onExit() {
      return exitCode.thenApply(code -> this);
    }

    @Override
    public int waitFor() {
      return exitCode.join();
    }

    @Override
    public int exitValue() {
      if (isAlive()) {
        throw new IllegalThreadStateException("the process has not exited");
      }
      return exitCode.join();
    }

    /** Sends KILL. */
    @Override
    public void destroy() {
      if (isAlive()) {
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
      }
    }

    @Override
    public OutputStream getOutputStream() {
      return input;
    }

    @Override
    public InputStream getInputStream() {
      return InputStream.nullInputStream();
    }

    @Override
    public InputStream getErrorStream() {
      return InputStream.nullInputStream();
    }
  }
}
