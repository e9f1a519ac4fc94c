package org.rale.pg.upgrade;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.pg.config.Settings;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.server.configuration.Isolation;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.session.Tools;
import org.rale.pg.server.slots.SlotSettings;

/**
 * Runs pg_upgrade. Both of its servers read the local server's configuration, in {@link Isolation}.
 */
public record PgUpgrade(Tools before, Tools after) {
  private static final int MAX_JOBS = 8;
  private static final int SHOWN_LINES = 8;

  /** Has pg_upgrade compare the running server with an empty database. */
  public void check(Path target) throws IOException, OperationException {
    Settings settings = before.host().settings();
    run(settings.dataDirectory(), target, "--check", "--old-port=" + settings.address().port());
  }

  /**
   * Upgrades a stopped database. It stays usable until the new one has changed a table, which both
   * share.
   */
  public void link(Path source, Path target) throws IOException, OperationException {
    // In pg_upgrade's mode, PostgreSQL 17.0 to 17.5 refuse this in a file, even if it is
    // overridden.
    new AutoConf(source).manage(Map.of(SlotSettings.KEEP_SIZE, ""));
    run(source, target, "--jobs=" + Math.min(MAX_JOBS, Runtime.getRuntime().availableProcessors()));
  }

  private void run(Path source, Path target, String... options)
      throws IOException, OperationException {
    Host host = before.host();
    Path configured = host.data().path();
    List<String> command =
        new ArrayList<>(
            List.of(
                after.host().program("pg_upgrade"),
                "--link",
                "--old-bindir=" + host.programs(),
                "--new-bindir=" + after.host().programs(),
                "--old-datadir=" + source,
                "--new-datadir=" + target,
                "--username=" + host.settings().superuser(),
                "--socketdir=" + PrivateServer.sockets(host),
                "--old-options="
                    + String.join(
                        " ", PrivateServer.arguments(host, source, configured, List.of())),
                "--new-options="
                    + String.join(
                        " ",
                        PrivateServer.arguments(
                            after.host(), target, configured, List.of("archive_mode=off")))));
    command.addAll(List.of(options));
    // Its sessions get only the settings that the earlier version has too.
    // It leaves a script there that would delete the new database once that has the old path.
    Runner.Output output =
        after.run(before.process(command).directory(Disk.parent(target).toFile()));
    if (!output.succeeded()) {
      Processes.killPostgres(target);
      throw failure(output, target.resolve("pg_upgrade_output.d"));
    }
  }

  /** Its output only names the files that have the cause, and those are about to be deleted. */
  private OperationException failure(Runner.Output output, Path reports) throws IOException {
    List<String> all = new ArrayList<>(output.lines());
    List<String> causes =
        new ArrayList<>(all.stream().filter(line -> line.matches(".* fatal")).toList());
    if (Files.isDirectory(reports)) {
      try (Stream<Path> files = Files.walk(reports)) {
        for (Path file : files.filter(each -> each.toString().matches(".*\\.(txt|log)")).toList()) {
          List<String> lines = Disk.read(file).lines().toList();
          all.add("\n" + Disk.name(file) + ":");
          all.addAll(lines);
          lines.stream()
              .filter(line ->
                  file.toString().endsWith(".txt")
                      || line.matches("pg_\\w+: (error:|from TOC).*|FATAL: .*"))
              .forEach(causes::add);
        }
      }
    }
    if (causes.isEmpty()) {
      causes.addAll(
          output.lines().subList(Math.max(0, output.lines().size() - 3), output.lines().size()));
    }
    Path log = PrivateServer.logFile(before.host());
    Disk.replace(log, String.join("\n", all) + "\n");
    return new OperationException(
        "pg_upgrade failed (%s)"
            .formatted(
                causes.stream()
                    .filter(line -> !line.isBlank())
                    .distinct()
                    .limit(SHOWN_LINES)
                    .collect(Collectors.joining("; "))),
        "see %s".formatted(log));
  }
}
