package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.managers.ServerConfiguration;

/** Compares the settings with those that {@link ConfigurationKeeper} kept at the last start. */
public final class LastStart {
  private LastStart() {}

  /** Returns the identifier of the database that an agent last started; empty if it is unknown. */
  public static String system(DataDirectory data) {
    Snapshot started = Snapshot.load(data.beside(Sibling.CONF_STARTED));
    return started == null ? "" : started.system();
  }

  /** Returns whether the server may have other settings than when it last started successfully. */
  public static boolean hadOtherSettings(DataDirectory data) {
    Snapshot started = Snapshot.load(data.beside(Sibling.CONF_STARTED));
    try {
      Snapshot now = Snapshot.of(data, ServerConfiguration.ofData(data.path()));
      return started != null
          && started.system().equals(now.system())
          && !settings(started).equals(settings(now));
    } catch (IOException e) {
      return true;
    }
  }

  private static Map<Path, Snapshot.File> settings(Snapshot snapshot) {
    Map<Path, Snapshot.File> files = new HashMap<>(snapshot.files());
    files.values().removeIf(file -> file.part() != Part.SETTINGS);
    return files;
  }
}
