package org.rale.process.lab;

import static org.rale.process.lab.Server.DATA;

import java.util.Map;
import java.util.TreeMap;

/**
 * Four real logins. Each depends on one file that a server has for itself, and has the same result
 * on all servers until that file is changed.
 */
final class Logins {
  static final String RULES = DATA + "/pg_hba.conf";
  static final String MAPS = DATA + "/pg_ident.conf";
  static final String AUTHORITIES = Machine.HOME + "/clients-ca.crt";
  static final String REVOCATIONS = Machine.HOME + "/clients.crl";

  /** A copy of the cluster's authority, which has issued the certificate of the user leaver. */
  static final String OWN = Machine.SHARED + "/own-authority";

  /** The authority that has issued the certificate of the user partner. */
  static final String PARTNER = Machine.SHARED + "/partner-authority";

  /** Once a server has any revocation list, it needs one of each authority. */
  private static final String ISSUE =
      """
      mkdir %1$s
      cp store/tls/ca.{crt,key} %1$s
      certificates user %1$s leaver
      certificates authority %2$s
      certificates user %2$s partner
      authority() {
        openssl ca -config <(printf '[ca]\\ndefault_ca = own\\n[own]\\ndatabase = index\\n') \\
          -cert ca.crt -keyfile ca.key -md sha256 -crldays 30 "$@"
      }
      for directory in %2$s %1$s; do
        cd $directory
        touch index
        authority -gencrl -out empty.crl
      done
      authority -revoke leaver.crt
      authority -gencrl -out leaver.crl
      """
          .formatted(OWN, PARTNER);

  private Logins() {}

  /** Gives all servers the same files. It runs before the agents start. */
  static void prepare(PgCluster cluster) {
    cluster.servers().get(0).shell(ISSUE);
    for (Server server : cluster.servers()) {
      server.shell(
          """
          cat %s/ca.crt >%s
          cat %s/empty.crl %s/empty.crl >%s
          sed -i -e '1i local all mapped peer map=staff' -e '1i hostssl all leaver,partner all cert' %s
          echo 'staff nobody mapped' >>%s
          """
              .formatted(OWN, AUTHORITIES, OWN, PARTNER, REVOCATIONS, RULES, MAPS));
      server.configure("ssl_crl_file = '" + REVOCATIONS + "'");
      server.configureAgent("ssl_ca_file = " + AUTHORITIES);
    }
  }

  static void createUsers(Server primary) {
    primary.sql(
        "create user guest password 'guest'; create user mapped; create user partner; create user"
            + " leaver");
  }

  /** Tries each login, and returns its result under the name of the file that decides it. */
  static Map<String, String> attempt(Server server) {
    String remote = "host=" + server.address() + " sslmode=require";
    String certified = remote + " sslcert=%1$s/%2$s.crt sslkey=%1$s/%2$s.key";
    Map<String, String> results = new TreeMap<>();
    results.put(nameOf(RULES), attempt(server, "guest", remote + " password=guest"));
    results.put(nameOf(MAPS), attempt(server, "mapped", ""));
    results.put(
        nameOf(AUTHORITIES), attempt(server, "partner", certified.formatted(PARTNER, "partner")));
    results.put(nameOf(REVOCATIONS), attempt(server, "leaver", certified.formatted(OWN, "leaver")));
    return results;
  }

  private static String attempt(Server server, String user, String options) {
    Result result = server.run("psql", "-XwU", user, "-c", "select", "dbname=postgres " + options);
    return user + (result.succeeded() ? " is admitted" : " is rejected");
  }

  static String nameOf(String file) {
    return file.substring(file.lastIndexOf('/') + 1);
  }
}
