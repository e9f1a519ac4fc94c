package org.rale.ralectrl.doctor;

import java.nio.file.Path;
import java.util.List;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;

/** Checks on this machine that PostgreSQL's superusers can't administer the store. */
final class GroupCheck {
  private GroupCheck() {}

  static List<Finding> ofThisMachine() {
    return of(Disk.read(Path.of("/etc/group")), Disk.read(Path.of(Settings.DEFAULT_FILE)));
  }

  /** An agent that was configured by hand may need the group, for the control socket. */
  static List<Finding> of(String groups, String agentSettings) {
    Check check = new Check("security");
    if (groups.lines().anyMatch(line -> line.matches("rale:[^:]*:[^:]*:(.*,)?postgres(,.*)?"))
        && agentSettings.lines().anyMatch(line -> line.matches("\\s*rale\\s*=(?!.*unix:).*"))) {
      check.warning(
          "the user postgres is in the group rale on this machine, so PostgreSQL's superusers can"
              + " administer the store",
          "On each database server, the primary after a switchover: gpasswd -d postgres rale &&"
              + " rale-pg setup && systemctl stop rale-pg && systemctl start rale-pg");
    }
    return check.findings();
  }
}
