package org.rale.process.lab;

import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * What rale-pg client-config has printed. Only the directories that the laboratory's machines share
 * with the host are changed.
 */
public record ClientFile(String text) {
  public static final String CA = Machine.HOME + "/store/tls/ca.crt";

  private static final Pattern COMMAND = Pattern.compile("(?m)^[#;] \\$ (.*)");

  /** Runs the command on the server. */
  public static ClientFile print(Server server, String... arguments) {
    String text = server.ralePg(Machine.concat(List.of("client-config"), arguments)).require();
    return new ClientFile(
        text.replaceAll("/etc/pgbouncer|/var/log/postgresql", Machine.HOME)
                .replace("/etc/rale/raled.conf", Machine.RALED_CONF)
                .replace("$ ralectrl ", "$ ralectrl --config " + Machine.RALED_CONF + " ")
            + "\n");
  }

  /** Copies a file to the same place on another machine. */
  public static void copy(String file, Machine from, Machine to) {
    to.run("install", "-Dm600", "/dev/null", file).require();
    to.write(file, from.read(file));
  }

  /** Writes it to the machine's home, and returns its path. */
  public String install(Machine machine, String name) {
    String path = Machine.HOME + "/" + name;
    machine.write(path, text);
    return path;
  }

  /** Runs the chosen commands of its comments as root, with PASSWORD set. */
  public void runCommands(Machine machine, Predicate<String> chosen) {
    List<String> commands =
        COMMAND.matcher(text).results().map(each -> each.group(1)).filter(chosen).toList();
    if (commands.isEmpty()) {
      throw new IllegalStateException("there is no such command in " + text);
    }
    machine.shellAsRoot(
        "PASSWORD=secret\n"
            + String.join("\n", commands)
            + "\nchown postgres "
            + Machine.HOME
            + "/*");
  }
}
