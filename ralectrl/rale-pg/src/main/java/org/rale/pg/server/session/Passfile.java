package org.rale.pg.server.session;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;

/** Finds passwords as libpq does. */
public final class Passfile {
  private Passfile() {}

  /** Returns the superuser's password for the local socket; empty if there is none. */
  public static String password(Settings settings) {
    return password(
        settings,
        List.of("localhost", settings.socketDirectory().toString()),
        settings.address().port(),
        SqlSession.DATABASE,
        settings.superuser());
  }

  /**
   * Returns the password with which a standby that has the same file would connect to this server.
   */
  public static String forReplication(Settings settings) {
    return forReplication(settings, settings.address().port());
  }

  /** Like {@link #forReplication(Settings)}, if this server had that port. */
  public static String forReplication(Settings settings, int port) {
    return password(
        settings,
        List.of(settings.address().host()),
        port,
        "replication",
        settings.replicationUser());
  }

  private static String password(
      Settings settings, List<String> hosts, int port, String database, String user) {
    Map<String, String> environment = System.getenv();
    String password = environment.getOrDefault("PGPASSWORD", "");
    if (!password.isEmpty()) {
      return password;
    }
    Path file = settings.passfile();
    if (file == null) {
      String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
      file = Path.of(environment.getOrDefault("PGPASSFILE", home + "/.pgpass"));
    }
    return find(
        Disk.read(file),
        List.of(hosts, List.of(Integer.toString(port)), List.of(database), List.of(user)));
  }

  /**
   * Returns the password of the first matching line; empty if there is none.
   *
   * @param wanted the acceptable values for host, port, database and user
   */
  public static String find(String text, List<List<String>> wanted) {
    for (String line : text.lines().toList()) {
      List<String> fields = split(line);
      boolean matches = !line.startsWith("#") && fields.size() > wanted.size();
      for (int index = 0; matches && index < wanted.size(); index++) {
        matches = fields.get(index).equals("*") || wanted.get(index).contains(fields.get(index));
      }
      if (matches) {
        return fields.get(wanted.size());
      }
    }
    return "";
  }

  private static List<String> split(String line) {
    List<String> fields = new ArrayList<>();
    StringBuilder field = new StringBuilder();
    for (int index = 0; index < line.length(); index++) {
      char c = line.charAt(index);
      if (c == ':') {
        fields.add(field.toString());
        field.setLength(0);
      } else {
        field.append(c == '\\' && index + 1 < line.length() ? line.charAt(++index) : c);
      }
    }
    fields.add(field.toString());
    return fields;
  }
}
