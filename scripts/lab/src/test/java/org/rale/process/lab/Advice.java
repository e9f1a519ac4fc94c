package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.process.Until;

/**
 * One warning or note in the real output of rale-pg list, to be followed as an administrator would.
 *
 * @param text without its line breaks, except for those around a command on a line of its own
 */
public record Advice(Server observer, String phrase, String text) {
  private static final Pattern MACHINE = Pattern.compile("\\b[Oo]n (m\\d)\\b");

  /** Waits until list shows an entry with this phrase. */
  public static Advice on(Server observer, String phrase) {
    List<String> found = new ArrayList<>();
    Until.holds("rale-pg list says: " + phrase, () -> found.addAll(entries(observer, phrase)));
    return new Advice(observer, phrase, found.get(0));
  }

  private static List<String> entries(Server observer, String phrase) {
    String output = observer.ralePg("list").output();
    if (!output.startsWith("Cluster ")) {
      throw new IllegalStateException(output);
    }
    return Stream.of(output.split("\\n(?=\\S)"))
        .map(entry ->
            entry
                .replaceAll("(?m)^ {14}(.*)$", "\t$1\t")
                .replaceAll("\\n *", " ")
                .replace('\t', '\n'))
        .filter(entry -> entry.contains(phrase))
        .toList();
  }

  /**
   * Runs the command that begins with these words, on the machine that was last named before it.
   */
  public Advice run(String beginning) {
    Matcher found =
        Pattern.compile(Pattern.quote(beginning) + ".*?(?=[.,;]( |$)| while |$)", Pattern.MULTILINE)
            .matcher(text);
    assertThat(found.find()).as("%s in: %s", beginning, text).isTrue();
    String command = found.group().strip();
    PgCluster cluster = observer.cluster;
    Machine machine =
        MACHINE
            .matcher(text.substring(0, found.start()))
            .results()
            .map(named -> cluster.machine(Integer.parseInt(named.group(1).substring(1))))
            .reduce(observer, (earlier, later) -> later);
    cluster.note("following the advice on " + machine + ": " + command);
    // The laboratory has no systemd, and its configuration lies elsewhere.
    if (command.equals("systemctl start raled")) {
      machine.startRaled();
    } else if (command.equals("systemctl start rale-pg")) {
      ((Server) machine).startAgent();
    } else if (command.startsWith("rale-pg ")) {
      String consent = command.matches("rale-pg (failover|restore|backup) .*") ? " --yes" : "";
      ((Server) machine)
          .ralePg((command + consent).substring("rale-pg ".length()).split(" "))
          .require();
    } else if (command.startsWith("select ")) {
      ((Server) machine).sql(command);
    } else {
      machine.shellAsRoot(command);
    }
    return this;
  }

  /**
   * Like {@link #run}, and waits until the entry is gone. The judges see to it that no row is lost.
   */
  public void follow(String beginning) {
    run(beginning);
    Until.holds(
        "rale-pg list no longer says: " + phrase, () -> entries(observer, phrase).isEmpty());
  }
}
