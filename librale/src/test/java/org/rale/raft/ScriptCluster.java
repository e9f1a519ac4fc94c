package org.rale.raft;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The commands of a {@link ScriptTest}, and what they print. */
final class ScriptCluster {
  private final List<String> log = new ArrayList<>();
  private final ManualCluster cluster = new ManualCluster(this::print);
  private Membership founders = Membership.NONE;

  /** What the command printed. */
  List<String> run(String line) {
    log.clear();
    String[] words = line.trim().split("\\s+");
    List<Integer> ids =
        Arrays.stream(words)
            .skip(1)
            .filter(word -> word.matches("\\d+"))
            .map(Integer::valueOf)
            .toList();
    switch (words[0]) {
      case "cluster" -> founders = voters(ids);
      case "node" -> node(ids.get(0), words);
      case "tick" -> cluster.tick(ids.get(0), ids.get(1));
      case "deliver" ->
          cluster.deliver(packet ->
              ids.isEmpty() || (ids.contains(packet.from()) && ids.contains(packet.to())));
      case "settle" -> cluster.settle();
      case "cut" -> cluster.cutOff(ids.stream().mapToInt(Integer::intValue).toArray());
      case "join" -> cluster.heal();
      case "propose" -> cluster.propose(ids.get(0), words[2]);
      case "read" -> cluster.read(ids.get(0));
      case "members" -> cluster.change(ids.get(0), membership(words));
      case "transfer" -> cluster.transfer(ids.get(0), ids.get(1));
      case "memory" -> cluster.memory(ids.get(0));
      case "status" -> cluster.ids().forEach(this::status);
      default -> throw new IllegalArgumentException("no such command: " + line);
    }
    return List.copyOf(log);
  }

  private static Membership voters(List<Integer> ids) {
    return new Membership(ids.stream().map(id -> Node.member(id, true)).toList());
  }

  /** {@code 3} is a voter, {@code 4l} a learner. */
  private static Membership membership(String[] words) {
    return new Membership(
        Arrays.stream(words)
            .skip(2)
            .map(word -> Node.member(Integer.parseInt(word.replace("l", "")), !word.endsWith("l")))
            .toList());
  }

  /** {@code node 1 log 1 1 4 term 6}: starts a node with these terms in its log. */
  private void node(int id, String[] words) {
    Node.Disk disk = Node.node(id).membership(founders);
    List<Long> terms = new ArrayList<>();
    for (int i = 2; i < words.length; i++) {
      if (words[i].equals("term")) {
        disk = disk.term(Long.parseLong(words[++i]));
      } else if (words[i].equals("empty")) {
        disk = disk.membership(Membership.NONE);
      } else if (!words[i].equals("log")) {
        terms.add(Long.valueOf(words[i]));
      }
    }
    cluster.start(disk.log(terms.stream().mapToLong(Long::longValue).toArray()));
  }

  private void print(int id, Effect effect) {
    if (effect instanceof Effect.Note note) {
      if (note.event().level() != Event.Level.DEBUG) {
        log.add(id + ": " + note.event().text());
      }
    } else if (effect instanceof Effect.Apply apply) {
      log.add(
          id
              + ": apply "
              + apply.entries().stream().map(ScriptCluster::text).collect(Collectors.joining(" ")));
    } else if (effect instanceof Effect.SendSnapshot snapshot) {
      log.add(id + ": snapshot at " + cluster.raft(id).appliedIndex() + " to " + snapshot.to());
    } else if (effect instanceof Effect.Refused no) {
      log.add(id + ": refused " + no.refusal());
    } else if (effect instanceof Effect.ReadReady ready) {
      log.add(id + ": read at " + ready.index());
    } else if (effect instanceof Effect.MembershipChanged changed) {
      log.add(id + ": members " + text(changed.membership()));
    }
  }

  private void status(int id) {
    RaftStatus now = cluster.status(id);
    StringBuilder terms = new StringBuilder();
    for (long term : cluster.terms(id)) {
      terms.append(' ').append(term < 0 ? "." : Long.toString(term));
    }
    log.add(
        String.format(
            Locale.ROOT,
            "%d: %s term %d leader %d commit %d members %s log%s",
            id,
            now.role().name().toLowerCase(Locale.ROOT),
            now.term(),
            now.leaderId(),
            now.commitIndex(),
            text(now.membership()),
            terms));
  }

  private static String text(Membership membership) {
    Set<String> ids = new TreeSet<>();
    membership.members().forEach(member -> ids.add(member.id() + (member.voter() ? "" : "l")));
    return String.join(",", ids);
  }

  private static String text(Entry entry) {
    return entry.index() + "/" + entry.term() + text(entry.payload());
  }

  private static @Nullable String text(Payload payload) {
    if (payload instanceof Payload.Command command) {
      return "=" + command.bytes().toText();
    }
    return payload instanceof Payload.Members ? "=members" : "";
  }
}
