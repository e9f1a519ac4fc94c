package org.rale.pg.cli;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.config.Settings;
import org.rale.pg.store.EndpointCheck;
import org.rale.pg.store.StoreChannel;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Problem;
import org.rale.postgres.Update;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;

/** Runs every command but {@code run}. The short ones are in this class. */
public final class Commands {
  private static final int NO_PRIMARY = 3;

  private Commands() {}

  /** Runs the command, and returns its exit code. */
  public static int run(Arguments arguments, Terminal terminal)
      throws Failure, InterruptedException {
    try (Session session = new Session(ClientSettings.read(arguments.config()), terminal)) {
      switch (arguments.verb()) {
        case "status" -> {
          return status(session, arguments.json());
        }
        case "check" -> {
          return check(session, arguments.json());
        }
        case "history" -> History.print(session, arguments.json());
        case "switchover" -> Switchover.run(session, arguments);
        case "failover" -> Failover.run(session, arguments);
        case "restart", "reload" -> Requests.run(session, arguments);
        case "pause", "resume" -> maintenance(session, arguments.verb().equals("pause"));
        case "reinit" -> reinit(session);
        case "adopt" -> Adoption.run(session, arguments.yes());
        case "forget" -> forget(session, arguments.node());
        default -> throw new IllegalArgumentException(arguments.verb());
      }
      return ExitCode.DONE;
    }
  }

  private static int status(Session session, boolean json) throws Failure {
    ClusterState state = session.store.read();
    Status status =
        new Status(session.settings.cluster(), state, session.store.settings(state.members()));
    session.terminal.out().print(json ? status.json() : status.text());
    return Health.hasPrimary(state) ? ExitCode.DONE : NO_PRIMARY;
  }

  private static int check(Session session, boolean json) {
    ClientSettings settings = session.settings;
    Health health;
    try {
      ClusterState state = session.store.read();
      Map<String, Problem> unusable = EndpointCheck.unusable(session.channel, settings.cluster());
      health = Health.of(state).withEndpoints(unusable, state.member(settings.node()));
    } catch (Failure e) {
      health = Health.unreachable(StoreChannel.sentence(e));
    }
    session
        .terminal
        .out()
        .print(json ? health.json(settings.cluster()) : health.text(settings.cluster()));
    return health.level().exitCode;
  }

  private static void maintenance(Session session, boolean begin) throws Failure {
    // A change is sent only once, so a read first finds an endpoint that works.
    session.store.read();
    String by = session.settings.node().isEmpty() ? "-" : session.settings.node();
    session.write(begin ? Update.NONE.put(Key.PAUSE, by) : Update.NONE.delete(Key.PAUSE));
  }

  private static void reinit(Session session) throws Failure {
    Settings settings = Settings.read(session.settings.file());
    ClusterState state = session.store.read();
    if (state.holder().equals(settings.node())) {
      throw Session.failure(settings.node() + " is the primary: rale-pg switchover first");
    }
    Path marker = settings.stateDirectory().resolve("reinit");
    try {
      Optional<Owner> owner = Owner.along(settings.stateDirectory());
      if (owner.isPresent()) {
        Root.become(owner.get());
      }
    } catch (IOException e) {
      throw Session.failure(String.valueOf(e.getMessage()));
    }
    try {
      Files.createFile(marker);
    } catch (FileAlreadyExistsException ignored) {
      // The clone was requested before.
    } catch (IOException e) {
      throw Session.failure(
          "could not create %s as user %s: start the agent, check that state_directory belongs to its user, and run this as that user or as root"
              .formatted(marker, System.getProperty("user.name")));
    }
    String when =
        state.member(settings.node()) == null
            ? " when its agent runs"
            : state.has(Key.PAUSE) ? " after rale-pg resume" : "";
    session.terminal.note(
        settings.node() + " will be cloned" + when + "; rale-pg status shows the progress");
  }

  private static void forget(Session session, String node) throws Failure {
    ClusterState state = session.store.read();
    if (state.member(node) != null) {
      throw Session.failure("the agent of " + node + " is running: stop it first");
    }
    if (state.server(node) == null) {
      throw Session.failure("the cluster has no server " + node + "; see rale-pg status");
    }
    KnownServer reporter = state.reporter();
    if (reporter != null && reporter.name().equals(node)) {
      throw Session.failure(
          node
              + " was the last primary, and its record says which WAL a successor needs: wait for a"
              + " new primary, or use rale-pg failover");
    }
    session.write(
        Update.NONE
            .ifUnchanged(state, Key.POSITION)
            .ifUnchanged(state, ClusterState.NODE + node)
            .delete(ClusterState.SERVER + node));
    session.terminal.out().println(node + " is no longer part of the cluster");
  }
}
