package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.rale.process.Until;
import org.rale.process.lab.ClientFile;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Result;
import org.rale.process.lab.Server;

/** Clients that verify PostgreSQL by name. */
class ServerCertificateIT {
  @ClusterTest
  void certificateKeepsHostNameAndSharedNamesAfterRotationAndReissue(PgCluster cluster) {
    Server primary = cluster.primary();
    Server standby = cluster.standby();
    assertThat(login(primary, "db.example.org", ClientFile.CA).output())
        .contains("does not match host name");
    assertThat(sharedNames(primary, "set", "DB.example.org", "10.0.0.100", "fd00::100"))
        .contains(standby + " presents db.example.org, 10.0.0.100, fd00::100");

    cluster.expectDisruption("ROTATE");
    primary.ralectrl("--timeout=120", "ROTATE").require();
    // After a MOVE, too, the set-up issues the certificate anew.
    standby.shell("rm " + Machine.HOME + "/store/tls/pg-*-server.crt");
    standby.setup().require();
    primary.shellAsRoot("hostname renamed.example.org");
    primary.setup().require();
    Until.holds(
        "the primary presents its new name",
        () -> login(primary, "renamed", ClientFile.CA).succeeded());
    for (Server server : cluster.servers()) {
      for (String name : List.of(server.name(), "db.example.org", "10.0.0.100")) {
        Until.holds(
            server + " presents " + name, () -> login(server, name, ClientFile.CA).succeeded());
      }
    }

    sharedNames(primary, "set", "other.example.org");
    assertThat(sharedNames(standby)).isEqualTo("other.example.org");
    assertThat(login(primary, "db.example.org", ClientFile.CA).succeeded()).isFalse();
    login(primary, primary.name(), ClientFile.CA).require();
  }

  /** These are the steps of docs/start/APPLICATIONS.md. */
  @ClusterTest
  void replicationAndClientsWorkWithServerCertificatesFromAnExternalCa(PgCluster cluster) {
    String company = Machine.SHARED + "/company";
    Server first = cluster.primary();
    first.run("certificates", "authority", company).require();
    for (Server server : cluster.servers()) {
      first
          .run("certificates", "node", company, server + "=db.example.com," + server.address())
          .require();
      if (server.majorVersion() < 15) {
        // This also lists the address among the DNS names, where that libpq looks for it.
        first.run("certificates", "extend", company, server.name(), server.address()).require();
      }
      server.shell("cat %s/ca.crt %s >servers-ca.crt".formatted(company, ClientFile.CA));
      server.configureAgent("replication_ca_file = " + Machine.HOME + "/servers-ca.crt");
    }
    first.ralePg("reload", "--all").require();

    for (Server standby : cluster.standbys()) {
      present(standby, company);
    }
    cluster.awaitHealthy();
    cluster.switchOver();
    present(first, company);
    cluster.awaitHealthy();
    for (Server server : cluster.servers()) {
      login(server, "db.example.com", company + "/ca.crt").require();
    }
  }

  private static void present(Server server, String directory) {
    server.configureAgent(
        "ssl_cert_file = %s/%s.crt".formatted(directory, server),
        "ssl_key_file = %s/%s.key".formatted(directory, server));
    server.stopAgent().heal();
    server.awaitStreaming();
  }

  private static String sharedNames(Server server, String... words) {
    List<String> command =
        new ArrayList<>(List.of("shared-names", "--raled-config", Machine.RALED_CONF));
    command.addAll(List.of(words));
    return server.ralePg(command.toArray(String[]::new)).require();
  }

  private static Result login(Server server, String name, String authority) {
    return server.run(
        "psql",
        "-Xc",
        "select",
        "host=%s hostaddr=%s dbname=postgres user=app password=app sslmode=verify-full sslrootcert=%s"
            .formatted(name, server.address(), authority));
  }
}
