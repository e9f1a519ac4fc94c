package org.rale.pg.server.configuration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.SettingLine;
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
  private static final String NO_START = "PostgreSQL would not start: ";

  /** A match only adds to an explanation, so another language does no harm. */
  private static final Pattern UNKNOWN_NAME =
      Pattern.compile("unrecognized configuration parameter \"([^\"]+)\"");

  /** Places in the trial's file mean nothing to the reader, and a report has little room. */
  private static final Pattern OWN_PLACE =
      Pattern.compile(
          " in file \"[^\"]*\\.proposed\" line \\d+|^configuration file \"[^\"]*\\.proposed\""
              + " contains errors$");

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
        .map(failure -> NO_START + failure.reason());
  }

  /** Like {@link #whyNoStart}, or else why writes would stop that are possible at present. */
  Optional<String> whyHarmful(byte[] settings, byte[] rules)
      throws IOException, OperationException {
    Optional<ConfigurationCheck.Failure> failure =
        trialOf(settings, rules).run(ConfigurationCheck.Goal.WRITES);
    if (failure.isEmpty()) {
      return Optional.empty();
    }
    Optional<String> noStart = allReasons(settings, rules);
    ConfigurationCheck present =
        new ConfigurationCheck(scratch, ServerConfiguration.ofData(host.data().path()));
    return noStart.isPresent() || present.run(ConfigurationCheck.Goal.WRITES).isPresent()
        ? noStart
        : Optional.of("writes would stop: " + failure.get().reason());
  }

  /**
   * Like {@link #whyNoStart}. PostgreSQL looks at the values only if it knows all names, and at the
   * rules only if it accepts the settings, so further trials leave out what it has objected to.
   */
  private Optional<String> allReasons(byte[] settings, byte[] rules)
      throws IOException, OperationException {
    Optional<ConfigurationCheck.Failure> first =
        trialOf(settings, rules).run(ConfigurationCheck.Goal.START);
    if (first.isEmpty()) {
      return Optional.empty();
    }
    List<ConfigurationCheck.Failure> failures = new ArrayList<>(List.of(first.get()));
    String unknown =
        UNKNOWN_NAME
            .matcher(first.get().reason())
            .results()
            .map(found -> Pattern.quote(found.group(1)))
            .collect(Collectors.joining("|"));
    if (!unknown.isEmpty()) {
      String rest = SettingLine.disable(new String(settings, ISO_8859_1), unknown);
      trialOf(rest.getBytes(ISO_8859_1), rules)
          .run(ConfigurationCheck.Goal.START)
          .ifPresent(failures::add);
    }
    if (failures.getLast().part() == Part.SETTINGS) {
      trialOf(Files.readAllBytes(host.data().file("postgresql.conf")), rules)
          .run(ConfigurationCheck.Goal.START)
          .filter(failure -> failure.part() == Part.ACCESS_RULES)
          .ifPresent(failures::add);
    }
    return Optional.of(
        failures.stream()
            .flatMap(failure -> Stream.of(failure.reason().split("; ")))
            .map(message -> OWN_PLACE.matcher(message).replaceAll(""))
            .filter(message -> !message.isEmpty())
            .distinct()
            .collect(Collectors.joining("; ", NO_START, "")));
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
