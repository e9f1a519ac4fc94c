package org.rale.raled.http;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.security.SecurityContext;
import org.rale.tls.Certificates;

/** The host names under which browsers may reach this node. Any thread may call all methods. */
public final class AllowedHosts {
  private final SecurityContext protection;
  private volatile Set<String> configured = Set.of();

  public AllowedHosts(NodeConfig config, SecurityContext protection) {
    this.protection = protection;
    configure(config);
  }

  public void configure(NodeConfig config) {
    configured =
        Stream.concat(
                Stream.of(
                    config.nodeName(),
                    config.nodeIp(),
                    config.bindIp(),
                    config.httpIp(),
                    machineName()),
                config.httpHostNames().stream())
            .map(Certificates::canonical)
            .collect(Collectors.toUnmodifiableSet());
  }

  /**
   * @param name in lower case, without a final dot
   */
  public boolean contains(String name) {
    return configured.contains(name)
        || protection
            .tls()
            .filter(tls -> Certificates.names(tls.credentials().certificate(), name))
            .isPresent();
  }

  /** The JDK would ask the resolver, which may take seconds. */
  private static String machineName() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException _) {
      return "localhost";
    }
  }
}
