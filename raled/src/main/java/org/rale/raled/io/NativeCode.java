package org.rale.raled.io;

import io.netty.channel.epoll.Epoll;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Netty's native library, which is unpacked to a file and loaded from there.
 *
 * <p>Netty takes the directory for temporary files. On a hardened server that is often mounted with
 * {@code noexec}, and no library can be loaded from it. So Netty gets the first directory that
 * permits it.
 */
public final class NativeCode {
  private static final String NETTY_DIRECTORY = "io.netty.native.workdir";
  private static final String NO_NATIVE = "io.netty.transport.noNative";

  private static final Path MEMORY = Path.of("/dev/shm");

  /** The values of {@code os.arch} for which the jars have an epoll library. */
  private static final Set<String> ARCHITECTURES = Set.of("amd64", "aarch64");

  private NativeCode() {}

  /**
   * Chooses the directory. Must be called before the library is used. A directory that the operator
   * has set is kept.
   *
   * @param own a directory of this node, used if the directory for temporary files is unsuitable.
   *     If it is missing, its nearest existing parent is used. The last choice is memory, which has
   *     room when the disks are full
   */
  public static void chooseDirectory(Path own) {
    if (System.getProperty(NETTY_DIRECTORY) != null) {
      return;
    }
    Path existing = own.toAbsolutePath().normalize();
    while (existing.getParent() != null && !Files.isDirectory(existing)) {
      existing = existing.getParent();
    }
    Path temporary = Path.of(System.getProperty("java.io.tmpdir", "/tmp"));
    NativeDirectory.find(List.of(temporary, existing, MEMORY))
        .ifPresent(directory ->
            System.setProperty(NETTY_DIRECTORY, directory.toAbsolutePath().toString()));
  }

  /**
   * Returns why Netty's library can't be loaded from its directory, and what to do. Empty if it is
   * loaded, if there is none for this system, or if the operator does without.
   */
  public static Optional<PortException> problem() {
    if (Epoll.isAvailable()
        || Boolean.getBoolean(NO_NATIVE)
        || !ARCHITECTURES.contains(System.getProperty("os.arch", ""))) {
      return Optional.empty();
    }
    String directory =
        System.getProperty(NETTY_DIRECTORY, System.getProperty("java.io.tmpdir", "/tmp"));
    if (NativeDirectory.permits(Path.of(directory))) {
      // A system without glibc, such as Alpine, can load it from no directory.
      return Optional.empty();
    }
    Throwable cause = Epoll.unavailabilityCause();
    while (cause != null && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return Optional.of(
        new PortException(
            "Netty's native library can't be loaded from "
                + directory
                + " ("
                + (cause == null ? "no reason is known" : cause.getMessage())
                + "). It needs a directory with 1 MiB of room that is not mounted with noexec",
            Hint.phrase("set one with RALE_JAVA_OPTS=-D" + NETTY_DIRECTORY + "=DIRECTORY")));
  }
}
