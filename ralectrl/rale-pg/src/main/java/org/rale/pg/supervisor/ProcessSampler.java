package org.rale.pg.supervisor;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.fencing.Guard;
import org.rale.pg.server.fencing.Postmaster;

/**
 * What the processes and files of one run of PostgreSQL show. This is all that a poll learns while
 * the server admits no session. Only the poll thread uses it.
 */
final class ProcessSampler {
  private static final Pattern SOURCE = Pattern.compile("host=(\\S+) port=(\\d+) ");

  private final Host host;
  private final Guard guard;
  private final WalDirectory wal;
  private final Postmaster postmaster;
  private final BooleanSupplier promoted;
  private @Nullable WarmStandby warm;
  private int crashes;
  private String conninfo = "";
  private @Nullable Address source;

  /**
   * @param promoted whether a session has seen that this run is out of recovery
   */
  ProcessSampler(
      Host host, Guard guard, WalDirectory wal, Postmaster postmaster, BooleanSupplier promoted) {
    this.host = host;
    this.guard = guard;
    this.wal = wal;
    this.postmaster = postmaster;
    this.promoted = promoted;
  }

  /** Ends the period in which a standby admitted no session. */
  void standbyAnswered() {
    warm = null;
  }

  /** For the causes that can last until a standby is promoted. */
  ServerSample withoutSession(Server.Cause cause, String detail) {
    ServerSample sample = unavailable(cause, detail);
    Server.Vitals vitals = sample.server().vitals();
    if (warm == null || vitals.crashes() != crashes) {
      crashes = vitals.crashes();
      warm = new WarmStandby(host, postmaster, wal);
    }
    return promoted.getAsBoolean() || !isMarkedStandby()
        ? sample
        : warm.poll(vitals).orElse(sample);
  }

  ServerSample unavailable(Server.Cause cause, String detail) {
    boolean writable = promoted.getAsBoolean() || !isMarkedStandby();
    postmaster.findChildren(cause == Server.Cause.STARTING || !writable);
    postmaster.measureRecovery();
    if (postmaster.isStopping()
        || cause == Server.Cause.STOPPING
        || (cause == Server.Cause.STARTING && writable)) {
      postmaster.measureCheckpoint();
      postmaster.measure("unarchived", wal.recentlyReady().size());
    }
    String configured = host.data().autoConf().get("primary_conninfo");
    // The title has a second word only once the receiver has logged in.
    List<Long> receivers = writable ? List.of() : postmaster.titled("walreceiver ");
    Server.Vitals vitals =
        vitals(
            Objects.requireNonNullElse(configured, ""),
            receivers.isEmpty() ? 0 : receivers.getFirst());
    long awaited = writable && cause == Server.Cause.REFUSING ? postmaster.awaitedLsn() : 0;
    return new ServerSample(new Server.Unavailable(vitals, cause, writable, detail, awaited), null);
  }

  boolean isOnlyArchiving() {
    try {
      return postmaster.isArchiving()
          && host.data().control().state() == ControlFile.State.SHUT_DOWN
          && postmaster.walSenders().isEmpty();
    } catch (IOException | OperationException e) {
      return false;
    }
  }

  /** A promotion removes standby.signal before the server accepts writes. */
  boolean isMarkedStandby() {
    return host.data().file("standby.signal").toFile().exists();
  }

  Server.Vitals vitals(String current, long walReceiver) {
    if (!current.equals(conninfo)) {
      conninfo = current;
      Matcher matcher = SOURCE.matcher(current);
      source =
          matcher.lookingAt() ? Address.parse(matcher.group(1) + ":" + matcher.group(2)) : null;
    }
    boolean ours = host.primaryConninfo(source).equals(current);
    return postmaster.vitals(guard.silentMs(), ours ? source : null, walReceiver);
  }
}
