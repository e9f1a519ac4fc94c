package org.rale.raled;

/**
 * An address on loopback that is this process's alone: all of 127.0.0.0/8 is there, and a process
 * id, which has 22 bits at most, picks one. So all ports are free, whatever else the machine runs.
 */
public final class OwnAddress {
  public static final String TEXT = text(ProcessHandle.current().pid());

  private OwnAddress() {}

  private static String text(long pid) {
    return "127." + (64 + pid / 65_536) + "." + pid / 256 % 256 + "." + pid % 256;
  }
}
