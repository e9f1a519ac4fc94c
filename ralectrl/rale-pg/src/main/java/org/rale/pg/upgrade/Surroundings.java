package org.rale.pg.upgrade;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.rale.agentkeys.Key;
import org.rale.pg.backup.OrderContext;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.managers.ServerConfiguration;

/** Finds the places of the old version that the upgraded database would go on using. */
final class Surroundings {
  private static final Pattern PLACEHOLDER = Pattern.compile("%[pf]");

  private Surroundings() {}

  /** Warns of those places, and returns whether the new version could overwrite archived files. */
  static boolean check(OrderContext run) throws IOException {
    DataDirectory data = run.host().data();
    boolean mixes = mixesVersions(ServerConfiguration.ofData(data.path()));
    if (mixes) {
      run.warn(
          "unless your archiver keeps the versions apart, the new one writes into the old one's WAL"
              + " archive: see \"The WAL archive\" in operate/UPGRADE.md");
    }
    List<Path> places = new ArrayList<>(List.of(data.path(), Disk.real(data.path())));
    data.layout().links().forEach(link -> places.add(link.target()));
    int version = run.host().version();
    places.stream()
        .flatMap(place -> namedAfter(version, place).stream())
        .distinct()
        .forEach(directory ->
            run.warn(
                ("the upgraded database stays in %s, although that is named after the old"
                        + " version: do not delete it when you remove PostgreSQL %s")
                    .formatted(directory, version)));
    // The segments' numbers go on rising, but the timelines begin again. The first has no file.
    long timeline =
        Math.max(run.cluster().position().timeline(), run.cluster().get(Key.TIMELINE).number());
    return mixes && timeline > 1;
  }

  /** Returns whether WAL is archived to a place that is not known to depend on the version. */
  static boolean mixesVersions(ServerConfiguration files) {
    String mode = files.value("archive_mode");
    String command = files.value("archive_command");
    long uses = PLACEHOLDER.matcher(command).results().count();
    boolean onlyPgBackRest = uses == 1 && command.matches(".*pgbackrest .*archive-push.*");
    return (ServerConfiguration.isOn(mode) || mode.equalsIgnoreCase("always"))
        && (!files.value("archive_library").isEmpty()
            || (uses > 0 && !onlyPgBackRest && !command.contains("/$(cat PG_VERSION)")));
  }

  /** Returns the directory along a path whose name has the version, as 15 and pg15-data do. */
  static Optional<Path> namedAfter(int version, Path path) {
    for (Path each = path; each != null; each = each.getParent()) {
      if (each.toString().matches("(?i).*/[a-z_.-]*" + version + "(\\.\\d+)?[a-z_.-]*")) {
        return Optional.of(each);
      }
    }
    return Optional.empty();
  }
}
