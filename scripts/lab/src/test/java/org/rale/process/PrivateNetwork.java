package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Hosts in network namespaces, joined by a bridge in the first. Unlike those on the loopback, they
 * don't trust each other's addresses. The test reaches their nodes by the control sockets.
 */
final class PrivateNetwork implements AutoCloseable {
  private final List<Process> holders = new ArrayList<>();

  /** Returns the hosts, or skips the test if this user can't make them. */
  List<Host> hosts(int count) throws IOException, InterruptedException {
    assumeTrue(shell("unshare -n ip link add hub type bridge") == 0, "needs root and iproute2");
    List<Host> hosts = new ArrayList<>();
    for (int n = 1; n <= count; n++) {
      // The namespace lasts until the end of the holder's input.
      Process holder = new ProcessBuilder("unshare", "-n", "sh", "-c", "echo; exec cat").start();
      holders.add(holder);
      holder.inputReader().readLine();
      String script =
          """
          n=%d; hub='nsenter -n -t %d ip'; pid=%d; own="nsenter -n -t $pid ip"
          if [ $n = 1 ]; then $hub link add hub up type bridge; fi
          $hub link add v$n up master hub type veth peer name eth0 netns $pid
          $own addr add 192.0.2.$n/24 dev eth0; $own link set eth0 up; $own link set lo up
          """
              .formatted(n, holders.getFirst().pid(), holder.pid());
      assertThat(shell(script)).isZero();
      hosts.add(new Host("192.0.2." + n, List.of("nsenter", "-n", "-t", "" + holder.pid())));
    }
    return hosts;
  }

  private static int shell(String script) throws IOException, InterruptedException {
    return new ProcessBuilder("sh", "-ec", script).start().waitFor();
  }

  @Override
  public void close() {
    holders.forEach(Process::destroyForcibly);
  }
}
