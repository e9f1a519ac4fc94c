package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.lab.Unchecked.unchecked;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.rale.process.Until;

/** Runs scripts/postgresql/examples on the clients' machine. Only paths and servers are changed. */
public final class Examples {
  /** The libpq strings of the user app. */
  public static final String HAPROXY =
      "host=127.0.0.1 port=5000 dbname=postgres user=app password=app";

  public static final String PGBOUNCER =
      "host=127.0.0.1 port=6432 dbname=postgres user=app password=app";

  private final PgCluster cluster;
  private final Machine client;

  public Examples(PgCluster cluster) {
    Assumptions.assumeTrue(cluster.spec().servers() <= 3, "the examples name three servers");
    this.cluster = cluster;
    client = cluster.client();
  }

  private String text(String name) {
    Path file = Path.of(Release.CURRENT.script("postgresql/examples/" + name));
    String text =
        unchecked(() -> Files.readString(file))
            .replace("/var/log/postgresql", client.logs())
            .replace("/etc/pgbouncer", Machine.HOME);
    return cluster.spec().servers() == 3
        ? text
        : text.replaceAll(" *server pg3 .*\n|,10\\.0\\.0\\.3(:5432)?|(?m),5432$", "");
  }

  public void startHaproxy() {
    Job proxy = start(HAPROXY, "haproxy.cfg", "haproxy", "-db", "-f");
    // Each server fails the check of one port. Until then, a session there would be closed.
    Until.holds(
        "HAProxy has checked every server",
        () ->
            proxy.output().lines().filter(line -> line.contains("code: 503")).count()
                >= cluster.servers().size());
  }

  /** HAProxy must be running. The password of the administrator rale_pg is "secret". */
  public void startPgBouncer() {
    client.write(Machine.HOME + "/userlist.txt", "\"app\" \"app\"\n\"rale_pg\" \"secret\"\n");
    start(PGBOUNCER, "pgbouncer.ini", "pgbouncer", "-q");
  }

  private Job start(String connection, String file, String... command) {
    String copy = Machine.HOME + "/" + file;
    client.write(copy, text(file));
    String[] words = Machine.concat(List.of(command), copy);
    // As under its unit, HAProxy begins as root, and the file changes the user.
    Job proxy = command[0].equals("haproxy") ? client.startAsRoot(words) : client.start(words);
    Until.holds(
        command[0] + " leads to the primary",
        () -> {
          assertThat(proxy.isRunning()).as("%s runs: %s", command[0], proxy.output()).isTrue();
          return client
              .run("timeout", "10", "psql", "-XAtc", "select pg_is_in_recovery()", connection)
              .require()
              .equals("f");
        });
    return proxy;
  }

  /** Installs pg_service.conf, and returns the libpq string that uses it. */
  public String installService() {
    client.write(Machine.HOME + "/.pg_service.conf", text("pg_service.conf"));
    return "service=main user=app password=app";
  }

  /** The example's kernel settings would also help libpq, so it gets a machine of its own. */
  public Load.Application startJdbc() {
    ClientFile file = new ClientFile(text("jdbc.properties"));
    Machine machine = cluster.secondClient();
    file.install(machine, "jdbc.properties");
    file.runCommands(machine, command -> true);
    String url = file.text().split("(?m)^jdbcUrl=")[1].lines().findFirst().orElseThrow();
    return cluster.load().startApplication(machine, url);
  }
}
