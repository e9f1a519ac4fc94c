package org.rale.raled.process;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.owner.CFunction;

/** The notifications that arrive at a socket like systemd's. */
class ServiceManagerTest {
  private static final long PID = 17;

  @TempDir Path dir;

  /** The other end: a Unix datagram socket. */
  private static final class Receiver implements AutoCloseable {
    private final int socket = CFunction.named("socket").callChecked(1, 2, 0);

    /**
     * @param name the path, or a name that begins with a zero byte for an abstract address
     */
    Receiver(String name) throws IOException {
      byte[] path = name.getBytes(StandardCharsets.UTF_8);
      ByteBuffer address = ByteBuffer.allocate(2 + path.length).order(ByteOrder.nativeOrder());
      address.putShort((short) 1).put(path);
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment copy = arena.allocateFrom(JAVA_BYTE, address.array());
        CFunction.named("bind").callChecked(socket, copy.address(), copy.byteSize());
      }
    }

    String next() throws IOException {
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment data = arena.allocate(100);
        int size = CFunction.named("recv").callChecked(socket, data.address(), data.byteSize(), 0);
        return new String(data.asSlice(0, size).toArray(JAVA_BYTE), StandardCharsets.UTF_8);
      }
    }

    @Override
    public void close() throws IOException {
      CFunction.named("close").callChecked(socket);
    }
  }

  @Test
  @Timeout(30)
  void readyAndStoppingAreSentToTheNotifySocketPath() throws IOException {
    String path = dir.resolve("notify").toString();
    try (Receiver receiver = new Receiver(path)) {
      ServiceManager manager = ServiceManager.of(Map.of("NOTIFY_SOCKET", path), PID);
      manager.ready(() -> 0);
      manager.stopping();
      assertThat(receiver.next()).isEqualTo("READY=1");
      assertThat(receiver.next()).isEqualTo("STOPPING=1");
    }
  }

  @Test
  @Timeout(30)
  void notifySocketStartingWithAtSignIsUsedAsAbstractAddress() throws IOException {
    String name = "rale-test-" + ProcessHandle.current().pid();
    try (Receiver receiver = new Receiver("\0" + name)) {
      ServiceManager.of(Map.of("NOTIFY_SOCKET", "@" + name), PID).stopping();
      assertThat(receiver.next()).isEqualTo("STOPPING=1");
    }
  }

  @Test
  @Timeout(30)
  void watchdogIsNotifiedOnlyIfTheNodeMakesProgress() throws IOException {
    String path = dir.resolve("notify").toString();
    try (Receiver receiver = new Receiver(path)) {
      ServiceManager manager =
          ServiceManager.of(Map.of("NOTIFY_SOCKET", path, "WATCHDOG_USEC", "3600000000"), PID);
      assertThat(manager.report(5)).isTrue();
      assertThat(manager.report(5)).isTrue();
      manager.stopping();
      assertThat(manager.report(6)).isFalse();
      assertThat(receiver.next()).isEqualTo("READY=1");
      assertThat(receiver.next()).isEqualTo("WATCHDOG=1");
      assertThat(receiver.next()).isEqualTo("STOPPING=1");
    }
  }

  @Test
  @Timeout(30)
  void watchdogIsNotifiedPeriodically() throws IOException {
    String path = dir.resolve("notify").toString();
    try (Receiver receiver = new Receiver(path)) {
      Map<String, String> environment =
          Map.of("NOTIFY_SOCKET", path, "WATCHDOG_USEC", "40000", "WATCHDOG_PID", "17");
      AtomicLong turns = new AtomicLong();
      ServiceManager manager = ServiceManager.of(environment, PID);
      manager.ready(turns::incrementAndGet);
      assertThat(receiver.next()).isEqualTo("READY=1");
      for (int i = 0; i < 3; i++) {
        assertThat(receiver.next()).isEqualTo("WATCHDOG=1");
      }
      manager.stopping();
    }
  }

  @Test
  @Timeout(30)
  void watchdogIsNotNotifiedIfWatchdogPidNamesAnotherProcess() throws IOException {
    String path = dir.resolve("notify").toString();
    try (Receiver receiver = new Receiver(path)) {
      Map<String, String> environment =
          Map.of("NOTIFY_SOCKET", path, "WATCHDOG_USEC", "1", "WATCHDOG_PID", "18");
      AtomicLong asked = new AtomicLong();
      ServiceManager manager = ServiceManager.of(environment, PID);
      manager.ready(asked::incrementAndGet);
      manager.stopping();
      assertThat(receiver.next()).isEqualTo("READY=1");
      assertThat(receiver.next()).isEqualTo("STOPPING=1");
      assertThat(asked).hasValue(0);
    }
  }

  @Test
  @Timeout(30)
  void relativeNotifySocketIsIgnored() throws IOException {
    String path = dir.resolve("notify").toString();
    try (Receiver receiver = new Receiver(path)) {
      String relative = Path.of("").toAbsolutePath().relativize(Path.of(path)).toString();
      ServiceManager.of(Map.of("NOTIFY_SOCKET", relative), PID).stopping();
      ServiceManager.of(Map.of("NOTIFY_SOCKET", path), PID).ready(() -> 0);
      assertThat(receiver.next()).isEqualTo("READY=1");
    }
  }

  @Test
  void onlyANotifySocketOrAUnitOfRaledMakesAService() {
    assertThat(ServiceManager.isService(Map.of("NOTIFY_SOCKET", "/run/notify"), "")).isTrue();
    assertThat(ServiceManager.isService(Map.of(), "0::/system.slice/raled.service\n")).isTrue();
    assertThat(ServiceManager.isService(Map.of(), "0::/system.slice/cron.service\n")).isFalse();
    assertThat(ServiceManager.isService(Map.of(), "0::/\n")).isFalse();
  }
}
