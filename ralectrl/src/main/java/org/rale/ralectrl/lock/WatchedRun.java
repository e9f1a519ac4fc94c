package org.rale.ralectrl.lock;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.rale.bytes.Bytes;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.dstore.Item;
import org.rale.proc.SignalHandlers;

/** Runs a command for each value of a key, one run after the other. */
public final class WatchedRun {
  /** How often to check for processes that are left after the command's first one has ended. */
  private static final long CHECK_MS = 100;

  private final KeyValues values;
  private final Outage outage;
  private final BlockingQueue<LockEvent> events = new LinkedBlockingQueue<>();

  /** Whether the main thread takes the events. Otherwise it waits for the server. */
  private boolean running;

  private boolean signalled;

  public WatchedRun(KeyValues values, Outage outage) {
    this.values = values;
    this.outage = outage;
  }

  /**
   * Returns after that many runs, or when a signal has ended one.
   *
   * @param runs 0 for no limit
   */
  public void run(List<String> command, int runs) throws Failure {
    try (SignalHandlers signals = new SignalHandlers()) {
      CommandStarter starter = CommandStarter.of(command, outage::warn);
      for (String name : SignalHandlers.ENDING.keySet()) {
        signals.on(name, () -> received(name));
      }
      for (long done = 0; runs == 0 || done < runs; done++) {
        Item value = values.next();
        begin();
        int exitCode = runOnce(starter, values.key(), value);
        if (wasSignalled()) {
          return;
        }
        if (exitCode != 0) {
          outage.warn(
              "the command exited with code %d for revision %d"
                  .formatted(exitCode, value.revision()));
        }
      }
    } catch (IOException e) {
      throw Failure.failed(
          "could not run the command: " + e.getMessage(),
          "WATCH needs the commands setsid (util-linux, busybox) and sh.");
    }
  }

  private synchronized void received(String name) {
    if (!running) {
      Runtime.getRuntime().halt(ExitCode.DONE);
    }
    signalled = true;
    events.add(new LockEvent.Signalled(name));
  }

  private synchronized void begin() {
    running = true;
  }

  /** Ends a run. */
  private synchronized boolean wasSignalled() {
    running = false;
    return signalled;
  }

  private int runOnce(CommandStarter starter, Bytes key, Item value) throws IOException {
    ProcessSession command = ProcessSession.withGuardian(starter.reading(value.value()));
    try {
      command.start(
          Map.of(
              "RALE_WATCH_KEY", key.toText(),
              "RALE_WATCH_REVISION", Long.toString(value.revision())),
          () -> events.add(new LockEvent.Ended()));
      while (!command.isGone()) {
        LockEvent event =
            command.hasEnded() ? events.poll(CHECK_MS, TimeUnit.MILLISECONDS) : events.take();
        if (event instanceof LockEvent.Signalled signal) {
          command.forward(signal.name());
        }
      }
      events.clear();
      return command.exitCode();
    } catch (InterruptedException e) {
      throw new IllegalStateException("unexpected interrupt of the main thread", e);
    } finally {
      command.end();
    }
  }
}
