package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.rale.bytes.Bytes;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.ralectrl.setup.Machine;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Says whether a machine's node may give way to a new set-up. A script that is run again reaches
 * healthy members too, so discarding data is advised only where no cluster can depend on it.
 */
final class StartOverAdvice {
  /** For a node that may be a member. Only the others know, if it is stopped or cut off. */
  static final String ASK_THE_OTHERS =
      "Keep its data while ralectrl LIST on another member shows this node. For a machine that is"
          + " no longer listed, see \"Remove a node\" in operate/OPERATIONS.md.";

  private StartOverAdvice() {}

  static String of(NodeSetup setup) throws Failure, IOException {
    Machine machine = setup.machine();
    List<String> files =
        Stream.of(machine.config(), machine.tls(""), setup.dataFile().getParent())
            .filter(Files::exists)
            .map(Path::toString)
            .toList();
    String discard =
        "To set the machine up from scratch, stop raled, and move %s away."
            .formatted(String.join(", ", files).replaceFirst("(.*), ", "$1 and "));
    return unlessNeeded(setup, discard);
  }

  /** Returns the given advice, or a warning in its place if the node may be needed. */
  static String unlessNeeded(NodeSetup setup, String discard) throws IOException {
    String unknown = "This machine's node may be a member of a cluster. " + ASK_THE_OTHERS;
    Map<String, String> status;
    boolean unused;
    try {
      if (setup.running().isEmpty()) {
        return setup.hasData() ? unknown : unlessCalled(setup, discard);
      }
      status = setup.status();
      if ("no_cluster".equals(status.get("state"))) {
        return unlessCalled(setup, discard);
      }
      unused =
          "ok".equals(status.get("state"))
              && "1".equals(status.get("cluster_size"))
              && hasNoKeys(setup);
    } catch (Failure e) {
      // An invalid configuration names no node.
      return e.exitCode() == ExitCode.USAGE ? discard : unknown;
    }
    String state = status.getOrDefault("state", "");

    if (unused || state.equals("removed")) {
      return discard;
    }
    return state.equals("ok")
        ? "This machine is a member of the working cluster "
            + status.get("cluster_id")
            + ": keep its data. If INIT was repeated on a rebuilt machine, that one must return to"
            + " its former cluster; see \"Two clusters claim one node\" in repair/STORE_REPAIR.md."
        : unknown;
  }

  /** A new INIT would found a second cluster while the former one still contacts this node. */
  private static String unlessCalled(NodeSetup setup, String discard) throws Failure, IOException {
    if (!setup.command().equals("INIT") || !setup.isConfigured()) {
      return discard;
    }
    return FormerPeers.areCalling(setup)
        ? "Other machines still call this node, so do not found a second cluster: see \"Repair a"
            + " node\" in repair/STORE_REPAIR.md and \"Replace a dead node\" in"
            + " operate/OPERATIONS.md."
        : "Go on with INIT only if no member of a former cluster can return. " + discard;
  }

  /** The count in STATUS includes the hidden key that holds INIT's tokens. */
  private static boolean hasNoKeys(NodeSetup setup) throws Failure {
    return setup
        .ask(new Request.Keys(Bytes.EMPTY, 1), setup.machine().timeout())
        .as(Response.KeyList.class)
        .keys()
        .isEmpty();
  }
}
