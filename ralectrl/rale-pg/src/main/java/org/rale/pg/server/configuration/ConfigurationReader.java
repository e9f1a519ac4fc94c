package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.settings.FileStamp;

/** Reads the configuration files whenever they have changed. It is thread-safe. */
final class ConfigurationReader {
  /**
   * @param stamps those of the paths, from before they were read
   */
  record Reading(
      List<Path> paths,
      List<FileStamp> stamps,
      ServerConfiguration configuration,
      Snapshot snapshot) {}

  private final DataDirectory data;
  private volatile @Nullable Reading reading;

  ConfigurationReader(DataDirectory data) {
    this.data = data;
  }

  /** The agent's own changes to postgresql.auto.conf must not make it read all files again. */
  Reading read() throws IOException {
    Reading last = reading;
    Path auto = data.autoConf().file();
    if (last != null
        && FileStamp.of(last.paths()).equals(last.stamps())
        && new Snapshot.File(Part.SETTINGS, data.autoConf().usersLines())
            .equals(last.snapshot().files().get(auto))) {
      return last;
    }
    List<Path> paths = paths(ServerConfiguration.ofData(data.path()));
    List<FileStamp> stamps = FileStamp.of(paths);
    ServerConfiguration configuration = ServerConfiguration.ofData(data.path());
    Reading next = new Reading(paths, stamps, configuration, Snapshot.of(data, configuration));
    reading = paths.equals(paths(configuration)) ? next : null;
    return next;
  }

  private List<Path> paths(ServerConfiguration configuration) {
    List<Path> paths = new ArrayList<>(configuration.files());
    paths.remove(data.autoConf().file());
    paths.addAll(Snapshot.accessFiles(data, configuration));
    return paths;
  }
}
