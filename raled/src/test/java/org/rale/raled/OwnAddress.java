package org.rale.raled;

/**
 * A loopback address that is unique to this process. It is derived from the process ID, whose 22
 * bits fit into 127.0.0.0/8, so other test runs can't occupy its ports.
 */
public final class OwnAddress {
  public static final String TEXT = text(ProcessHandle.current().pid());

  private OwnAddress() {}

  private static String text(long pid) {
    return "127." + (64 + pid / 65_536) + "." + pid / 256 % 256 + "." + pid % 256;
  }
}
