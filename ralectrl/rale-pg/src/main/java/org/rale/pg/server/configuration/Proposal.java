package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;

/**
 * Tests other contents of postgresql.conf and pg_hba.conf. They are written beside the originals
 * meanwhile, so that relative paths in them mean the same.
 */
final class Proposal implements AutoCloseable {
  private final Host host;
  private final ScratchCluster scratch;
  private final Path settingsFile;
  private final Path rulesFile;

  /**
   * @param presentRules the path of pg_hba.conf
   */
  Proposal(Host host, ScratchTemplate template, Path presentRules) {
    this.host = host;
    this.scratch = new ScratchCluster(host, new Runner(host), template);
    this.settingsFile = host.data().file("postgresql.conf.proposed");
    this.rulesFile = Disk.withSuffix(presentRules, ".proposed");
  }

  /** Returns why the server would not start with these contents, if it would not. */
  Optional<String> whyNoStart(byte[] settings, byte[] rules)
      throws IOException, OperationException {
    return trialOf(settings, rules)
        .run(ConfigurationCheck.Goal.START)
        .map(failure -> "PostgreSQL would not start: " + failure.reason());
  }

  /** Like {@link #whyNoStart}, or else why writes would stop that are possible at present. */
  Optional<String> whyHarmful(byte[] settings, byte[] rules)
      throws IOException, OperationException {
    Optional<ConfigurationCheck.Failure> failure =
        trialOf(settings, rules).run(ConfigurationCheck.Goal.WRITES);
    if (failure.isEmpty()) {
      return Optional.empty();
    }
    Optional<String> noStart = whyNoStart(settings, rules);
    ConfigurationCheck present =
        new ConfigurationCheck(scratch, ServerConfiguration.ofData(host.data().path()));
    return noStart.isPresent() || present.run(ConfigurationCheck.Goal.WRITES).isPresent()
        ? noStart
        : Optional.of("writes would stop: " + failure.get().reason());
  }

  private ConfigurationCheck trialOf(byte[] settings, byte[] rules) throws IOException {
    Disk.replace(settingsFile, settings);
    Disk.replace(rulesFile, rules);
    ServerConfiguration proposed =
        ServerConfiguration.of(List.of(settingsFile, host.data().autoConf().file()));
    return new ConfigurationCheck(scratch, proposed, settingsFile, rulesFile);
  }

  @Override
  public void close() throws IOException {
    try (scratch) {
      Files.deleteIfExists(settingsFile);
      Files.deleteIfExists(rulesFile);
    }
  }
}
