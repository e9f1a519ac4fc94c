package org.rale.proc;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/**
 * A part of /proc/PID/stat.
 *
 * @param state that of its first thread, such as S for sleeping; X if the process does not exist
 * @param group the ID of its process group
 * @param session the ID of its session
 * @param cpuTicks user and system time, in hundredths of a second
 * @param niceness from -20 to 19
 * @param threads includes a first thread that has ended
 * @param started tells the process from a later one with the same ID
 */
public record ProcessStatus(
    char state,
    long parent,
    long group,
    long session,
    long cpuTicks,
    int niceness,
    int threads,
    long started) {
  /** The status of a process that does not exist, or is hidden from this user. */
  public static final ProcessStatus ABSENT = new ProcessStatus('X', 0, 0, 0, 0, 0, 0, 0);

  /** The fields up to the start time end well before this. */
  private static final int MAX_BYTES = 512;

  /**
   * @throws IOException if the process exists but its file can't be read, as with too many open
   *     files
   */
  public static ProcessStatus read(long pid) throws IOException {
    File file = new File("/proc/" + pid + "/stat");
    try (InputStream in = new FileInputStream(file)) {
      return parse(new String(in.readNBytes(MAX_BYTES), StandardCharsets.ISO_8859_1));
    } catch (IOException e) {
      if (file.canRead()) {
        throw e;
      }
      return ABSENT;
    }
  }

  static ProcessStatus parse(String stat) {
    // The name before these fields may contain anything.
    String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", 21);
    if (fields.length < 21) {
      return ABSENT;
    }
    return new ProcessStatus(
        fields[0].charAt(0),
        Long.parseLong(fields[1]),
        Long.parseLong(fields[2]),
        Long.parseLong(fields[3]),
        Long.parseLong(fields[11]) + Long.parseLong(fields[12]),
        Integer.parseInt(fields[16]),
        Integer.parseInt(fields[17]),
        Long.parseLong(fields[19]));
  }

  /** Returns whether the process exists, and is not a zombie. */
  public boolean alive() {
    return state != 'X' && !zombie();
  }

  /**
   * Returns whether it has ended, and waits for its parent to reap it, which may never happen. The
   * state alone does not tell: it is Z as soon as the first thread has ended, while others run on.
   */
  public boolean zombie() {
    return state == 'Z' && threads <= 1;
  }
}
