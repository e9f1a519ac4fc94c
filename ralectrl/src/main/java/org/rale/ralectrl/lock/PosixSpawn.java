package org.rale.ralectrl.lock;

import com.sun.jna.Function;
import com.sun.jna.Memory;
import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.StringArray;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.rale.client.output.ExitCode;
import org.rale.owner.NativeDirectory;

/** Starts a process through the C library, which can pass on descriptors and any bytes. */
final class PosixSpawn {
  /** Since glibc 2.34. */
  private static final String CLOSE_FROM = "posix_spawn_file_actions_addclosefrom_np";

  /** More than any of the C library's opaque structures needs; the largest has 336 bytes. */
  private static final int STRUCTURE_BYTES = 1024;

  private static final short POSIX_SPAWN_SETSIGDEF = 4;
  private static final int EINTR = 4;
  private static final int FIRST_AFTER_STREAMS = 3;

  private final NativeLibrary library;

  private PosixSpawn(NativeLibrary library) {
    this.library = library;
  }

  static PosixSpawn load() throws IOException {
    Path directory =
        NativeDirectory.find(
                List.of(
                    Path.of(System.getProperty("java.io.tmpdir")),
                    Path.of("/dev/shm"),
                    Path.of(System.getProperty("user.home"))))
            .orElseThrow(() ->
                new IOException(
                    "no directory can hold a native library; name one with"
                        + " RALE_JAVA_OPTS=-Djava.io.tmpdir=DIRECTORY"));
    System.getProperties().putIfAbsent("jna.tmpdir", directory.toString());
    // Otherwise JNA runs ldconfig, although the C library is already loaded.
    System.getProperties().putIfAbsent("jna.platform.library.path", "");
    try {
      NativeLibrary library = NativeLibrary.getProcess();
      var unused = library.getFunction(CLOSE_FROM);
      return new PosixSpawn(library);
    } catch (LinkageError e) {
      throw new IOException("could not use the C library, which must be glibc 2.34 or later: " + e);
    }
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
    int[] ends = new int[2];
    if (library.getFunction("pipe").invokeInt(new Object[] {ends}) != 0) {
      throw failure("pipe", Native.getLastError());
    }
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
        library.getFunction("close").invokeInt(new Object[] {end});
      }
    }
  }

  /**
   * Returns the process ID.
   *
   * @param input the descriptor that becomes the standard input
   */
  private int spawn(
      List<String> words, Map<String, String> environment, List<Integer> descriptors, int input)
      throws IOException {
    int[] pid = new int[1];
    try (Memory actions = new Memory(STRUCTURE_BYTES);
        Memory attributes = new Memory(STRUCTURE_BYTES);
        Memory signals = new Memory(STRUCTURE_BYTES)) {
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
      signals.clear();
      signals.setLong(0, 3L << 31);
      call("posix_spawnattr_init", attributes);
      call("posix_spawnattr_setsigdefault", attributes, signals);
      call("posix_spawnattr_setflags", attributes, POSIX_SPAWN_SETSIGDEF);
      List<String> entries =
          environment.entrySet().stream()
              .map(each -> each.getKey() + "=" + each.getValue())
              .toList();
      call("posix_spawnp", pid, words.get(0), actions, attributes, array(words), array(entries));
      call("posix_spawn_file_actions_destroy", actions);
    }
    return pid[0];
  }

  private Process child(int pid, OutputStream input) {
    Child child = new Child(pid, input);
    Function waitpid = library.getFunction("waitpid");
    Thread reaper = new Thread(() -> child.reap(waitpid), "ralectrl-reaper");
    reaper.setDaemon(true);
    reaper.start();
    return child;
  }

  private static StringArray array(List<String> strings) {
    return new StringArray(strings.toArray(String[]::new), "ISO-8859-1");
  }

  private void call(String function, Object... arguments) throws IOException {
    int error = library.getFunction(function).invokeInt(arguments);
    if (error != 0) {
      throw failure(function, error);
    }
  }

  private IOException failure(String function, int error) {
    String reason = library.getFunction("strerror").invokeString(new Object[] {error}, false);
    return new IOException(function + ": " + reason);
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

    void reap(Function waitpid) {
      int[] status = new int[1];
      while (waitpid.invokeInt(new Object[] {pid, status, 0}) < 0) {
        if (Native.getLastError() != EINTR) {
          exitCode.complete(ExitCode.LOCK_FAILED);
          return;
        }
      }
      int signal = status[0] & SIGNAL_MASK;
      exitCode.complete(signal == 0 ? status[0] >> Byte.SIZE : ExitCode.SIGNAL_BASE + signal);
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
