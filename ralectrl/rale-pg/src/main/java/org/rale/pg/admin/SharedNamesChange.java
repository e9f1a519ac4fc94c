package org.rale.pg.admin;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.SharedNames;
import org.rale.client.connection.Deadline;
import org.rale.client.os.Subprocess;
import org.rale.client.output.Failure;

/**
 * Follows a change of the shared names, from which each raled reissues its PostgreSQL's
 * certificate.
 */
public final class SharedNamesChange {
  /** raled looks at the certificates every 10 s. */
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  private static final Duration HANDSHAKE = Duration.ofSeconds(5);

  private SharedNamesChange() {}

  /**
   * Waits until each running server presents the names that were stored.
   *
   * @param authority verifies the servers
   * @return the servers that were verified
   * @throws Failure if a server does not present them in time; the names stay stored
   */
  public static List<String> await(ClusterAdmin admin, SharedNames next, Path authority)
      throws Failure, InterruptedException {
    ClusterState state = admin.state();
    for (String server : state.missing()) {
      admin.progress(server + " is not running, and gets the names when it returns");
    }
    Deadline patience = Deadline.in(PATIENCE);
    List<String> verified = new ArrayList<>();
    for (AgentReport member : state.members()) {
      Address address = member.address();
      if (address == null || !(member.acceptsWrites() || member.isHotStandby())) {
        admin.progress(member.name() + " accepts no connections, so it is not verified");
        continue;
      }
      for (String name : next.names()) {
        while (!presents(address, name, authority)) {
          if (patience.isOver()) {
            throw Failure.failed(
                "the names are stored, but %s presents no certificate for %s"
                    .formatted(member.name(), name),
                "Its raled needs the authority's key: see certificate_renewal in"
                    + " its STATUS. A certificate that you have supplied is yours to replace.");
          }
          admin.progress("waiting for the new certificate of " + member.name());
          var _ = admin.next();
        }
      }
      verified.add(member.name());
    }
    return verified;
  }

  private static boolean presents(Address server, String name, Path authority) throws Failure {
    ProcessBuilder command =
        new ProcessBuilder(
            "openssl",
            "s_client",
            "-starttls",
            "postgres",
            "-connect",
            server.display(),
            "-CAfile",
            authority.toString(),
            "-partial_chain",
            "-verify_return_error",
            name.matches("[0-9.]+|.*:.*") ? "-verify_ip" : "-verify_hostname",
            name);
    try {
      return Subprocess.run(command, "", StandardCharsets.ISO_8859_1, HANDSHAKE).succeeded();
    } catch (IOException e) {
      throw Failure.failed(
          "the names are stored, but could not be verified: " + e.getMessage(), "Install openssl.");
    }
  }
}
