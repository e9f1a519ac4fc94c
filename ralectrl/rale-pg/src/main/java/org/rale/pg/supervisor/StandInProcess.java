package org.rale.pg.supervisor;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.rules.model.Command;
import org.rale.pg.server.session.DiscardingReceiver;
import org.rale.pg.server.session.LocalLogin;

/**
 * Runs the stand-in of a primary that is alone. A thread of the agent begins within milliseconds.
 * It is then relieved by a process, which outlasts a restart of the agent.
 */
final class StandInProcess {
  private static final String MAIN = DiscardingReceiver.class.getName();

  private final Host host;
  private final Executor background;
  private final Runnable ended;
  private final Path pidFile;
  private @Nullable DiscardingReceiver interim;
  private @Nullable Process process;

  /**
   * @param ended is called when commits may have lost their stand-in
   */
  StandInProcess(Host host, Executor background, Runnable ended) {
    this.host = host;
    this.background = background;
    this.ended = ended;
    pidFile = host.state("stand-in");
  }

  /** See {@link Command.StartStandIn}. */
  synchronized void start() throws SQLException, OperationException {
    stop();
    LocalLogin login = LocalLogin.of(host);
    DiscardingReceiver receiver = new DiscardingReceiver(login);
    interim = receiver;
    Runnable receive =
        () -> {
          receiver.run(() -> background.execute(() -> relieve(receiver, login)));
          ended.run();
        };
    try {
      Thread.ofPlatform().name("server-stand-in").daemon().start(receive);
    } catch (OutOfMemoryError e) {
      stop();
      throw new OperationException("could not start a thread", "raise the limit of tasks");
    }
  }

  /** Ends the stand-in, even one that an earlier agent has started. */
  synchronized void stop() {
    if (interim != null) {
      interim.abort();
      interim = null;
    }
    if (process != null) {
      process.toHandle().destroyForcibly();
      process = null;
    }
    long pid = Disk.readNumber(pidFile);
    if (Processes.commandLine(pid).contains(MAIN + " " + host.socket() + " ")) {
      Processes.kill(pid);
    }
  }

  private void relieve(DiscardingReceiver receiver, LocalLogin login) {
    try {
      Process launched = launch(receiver, login);
      if (launched == null) {
        return;
      }
      try (OutputStream input = launched.getOutputStream()) {
        input.write(login.password().getBytes(StandardCharsets.UTF_8));
      }
      if (launched.getInputStream().read() != '\n') {
        throw new IOException("it has exited");
      }
      receiver.abort();
      launched.getInputStream().transferTo(OutputStream.nullOutputStream());
      ended.run();
    } catch (IOException | OutOfMemoryError e) {
      if (isCurrent(receiver)) {
        host.log()
            .warn(
                "could not start the stand-in's process, so commits will wait during a restart of"
                    + " rale-pg: {}",
                e.getMessage());
      }
    }
  }

  private synchronized boolean isCurrent(DiscardingReceiver receiver) {
    return receiver.equals(interim);
  }

  /** Returns null if the stand-in was stopped meanwhile. */
  private synchronized @Nullable Process launch(DiscardingReceiver receiver, LocalLogin login)
      throws IOException {
    if (!isCurrent(receiver)) {
      return null;
    }
    List<String> command =
        List.of(
            "setsid",
            System.getProperty("java.home") + "/bin/java",
            "-Xmx32m",
            "-Xmn4m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData",
            "-XX:+DisplayVMOutputToStderr",
            "-Xlog:disable",
            "-cp",
            System.getProperty("java.class.path"),
            MAIN,
            login.socket().toString(),
            login.user(),
            Integer.toString(login.version()));
    ProcessBuilder builder = host.process(command).redirectInput(ProcessBuilder.Redirect.PIPE);
    builder.environment().put("LC_ALL", "C.UTF-8");
    process =
        builder.directory(new File("/")).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    Disk.overwrite(pidFile, process.pid() + "\n");
    return process;
  }
}
