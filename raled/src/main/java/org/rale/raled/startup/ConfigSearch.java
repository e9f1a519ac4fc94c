package org.rale.raled.startup;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Looks for the configuration file if the command line names none.
 *
 * @param places in the order in which they are tried
 */
public record ConfigSearch(List<Path> places) {

  /**
   * Returns the places for this user. The home directory is {@code HOME} or, if that is not set,
   * the one in the user database, as in a shell. Java itself uses only the latter, so a daemon with
   * another {@code HOME} would read the wrong file.
   *
   * @param userHome the home directory from the user database, or empty if there is none
   */
  public static ConfigSearch of(Map<String, String> environment, String userHome) {
    String homeVariable = environment.getOrDefault("HOME", "");
    String home = homeVariable.isEmpty() ? userHome : homeVariable;
    List<Path> places = new ArrayList<>();
    if (!home.isEmpty()) {
      places.add(Path.of(home, ".config/rale/raled.conf"));
    }
    places.add(Path.of("/etc/rale/raled.conf"));
    places.add(Path.of("raled.conf"));
    return new ConfigSearch(places);
  }

  /**
   * Returns the first file that exists. If that can't be read, no other one is used in its place.
   */
  public Optional<Path> find() {
    return places.stream().filter(Files::exists).findFirst();
  }
}
