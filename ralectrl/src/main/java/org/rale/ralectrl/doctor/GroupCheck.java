package org.rale.ralectrl.doctor;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;

/** Checks on this machine that PostgreSQL's superusers can't administer the store. */
final class GroupCheck {
  private static final String EFFECT = ", so PostgreSQL's superusers can administer the store";
  private static final String EACH_SERVER =
      "On each database server, the primary after a switchover: ";
  private static final Pattern GROUP = Pattern.compile("(?m)^rale:[^:\n]*:([0-9]+):");
  private static final Pattern UNIT = Pattern.compile("(rale-pg(@[\\w-]+)?)\\.service");

  private GroupCheck() {}

  static List<CheckResult> ofThisMachine() {
    return ofMachine(Path.of("/"));
  }

  /** Reports the cause if it finds one, or else the processes that still have the group. */
  static List<CheckResult> ofMachine(Path root) {
    String groups = Disk.read(root.resolve("etc/group"));
    String agentSettings = Disk.read(root.resolve(Settings.DEFAULT_FILE.substring(1)));
    List<CheckResult> causes =
        Stream.concat(of(groups, agentSettings).stream(), ofDropIns(root).stream()).toList();
    return causes.isEmpty() ? ofProcesses(root, groups) : causes;
  }

  /** Leaving the group would cut off an agent that uses the control socket. */
  static List<CheckResult> of(String groups, String agentSettings) {
    Check check = new Check("security");
    if (groups.lines().anyMatch(line -> line.matches("rale:[^:]*:[^:]*:(.*,)?postgres(,.*)?"))
        && agentSettings.lines().anyMatch(line -> line.matches("\\s*rale\\s*=(?!.*unix:).*"))) {
      check.warning(
          "the user postgres is in the group rale on this machine" + EFFECT,
          EACH_SERVER + "gpasswd -d postgres rale && rale-pg setup && " + restart("rale-pg"));
    }
    return check.findings();
  }

  private static List<CheckResult> ofDropIns(Path root) {
    Check check = new Check("security");
    for (Path directory : entries(root.resolve("etc/systemd/system"))) {
      Matcher unit = UNIT.matcher(Disk.name(directory));
      Path dropIn = directory.resolve("groups.conf");
      if (unit.lookingAt() && Disk.read(dropIn).contains("\nSupplementaryGroups=rale")) {
        check.warning(
            dropIn + " gives the agent the group rale" + EFFECT,
            "In the agent's setting rale, replace the socket by the node's HOST:PORT. Give it files"
                + " that postgres can read without that group. "
                + EACH_SERVER
                + "rm %s && systemctl daemon-reload && %s"
                    .formatted(dropIn, restart(unit.group(1))));
      }
    }
    return check.findings();
  }

  /** PostgreSQL outlasts a restart of its agent, and keeps the groups with which it began. */
  private static List<CheckResult> ofProcesses(Path root, String groups) {
    Check check = new Check("security");
    Matcher group = GROUP.matcher(groups);
    if (group.find()) {
      Pattern member = Pattern.compile("(?m)^Groups:.*\\b" + group.group(1) + "\\b");
      entries(root.resolve("proc")).stream()
          .filter(process -> Disk.name(process).matches("[0-9]+"))
          .filter(process -> member.matcher(Disk.read(process.resolve("status"))).find())
          .flatMap(process -> UNIT.matcher(Disk.read(process.resolve("cgroup"))).results())
          .map(unit -> unit.group(1))
          .distinct()
          .forEach(unit ->
              check.warning(
                  "processes of " + unit + " have the group rale on this machine" + EFFECT,
                  "Make sure that neither the user postgres nor the unit has that group, and"
                      + " that the agent's setting rale names no socket. "
                      + EACH_SERVER
                      + restart(unit)));
    }
    return check.findings();
  }

  /** "systemctl restart" would leave PostgreSQL running. */
  private static String restart(String unit) {
    return "systemctl stop %1$s && systemctl start %1$s".formatted(unit);
  }

  private static List<Path> entries(Path directory) {
    File[] files = directory.toFile().listFiles();
    return files == null ? List.of() : Stream.of(files).map(File::toPath).sorted().toList();
  }
}
