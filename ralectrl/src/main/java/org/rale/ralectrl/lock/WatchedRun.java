package org.rale.ralectrl.lock;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.rale.bytes.Bytes;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.proc.SignalHandlers;

/**
 * Runs a command for each value of a key, one run after the other. A run ends with its first
 * process, because unlike under LOCK, nothing depends on the end of the others.
 */
public final class WatchedRun {
  private final KeyValues values;
  private final Outage outage;
  private final boolean missing;
  private final BlockingQueue<LockEvent> events = new LinkedBlockingQueue<>();

  /** Whether the main thread takes the events. Otherwise it waits for the server. */
  private boolean running;

  private boolean signalled;

  /**
   * @param missing whether the command also runs when the key is missing or deleted
   */
  public WatchedRun(KeyValues values, Outage outage, boolean missing) {
    this.missing = missing;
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
        KeyValues.State value = next();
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

  private KeyValues.State next() throws Failure {
    KeyValues.State state = values.next();
    while (!missing && state.event() != KeyValues.Event.PUT) {
      state = values.next();
    }
    return state;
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

  private int runOnce(CommandStarter starter, Bytes key, KeyValues.State value) throws IOException {
    ProcessSession command = ProcessSession.withGuardian(starter.reading(value.value()));
    try {
      command.start(
          Map.of(
              "RALE_WATCH_EVENT", value.event().name().toLowerCase(Locale.ROOT),
              "RALE_WATCH_KEY", key.toText(),
              "RALE_WATCH_REVISION", Long.toString(value.revision())),
          () -> events.add(new LockEvent.Ended()));
      while (!command.hasEnded()) {
        if (events.take() instanceof LockEvent.Signalled signal) {
          command.forward(signal.name());
        }
      }
      events.clear();
      return command.exitCode();
    } catch (InterruptedException e) {
      throw new IllegalStateException("unexpected interrupt of the main thread", e);
    } finally {
      if (command.hasEnded()) {
        command.release();
      } else {
        command.end();
      }
    }
  }
}
