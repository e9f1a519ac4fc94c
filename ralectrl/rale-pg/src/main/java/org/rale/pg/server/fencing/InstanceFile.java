package org.rale.pg.server.fencing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.AgentReport;
import org.rale.pg.config.Settings;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;

/**
 * Keeps the agent's {@link AgentReport#instance} in {@code DATA.instance}, where it survives a
 * reboot.
 *
 * <p>Holding the {@link DirectoryLocks} proves that the recorded agent is dead, but only if it held
 * the same ones. The file therefore says where it was written: a copy of the files has another
 * inode, and a copy of the machine has another address or network card.
 *
 * <p>Without that proof, the agent waits for up to {@code ttl} to reclaim its name. The file needs
 * no backup.
 */
public final class InstanceFile {
  private static final String HEADER = "rale-pg instance 1\n";
  private static final Pattern CONTENT = Pattern.compile("(?s)" + HEADER + "([0-9a-f]+)\n(.+)");

  private final Host host;
  private final Path file;
  private final String place;

  /**
   * The caller must hold the {@link DirectoryLocks}.
   *
   * @param machine the result of {@link #machine}
   */
  public InstanceFile(Host host, String machine) {
    this.host = host;
    this.file = host.data().beside(Sibling.INSTANCE);
    this.place = machine.isEmpty() ? "" : place(host, machine);
  }

  /** Identifies the machine that has this address; empty if that is not provably this one. */
  public static String machine(String hostName) {
    String id = Disk.read(Path.of("/etc/machine-id")).strip();
    try {
      InetAddress address = InetAddress.getByName(hostName);
      NetworkInterface card = NetworkInterface.getByInetAddress(address);
      byte[] hardware = card == null ? null : card.getHardwareAddress();
      return hardware == null
          ? ""
          : String.join(" ", id, address.getHostAddress(), HexFormat.of().formatHex(hardware));
    } catch (IOException e) {
      return "";
    }
  }

  /** Returns the instance that was recorded in this very place; otherwise empty. */
  public String read() {
    Matcher content = CONTENT.matcher(Disk.read(file));
    return content.matches() && content.group(2).equals(place) ? content.group(1) : "";
  }

  /** A failure is only logged. */
  public void write(String instance) {
    try {
      Disk.replace(file, HEADER + instance + "\n" + place);
    } catch (IOException e) {
      host.log()
          .warn("the start after a reboot may take longer: " + OperationException.of(e).text());
    }
  }

  /** The device number is left out, because it may change with each boot. */
  private static String place(Host host, String machine) {
    Settings settings = host.settings();
    Path lock = host.data().beside(Sibling.LOCK);
    try {
      return String.join(
          "\n",
          machine,
          settings.cluster() + " " + settings.node() + " " + settings.address(),
          Files.getAttribute(lock, "unix:ino") + " " + lock.toRealPath(),
          settings.stateDirectory() + "\n");
    } catch (IOException e) {
      return "";
    }
  }
}
