package org.rale.pg.rules.sync;

import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;

/**
 * Changes synchronous_standby_names, and knows whether sessions obey it (P-05).
 *
 * <p>They do so only while a flag in shared memory says that the setting is not empty. Only the
 * checkpointer updates that flag, and it reads no settings while it hurries. SQL cannot show the
 * flag, so its value is inferred from the history of the setting.
 *
 * <p>A setting counts only if both the server and postgresql.auto.conf have it, because PostgreSQL
 * can ignore one reload and apply the file at the next. Each poll checks both, because ALTER SYSTEM
 * rewrites that file too.
 */
public final class SyncSetting {
  private final Outbox out;
  private boolean obeyed;

  /** Counts the occasions on which the checkpointer may have read an empty setting. */
  private long timesEmpty;

  public SyncSetting(Outbox out, boolean inherited) {
    this.out = out;
    obeyed = inherited;
  }

  /** Returns whether the flag is certainly set. */
  boolean isObeyed() {
    return obeyed;
  }

  /** Notes that PostgreSQL is about to start with this setting. */
  public void starting(String names) {
    noteEmpty();
    setObeyed(!names.isEmpty());
  }

  public void set(String names) {
    if (names.isEmpty()) {
      noteEmpty();
    }
    out.command(new Command.SetSyncNames(names));
  }

  /** An administrator may have emptied the setting. */
  public void observe(Observation seen) {
    boolean empty =
        switch (seen.server()) {
          case Server.Primary primary -> primary.syncNamesEmpty();
          case Server.Standby standby -> standby.syncNamesEmpty();
          case Server.Unavailable _,
              Server.Stopped _,
              Server.Empty _,
              Server.Foreign _,
              Server.Undecided _ ->
              false;
        };
    if (empty) {
      noteEmpty();
    }
  }

  /** Returns a value for {@link #confirm}. The setting must not be empty now. */
  long mark() {
    return timesEmpty;
  }

  /** Notes that the checkpointer has read the setting that was in force at the mark. */
  void confirm(long mark) {
    if (mark == timesEmpty) {
      setObeyed(true);
    }
  }

  private void noteEmpty() {
    timesEmpty++;
    setObeyed(false);
  }

  private void setObeyed(boolean next) {
    if (next != obeyed) {
      obeyed = next;
      out.emit(new Action.RememberSync(next));
    }
  }
}
