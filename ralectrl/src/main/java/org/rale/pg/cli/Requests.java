package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.List;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Member;
import org.rale.postgres.ServerRequest;
import org.rale.postgres.Update;
import org.rale.protocol.MessageWord;
import org.rale.ralectrl.output.Failure;

/** The commands restart and reload, which ask one agent at a time through {@link Key#REQUEST}. */
final class Requests {
  /** How the agents of all releases report an error in a configuration file. */
  private static final List<String> REJECTIONS =
      List.of("PostgreSQL rejected ", "PostgreSQL ignores a mistake", "but not rale-pg's");

  private Requests() {}

  static void run(Session session, Arguments arguments) throws Failure, InterruptedException {
    List<String> rejecting = new ArrayList<>();
    for (String node : servers(session, arguments)) {
      if (REJECTIONS.stream().anyMatch(ask(session, arguments.verb(), node)::contains)) {
        rejecting.add(node);
      }
    }
    if (!rejecting.isEmpty()) {
      throw Session.failure(
          "the configuration of "
              + String.join(", ", rejecting)
              + " has errors: correct them before any restart, and reload again");
    }
  }

  /** Returns the servers to ask, the primary last. */
  private static List<String> servers(Session session, Arguments arguments) throws Failure {
    if (!arguments.all()) {
      String only = arguments.node().isEmpty() ? session.settings.node() : arguments.node();
      if (only.isEmpty()) {
        throw Failure.usage(
            session.settings.file() + " names no node", "Use --node NODE or --all.");
      }
      return List.of(only);
    }
    ClusterState state = session.store.read();
    for (KnownServer server : Health.missing(state)) {
      session.terminal.note(server.name() + " is skipped, because its agent is not running");
    }
    List<String> servers = new ArrayList<>();
    for (Member member : state.members()) {
      if (!member.name().equals(state.holder())) {
        servers.add(member.name());
      }
    }
    if (!state.holder().isEmpty()) {
      servers.add(state.holder());
    }
    return servers;
  }

  /** Prints and returns the agent's answer. */
  private static String ask(Session session, String verb, String node)
      throws Failure, InterruptedException {
    ClusterState state = session.store.read();
    if (state.member(node) == null) {
      throw Session.failure("there is no rale-pg that runs for " + node + "; see rale-pg status");
    }
    ServerRequest other = state.request();
    // An answer that its command did not wait for may be replaced.
    if (other != null) {
      throw Session.failure(
          "another request is under way (%s %s): try again when it has ended"
              .formatted(other.verb().word(), other.node()));
    }
    try (RequestLease lease = new RequestLease(session)) {
      String ours = " " + node + " " + lease.id();
      session.write(
          Update.NONE
              .ifUnchanged(state, Key.REQUEST)
              .put(Key.REQUEST.path(), verb + ours, lease.id()));
      do {
        lease.keepAlive();
        state = session.next();
        session.progress(state.member(node));
      } while (state.get(Key.REQUEST).value().endsWith(ours) && state.member(node) != null);
    }
    String done = "done " + node + " ";
    String value = state.get(Key.REQUEST).value();
    if (!value.startsWith(done)) {
      throw Session.failure(
          "%s has not reported that the %s is done; see rale-pg status and its log"
              .formatted(node, verb));
    }
    String answer = MessageWord.decode(value.substring(done.length()));
    session.terminal.out().println(node + ": " + answer);
    if (answer.contains("nothing was done")) {
      throw Session.failure(node + " refused the " + verb);
    }
    return answer;
  }
}
