package org.rale.process;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Where a node runs.
 *
 * @param ip its address there
 * @param entry the prefix that runs a command there
 */
public record Host(String ip, List<String> entry) {
  public static final Host LOOPBACK = new Host("127.0.0.1", withDefaultSigint());

  public Host {
    entry = List.copyOf(entry);
  }

  public static Host namespace(String name, String ip) {
    return new Host(ip, List.of("ip", "netns", "exec", name));
  }

  /**
   * Restores the default handling of SIGINT, which background jobs and their children inherit as
   * ignored. This needs GNU coreutils 8.31 or later.
   */
  private static List<String> withDefaultSigint() {
    List<String> words = List.of("env", "--default-signal=INT,HUP");
    List<String> trial = new ArrayList<>(words);
    trial.add("true");
    try {
      boolean known = new ProcessBuilder(trial).redirectErrorStream(true).start().waitFor() == 0;
      return known ? words : List.of();
    } catch (IOException e) {
      return List.of();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  public List<String> command(List<String> words) {
    List<String> all = new ArrayList<>(entry);
    all.addAll(words);
    return all;
  }
}
