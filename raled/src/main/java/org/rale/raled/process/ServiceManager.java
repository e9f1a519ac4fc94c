package org.rale.raled.process;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.owner.CFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies systemd that this process is ready, is making progress, or is stopping. Each
 * notification is a datagram to the socket in {@code NOTIFY_SOCKET}, as sd_notify(3) describes. If
 * that variable is not set, nothing is sent.
 *
 * <p>Java has no Unix datagram sockets, so this class calls the C library.
 */
public final class ServiceManager {
  private static final Logger log = LoggerFactory.getLogger(ServiceManager.class);

  private static final short AF_UNIX = 1;
  private static final int SOCK_DGRAM = 2;
  private static final int SOCK_CLOEXEC = 0x80000;
  private static final int MSG_DONTWAIT = 0x40;
  private static final int MSG_NOSIGNAL = 0x4000;

  /** The interval for retrying a failed READY notification when the watchdog is off. */
  private static final long RETRY_NANOS = 1_000_000_000;

  private final byte @Nullable [] address;
  private final long watchdogNanos;

  /** Stays open, so that running out of file descriptors does not make the node look dead. */
  private int socket = -1;

  private boolean readySent;
  private boolean stopping;
  private long reportedTurns = -1;

  private ServiceManager(byte @Nullable [] address, long watchdogNanos) {
    this.address = address;
    this.watchdogNanos = watchdogNanos;
  }

  /**
   * @param environment the environment of the process
   * @param pid the id of this process: a watchdog may be meant for another one
   */
  public static ServiceManager of(Map<String, String> environment, long pid) {
    String socket = environment.getOrDefault("NOTIFY_SOCKET", "");
    // Other kinds of addresses exist, such as vsock: for a virtual machine as a whole.
    if (!socket.startsWith("/") && !socket.startsWith("@")) {
      return new ServiceManager(null, 0);
    }
    String watched = environment.getOrDefault("WATCHDOG_PID", "");
    boolean meant = watched.isEmpty() || watched.equals(Long.toString(pid));
    return new ServiceManager(
        address(socket), meant ? nanos(environment.getOrDefault("WATCHDOG_USEC", "")) : 0);
  }

  /** Whether systemd runs this process as a service, so that systemctl starts and stops it. */
  public static boolean runsThisProcess() {
    String groups;
    try {
      groups = Files.readString(Path.of("/proc/self/cgroup"));
    } catch (IOException _) {
      groups = "";
    }
    return isService(System.getenv(), groups);
  }

  /**
   * A unit of Type=simple has no socket, and is known by its control group. The name counts,
   * because a login shell or a cron job is in some service's group too.
   */
  static boolean isService(Map<String, String> environment, String controlGroups) {
    return environment.containsKey("NOTIFY_SOCKET")
        || controlGroups.lines().anyMatch(line -> line.matches(".*/raled[^/]*\\.service"));
  }

  /** The {@code struct sockaddr_un}. An at sign stands for the zero byte of an abstract address. */
  private static byte[] address(String socket) {
    byte[] path = socket.getBytes(StandardCharsets.UTF_8);
    if (path[0] == '@') {
      path[0] = 0;
    }
    return ByteBuffer.allocate(Short.BYTES + path.length)
        .order(ByteOrder.nativeOrder())
        .putShort(AF_UNIX)
        .put(path)
        .array();
  }

  private static long nanos(String micros) {
    return micros.matches("[0-9]{1,15}") ? Long.parseLong(micros) * 1000 : 0;
  }

  /**
   * Reports that the node is ready, retrying until that succeeds. If systemd's watchdog is on, then
   * reports progress regularly.
   *
   * @param turns increases as long as the node makes progress
   */
  public void ready(LongSupplier turns) {
    notifyReady();
    if (watchdogNanos > 0 || !readySent) {
      Thread.ofPlatform().name("rale-watchdog").daemon().start(() -> watch(turns));
    }
  }

  private synchronized void notifyReady() {
    readySent = readySent || send("READY=1");
  }

  /** Reports that the process is stopping. No watchdog notifications follow. */
  public synchronized void stopping() {
    stopping = true;
    send("STOPPING=1");
  }

  /** Checks four times per watchdog period, and so tolerates a pause of half a period. */
  private void watch(LongSupplier turns) {
    while (report(turns.getAsLong())) {
      LockSupport.parkNanos(watchdogNanos > 0 ? watchdogNanos / 4 : RETRY_NANOS);
    }
  }

  /**
   * Notifies the watchdog if the node has made progress since the last call.
   *
   * @return whether further reports are needed
   */
  synchronized boolean report(long turns) {
    if (stopping) {
      return false;
    }
    notifyReady();
    if (turns != reportedTurns && watchdogNanos > 0) {
      send("WATCHDOG=1");
    }
    reportedTurns = turns;
    return watchdogNanos > 0 || !readySent;
  }

  /** Returns false if the notification could not be sent. */
  private synchronized boolean send(String state) {
    if (address == null) {
      return true;
    }
    byte[] data = state.getBytes(StandardCharsets.UTF_8);
    try (Arena arena = Arena.ofConfined()) {
      if (socket < 0) {
        socket = CFunction.named("socket").callChecked(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
      }
      // Only the READY notification is worth blocking for.
      int flags = MSG_NOSIGNAL | (state.startsWith("READY") ? 0 : MSG_DONTWAIT);
      CFunction.named("sendto")
          .callChecked(
              socket,
              arena.allocateFrom(JAVA_BYTE, data).address(),
              data.length,
              flags,
              arena.allocateFrom(JAVA_BYTE, address).address(),
              address.length);
      return true;
    } catch (IOException e) {
      // A node that can't notify systemd still serves its clients.
      log.warn("could not send {} to systemd: {}", state, e.getMessage());
      return false;
    }
  }
}
