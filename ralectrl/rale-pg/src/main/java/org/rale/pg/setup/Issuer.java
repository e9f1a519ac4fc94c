package org.rale.pg.setup;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import org.rale.agentkeys.SharedNames;
import org.rale.client.output.Failure;
import org.rale.pg.host.Disk;
import org.rale.pg.store.ConfigurationStore;
import org.rale.settings.BadValueException;
import org.rale.settings.PemFile;
import org.rale.tls.Certificates;

/**
 * Has the authority of this machine's raled issue certificates. A key never leaves PostgreSQL's
 * user, and the authority's never leaves raled's.
 */
record Issuer(
    DraftSettings draft, Account postgres, LocalRaled raled, Path scripts, SetupListener listener) {

  /**
   * Issues a certificate in the authority's directory.
   *
   * @param subject USER for a client, or NAME=HOST for the server, which also gets the names of its
   *     machine and the shared ones
   */
  void issue(String subject, Path key, Path certificate) throws Failure {
    boolean server = subject.contains("=");
    List<String> more = server ? machineNames() : List.of();
    String request = postgres.require(tool(), "request", key.toString());
    run(
        request,
        "sign",
        certificate,
        subject + (more.isEmpty() ? "" : "," + String.join(",", more)));
    if (server) {
      // raled would add them too, but only after the server has begun to take clients.
      List<String> shared =
          new ConfigurationStore(raled, draft.get("cluster")).sharedNames().names();
      if (!shared.isEmpty()) {
        run("", "share", certificate, String.join(",", shared));
      }
    }
    listener.changed("issued " + certificate);
  }

  /** Adds those of the machine's names that the server's certificate lacks. */
  void addMachineNames(Path file) throws Failure {
    X509Certificate present;
    try {
      present = new PemFile(file, raled.account().read(file)).certificates().getFirst();
    } catch (BadValueException e) {
      throw Failure.failed(String.valueOf(e.reason()), "Remove " + file + ", and run this again.");
    }
    List<String> missing =
        machineNames().stream().filter(name -> !Certificates.names(present, name)).toList();
    if (!missing.isEmpty()) {
      run("", "extend", file, String.join(",", missing));
      listener.changed("added " + String.join(", ", missing) + " to " + file);
    }
  }

  /** A former member that has joined again may have certificates from before a rotation. */
  boolean hasIssued(Path authority, Path certificate) throws Failure {
    return raled
        .account()
        .run(
            "openssl",
            "verify",
            "-no_check_time",
            "-partial_chain",
            "-CAfile",
            authority.resolve("ca.crt").toString(),
            certificate.toString())
        .succeeded();
  }

  /** Returns the names other than the setting host by which clients may call this server. */
  private List<String> machineNames() throws Failure {
    String kernel = Disk.read(Path.of("/proc/sys/kernel/hostname")).strip();
    String full = Account.SELF.run("hostname", "--fqdn").out().strip();
    return Stream.of(draft.get("node"), kernel.split("\\.", -1)[0], kernel, full)
        .map(Certificates::canonical)
        .filter(name -> SharedNames.isValid(name) && !name.equalsIgnoreCase(draft.get("host")))
        .distinct()
        .toList();
  }

  private void run(String input, String command, Path certificate, String argument) throws Failure {
    String name = Disk.name(certificate).replaceFirst("\\.crt$", "");
    raled
        .account()
        .requirePiped(input, tool(), command, Disk.parent(certificate).toString(), name, argument);
  }

  private String tool() {
    Path checkout = scripts.resolveSibling("certificates");
    return (Files.exists(checkout)
            ? checkout
            : scripts.resolve("../../../bin/rale-certificates").normalize())
        .toString();
  }
}
