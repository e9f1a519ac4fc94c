package org.rale.raled.process;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.channels.SocketChannel;
import org.rale.InstalledFiles;

/**
 * Loads the parts of the Java runtime that a node may first need days after its start, when an
 * update may have replaced their files. See {@link InstalledFiles}.
 */
public final class RuntimePreloader {
  private RuntimePreloader() {}

  /** Returns at once, so that the start is not delayed. */
  public static void preload() {
    Thread.ofPlatform().name("rale-preloading").daemon().start(RuntimePreloader::load);
  }

  private static void load() {
    // The native libraries that the first request for metrics needs.
    var _ = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    InstalledFiles.pinCryptography();
    // With Netty's epoll, Java's own sockets are first needed when an agent asks for a probe.
    try (SocketChannel channel = SocketChannel.open()) {
      var _ = channel.supportedOptions();
    } catch (IOException _) {
      // The libraries are then loaded at their first use.
    }
  }
}
