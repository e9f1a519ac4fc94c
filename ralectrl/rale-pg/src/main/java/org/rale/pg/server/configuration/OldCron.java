package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.rale.pg.host.Disk;
import org.rale.pg.host.DrillOptions;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.managers.ServerConfiguration;

/**
 * Keeps pg_cron out of a drill if it lacks the setting that stops its jobs, as Debian 12's does
 * (P-24). No other setting does that: it raises a cron.max_running_jobs of 0 to 1.
 */
public final class OldCron {
  private OldCron() {}

  /** Returns the settings for a drill, each as {@code name=value}; usually none. */
  public static List<String> options(Host host) throws IOException, OperationException {
    List<String> libraries = List.of(host.configured("shared_preload_libraries", "").split(","));
    if (libraries.stream().noneMatch(DrillOptions::isCron) || hasSetting(host)) {
      return List.of();
    }
    String others =
        libraries.stream()
            .filter(name -> !DrillOptions.isCron(name))
            .collect(Collectors.joining(","));
    return List.of("shared_preload_libraries=" + others.strip(), DrillOptions.UNLOADS + "=pg_cron");
  }

  /** Only a server that has loaded the library shows its settings, and that would be too late. */
  private static boolean hasSetting(Host host) throws IOException {
    List<Path> files =
        StartFiles.installed(host, ServerConfiguration.ofData(host.data().path()))
            .stamps()
            .keySet()
            .stream()
            .filter(file -> DrillOptions.isCron(Disk.name(file)) && Files.isRegularFile(file))
            .toList();
    for (Path file : files) {
      if (!Files.readString(file, StandardCharsets.ISO_8859_1).contains(DrillOptions.CRON)) {
        return false;
      }
    }
    return !files.isEmpty();
  }
}
