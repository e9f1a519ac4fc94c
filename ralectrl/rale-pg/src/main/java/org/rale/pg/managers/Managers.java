package org.rale.pg.managers;

import static org.rale.pg.managers.ForeignFiles.isSame;
import static org.rale.pg.managers.ForeignFiles.list;
import static org.rale.pg.managers.ForeignFiles.text;
import static org.rale.pg.managers.ForeignFiles.valuesAfter;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.rale.agentkeys.Text;
import org.rale.pg.host.Disk;

/**
 * Finds the programs that manage a data directory, or will after a boot. It goes by their
 * configuration, because a manager need not be the postmaster's parent, and leaves its files in the
 * data directory when it is gone.
 *
 * @param root the root directory of the machine
 * @param settings the rale-pg.conf of the one agent that may manage the data
 */
public record Managers(Path root, Path data, Path settings) {
  public Managers(Path data, Path settings) {
    this(Path.of("/"), data, settings);
  }

  /**
   * @param source the process, unit or file in which it was found
   */
  public record Manager(Program program, String source, String problem, String remedy) {
    /** Returns its process ID; negative if it was not found as a process. */
    public long pid() {
      return Text.number(source.replaceFirst("^process ", ""));
    }

    /** Returns whether it is the unit that comes with PostgreSQL's package. */
    public boolean isPackagedUnit() {
      return program == Program.POSTGRES && Managers.isPackagedUnit(source);
    }
  }

  /** Returns whether a unit has a name that PostgreSQL's packages use. */
  public static boolean isPackagedUnit(String unit) {
    return unit.matches("postgresql(-\\d+)?(@.*)?\\.service");
  }

  /** Returns the managers that are running, even if they are paused. */
  public List<Manager> running() {
    List<Manager> found = new ArrayList<>();
    for (Path process : list(root.resolve("proc"), "[0-9]*")) {
      Optional<Invocation> command = Invocation.ofProcess(process, root);
      Program program = command.flatMap(Program::of).orElse(Program.POSTGRES);
      if (program == Program.POSTGRES || !hasAccess(process)) {
        continue;
      }
      String source = "process " + Disk.name(process);
      String who = program.title + " (" + source + ")";
      if (manages(program, command.orElseThrow())) {
        found.add(new Manager(program, source, who + " manages " + data, program.remedy));
      } else if (program.directories(command.orElseThrow()).isEmpty() && program.hasUsed(data)) {
        found.add(
            new Manager(
                program,
                source,
                who + " may still manage " + data + ": its data directory can't be determined",
                program.remedy));
      }
    }
    return found;
  }

  /** Returns the working directory of each Patroni that runs with this configuration file. */
  public static List<Path> workingDirectoriesOfPatroni(Path file) {
    Path root = Path.of("/");
    return list(root.resolve("proc"), "[0-9]*").stream()
        .flatMap(process -> Invocation.ofProcess(process, root).stream())
        .filter(command -> Program.of(command).equals(Optional.of(Program.PATRONI)))
        .filter(command ->
            command.arguments().stream().anyMatch(word -> isSame(command.path(word), file)))
        .map(command -> Disk.real(command.directory()))
        .toList();
  }

  /** Any user can give a process a manager's name, and must not block the agent with that. */
  private boolean hasAccess(Path process) {
    try {
      Object user = Files.getAttribute(process, "unix:uid");
      return user.equals(0)
          || user.equals(
              Files.getAttribute(Files.exists(data) ? data : Disk.parent(data), "unix:uid"));
    } catch (IOException e) {
      return false; // The process has ended, or there is nothing to manage.
    }
  }

  /** Returns the managers that start at boot, apart from {@link DebianCluster}s. */
  public List<Manager> atBoot() {
    List<Manager> found = new ArrayList<>();
    Units units = new Units(root);
    for (String unit : units.enabled()) {
      startedBy(unit, units.commands(unit), "Run as root: systemctl disable --now " + unit)
          .ifPresent(found::add);
    }
    List<Path> scripts = new ArrayList<>(List.of(root.resolve("etc/rc.local")));
    list(root.resolve("etc/service"), "*").stream()
        .filter(service -> !Files.exists(service.resolve("down")))
        .forEach(service -> scripts.add(service.resolve("run")));
    for (Path script : scripts) {
      if (Files.isExecutable(script)) {
        startedBy(script, text(script)).ifPresent(found::add);
      }
    }
    for (String directory :
        List.of("etc", "etc/cron.d", "var/spool/cron", "var/spool/cron/crontabs")) {
      for (Path table : list(root.resolve(directory), directory.equals("etc") ? "crontab" : "*")) {
        startedBy(
                table,
                text(table)
                    .lines()
                    .filter(line -> line.matches("\\s*(@reboot|\\w+=).*"))
                    .collect(Collectors.joining("\n")))
            .ifPresent(found::add);
      }
    }
    // Debian starts repmgrd with an init script.
    Path repmgrd = root.resolve("etc/default/repmgrd");
    if (valuesAfter(text(repmgrd), "^REPMGRD_ENABLED=").contains("yes")
        && !list(root.resolve("etc/rc2.d"), "S*repmgrd").isEmpty()) {
      startedBy(repmgrd, text(repmgrd) + "\nrepmgrd -f $REPMGRD_CONF").ifPresent(found::add);
    }
    return found;
  }

  private Optional<Manager> startedBy(Path file, String script) {
    return startedBy(
        file.toString(), Invocation.inScript(script, root), "Disable it in that file.");
  }

  private Optional<Manager> startedBy(String source, List<Invocation> commands, String remedy) {
    return commands.stream()
        .flatMap(
            command -> Program.of(command).filter(program -> manages(program, command)).stream())
        .findFirst()
        .map(program ->
            new Manager(
                program,
                source,
                "%s starts %s on %s at boot, and it would accept writes beside the primary"
                    .formatted(source, program.title, data),
                // These two have other work, and must not be disabled.
                program == Program.PACEMAKER || program == Program.SUPERVISORD
                    ? program.remedy
                    : remedy));
  }

  private boolean manages(Program program, Invocation command) {
    return !(program == Program.RALE_PG && isSame(Program.agentSettings(command), settings))
        && program.directories(command).stream().anyMatch(directory -> isSame(directory, data));
  }
}
