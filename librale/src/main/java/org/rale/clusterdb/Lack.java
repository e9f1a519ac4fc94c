package org.rale.clusterdb;

import java.util.Optional;

/**
 * A resource that the system may lack for a while. The call that failed for lack of it can be tried
 * again.
 *
 * <p>A node with a full disk waits. PostgreSQL often fills all disks at once, and halted nodes
 * would need a manual restart.
 */
public enum Lack {
  /** Space on the disk, or in the user's quota. */
  SPACE("the disk is full", "free some space"),

  /** File descriptors, of this process or of the whole system. */
  FILES("too many files are open", "raise the limit on open files, or close some"),

  /** Kernel memory for an open file. */
  MEMORY("the system is out of memory", "free some memory");

  private final String fault;
  private final String remedy;

  Lack(String fault, String remedy) {
    this.fault = fault;
    this.remedy = remedy;
  }

  /**
   * Finds out which resource is lacking. Java passes on the reason only as the system's text, which
   * may be glibc's or musl's.
   *
   * @param message ends with a colon, a space and that text
   * @return empty if the failure has another reason
   */
  public static Optional<Lack> toldBy(String message) {
    return switch (message.substring(message.lastIndexOf(": ") + 2)) {
      case "No space left on device", "Disk quota exceeded", "Quota exceeded" -> Optional.of(SPACE);
      case "Too many open files",
          "Too many open files in system",
          "No file descriptors available" ->
          Optional.of(FILES);
      case "Cannot allocate memory", "Out of memory" -> Optional.of(MEMORY);
      default -> Optional.empty();
    };
  }

  /** Returns what is wrong, as the beginning of a sentence. */
  public String fault() {
    return fault;
  }

  /** Returns what to do about it, as the end of a sentence. */
  public String remedy() {
    return remedy;
  }
}
