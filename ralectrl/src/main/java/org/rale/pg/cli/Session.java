package org.rale.pg.cli;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.StoreChannel;
import org.rale.pg.store.StoreWatch;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Member;
import org.rale.postgres.Update;
import org.rale.ralectrl.client.Deadline;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.request.ErrorCode;

/** A command's access to the cluster and to its user. */
final class Session implements AutoCloseable {
  /** How long a waiting command puts up with a store that does not answer. */
  private static final Duration OUTAGE = Duration.ofMinutes(1);

  private static final Duration POLL = Duration.ofSeconds(1);

  final ClientSettings settings;
  final Terminal terminal;
  final StoreChannel channel;
  final ClusterStore store;
  private @Nullable StoreWatch watch;
  private String progress = "";

  Session(ClientSettings settings, Terminal terminal) {
    this.settings = settings;
    this.terminal = terminal;
    channel = new StoreChannel(settings.store(), terminal::note);
    store = new ClusterStore(channel, settings.cluster());
  }

  static Failure failure(String message) {
    return Failure.of(ExitCode.FAILED, ErrorCode.INTERNAL, message, List.of(), null);
  }

  /** Applies an update, or explains why it was not applied. */
  void write(Update update) throws Failure {
    boolean written;
    try {
      written = store.write(update);
    } catch (Failure e) {
      throw e.code() == ErrorCode.UNKNOWN_OUTCOME ? failure(e.text() + "; see rale-pg status") : e;
    }
    if (!written) {
      throw failure(
          "the cluster changed in the meantime, so nothing was done; see rale-pg status and try"
              + " again");
    }
  }

  /** Returns the state after the next change, or after a second without one. */
  ClusterState next() throws Failure, InterruptedException {
    if (watch == null) {
      watch = new StoreWatch(() -> channel, settings.cluster());
    }
    Deadline patience = Deadline.in(OUTAGE);
    while (true) {
      watch.await(POLL);
      try {
        return store.read();
      } catch (Failure e) {
        if (patience.isOver()) {
          throw e;
        }
        progress("waiting for raled to answer");
      }
    }
  }

  /** Shows what a server is waiting for, unless that was the last thing shown. */
  void progress(@Nullable Member member) {
    if (member != null && !member.agent().problemText().isEmpty()) {
      progress(member.name() + ": " + member.agent().problemText());
    }
  }

  /** Keeps {@link #progress} from showing a problem that the command has just solved. */
  void hide(Member member) {
    progress = member.name() + ": " + member.agent().problemText();
  }

  private void progress(String text) {
    if (!text.equals(progress)) {
      progress = text;
      terminal.note(text);
    }
  }

  @Override
  public void close() {
    channel.close();
    if (watch != null) {
      watch.close();
    }
  }
}
