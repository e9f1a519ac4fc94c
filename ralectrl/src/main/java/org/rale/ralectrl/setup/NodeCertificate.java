package org.rale.ralectrl.setup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.ConfigFile;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;
import org.rale.client.tls.TlsContext;
import org.rale.request.ErrorCode;
import org.rale.settings.ValueSyntax;
import org.rale.tls.Certificates;

/**
 * The certificate of a node that moves. Until the new address is recorded it needs both: the other
 * members check the old one when the node calls them, and the new one when they call it there.
 *
 * @param file null if the node does not use TLS
 */
public record NodeCertificate(Machine machine, @Nullable Path file) {
  /** The script adds these to every node's certificate. */
  private static final List<String> LOOPBACK =
      Stream.of("localhost", "127.0.0.1", "::1").map(Certificates::spelling).toList();

  /**
   * @param directory raled's working directory
   */
  public static NodeCertificate of(Machine machine, ConfigFile config, Path directory)
      throws Failure {
    String enabled = config.setting("enable_tls");
    String name = config.setting("tls_cert_file");
    boolean used = enabled != null && ValueSyntax.bool(enabled).orElse(false);
    return new NodeCertificate(
        machine,
        used && name != null ? directory.resolve(ValueParser.path("tls_cert_file", name)) : null);
  }

  /**
   * Adds the node's address to the certificate, and returns whether it was missing.
   *
   * @throws Failure if only the administrator can do that
   */
  public boolean extendTo(NodeFile node) throws Failure, IOException {
    if (file == null
        || TlsContext.certificates(file).stream()
            .anyMatch(certificate -> Certificates.names(certificate, node.address()))) {
      return false;
    }
    if (!canIssue()) {
      boolean own = file.equals(machine.tls("node.crt"));
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.BAD_REQUEST,
          own
              ? "the authority's key is not on this node"
              : file + " does not name " + node.address(),
          List.of(),
          own
              ? "Put it back at " + machine.tls("ca.key") + "."
              : "Replace it with a certificate for both the old and the new address, and repeat the"
                  + " command.");
    }
    issue(node, hosts());
    return true;
  }

  /** Takes former addresses out of the certificate, since other machines may be given them. */
  public void drop(List<String> addresses, NodeFile node) throws Failure, IOException {
    if (!canIssue()) {
      return;
    }
    List<String> former =
        addresses.stream()
            .filter(address -> !address.equals(node.address()) && !address.equals(node.name()))
            .map(Certificates::spelling)
            .toList();
    if (hosts().stream().anyMatch(former::contains)) {
      issue(node, hosts().stream().filter(host -> !former.contains(host)).toList());
    }
  }

  private boolean canIssue() {
    return machine.tls("node.crt").equals(file) && Files.exists(machine.tls("ca.key"));
  }

  private List<String> hosts() throws Failure {
    X509Certificate present = TlsContext.certificates(machine.tls("node.crt")).getFirst();
    return Certificates.hosts(present).stream().filter(host -> !LOOPBACK.contains(host)).toList();
  }

  private void issue(NodeFile node, List<String> others) throws Failure, IOException {
    machine.issueCertificate(
        node.name(),
        Stream.concat(Stream.of(Certificates.spelling(node.address())), others.stream())
            .distinct()
            .toList());
  }
}
