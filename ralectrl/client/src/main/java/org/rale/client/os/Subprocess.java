package org.rale.client.os;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs a program to its end, with limits on its time and its output. */
public final class Subprocess {
  /** The most that a program may write to standard output and standard error together. */
  public static final int MAX_BYTES = 16 << 20;

  private static final int TIMED_OUT = -1;
  private static final int TOO_MUCH_OUTPUT = -2;
  private static final long POLL_MS = 10;

  /**
   * How a program ended.
   *
   * @param code its exit code; negative if it exceeded a limit, and was sent SIGTERM
   */
  public record Result(int code, String out, List<String> errorLines) {
    public boolean succeeded() {
      return code == 0;
    }

    public boolean timedOut() {
      return code == TIMED_OUT;
    }

    /** Returns its standard error in one line. */
    public String error() {
      return String.join(" ", errorLines).strip().replaceAll("\\s+", " ");
    }
  }

  private Subprocess() {}

  /**
   * Runs a program. It does not wait for a daemon that the program leaves behind.
   *
   * @param charset that of standard input and output; standard error is UTF-8
   * @throws IOException if the program can't be started
   */
  public static Result run(ProcessBuilder builder, String input, Charset charset, Duration limit)
      throws IOException {
    Process process = builder.start();
    long start = System.nanoTime();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream error = new ByteArrayOutputStream();
    try (InputStream stdout = process.getInputStream();
        InputStream stderr = process.getErrorStream()) {
      feed(process, input.getBytes(charset));
      while (out.size() + error.size() <= MAX_BYTES) {
        boolean ended = !process.isAlive();
        boolean idle = copyAvailable(stdout, out) + copyAvailable(stderr, error) == 0;
        if (ended && idle) {
          return new Result(
              process.exitValue(),
              out.toString(charset),
              error.toString(StandardCharsets.UTF_8).lines().toList());
        }
        if (!ended && System.nanoTime() - start > limit.toNanos()) {
          return terminate(process, TIMED_OUT, "it timed out");
        }
        process.waitFor(idle ? POLL_MS : 0, TimeUnit.MILLISECONDS);
      }
      return terminate(process, TOO_MUCH_OUTPUT, "its output is too large");
    } catch (InterruptedException e) {
      throw new IllegalStateException("nothing interrupts this thread", e);
    }
  }

  /** Writes in a thread, because the program may not read its input. */
  private static void feed(Process process, byte[] input) throws IOException {
    if (input.length == 0) {
      process.getOutputStream().close();
      return;
    }
    Thread.ofPlatform()
        .name("input")
        .daemon()
        .start(() -> {
          try (OutputStream stdin = process.getOutputStream()) {
            stdin.write(input);
          } catch (IOException _) {
            // The program has ended early, and its exit code and message say why.
          }
        });
  }

  /** Never blocks: a daemon may keep the pipe open, so its end may never come. */
  private static int copyAvailable(InputStream from, OutputStream to) throws IOException {
    byte[] bytes = from.readNBytes(from.available());
    to.write(bytes);
    return bytes.length;
  }

  private static Result terminate(Process process, int code, String reason) {
    process.toHandle().destroy();
    return new Result(code, "", List.of(reason));
  }
}
