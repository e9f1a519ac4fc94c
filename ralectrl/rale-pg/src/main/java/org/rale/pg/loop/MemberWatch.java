package org.rale.pg.loop;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.StoreNodes;
import org.rale.bytes.Bytes;
import org.rale.client.output.Failure;
import org.rale.owner.OutputLinks;
import org.rale.pg.config.MembersFile;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.StoreChannel;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.slf4j.Logger;

/**
 * Follows the members of raled, and keeps rale_members_file current. Only one thread may update it.
 */
final class MemberWatch {
  private final Logger log;
  private @Nullable Settings used;
  private @Nullable StoreChannel channel;
  private String problem = "";
  private final Interval withoutFile = new Interval(10_000);
  private volatile Optional<Problem> warning = Optional.empty();

  MemberWatch(Logger log) {
    this.log = log;
  }

  Optional<Problem> warning() {
    return warning;
  }

  /** Asks raled for its members, and returns whether the file has changed. */
  boolean update(Settings settings) {
    MembersFile file = settings.members();
    List<NodeInfo> members = file != null || withoutFile.due() ? ask(settings) : List.of();
    if (!members.isEmpty()) {
      warning =
          StoreNodes.seenBy(
                  Map.of(),
                  members.stream().map(node -> StoreNodes.Node.of(node, node.online())).toList())
              .tooFewVoters();
    }
    List<String> addresses = MembersFile.addresses(members);
    if (file == null || addresses.isEmpty() || addresses.equals(file.read())) {
      return false;
    }
    try {
      Disk.replace(OutputLinks.toReplace(file.path()), MembersFile.text(members));
    } catch (IOException e) {
      String text = "rale-pg can't update rale_members_file: " + OperationException.of(e).text();
      if (!text.equals(problem)) {
        log.warn(text);
      }
      problem = text;
      return false;
    }
    log.info("the members of raled are now " + String.join(" ", addresses));
    problem = "";
    used = null;
    return true;
  }

  /** Returns none if no raled answers, which the exchanges report. */
  private List<NodeInfo> ask(Settings settings) {
    if (channel == null || !settings.equals(used)) {
      if (channel != null) {
        channel.close();
      }
      channel = new StoreChannel(settings.storeWithMembers(), warning -> {});
      used = settings;
    }
    try {
      // The read passes over a raled that is cut off or was removed, and has an outdated list.
      channel.ask(new Request.Keys(Bytes.utf8(ClusterStore.prefix(settings.cluster())), 1));
      return channel.ask(new Request.ListNodes()) instanceof Response.Nodes list
          ? list.nodes()
          : List.of();
    } catch (Failure e) {
      return List.of();
    }
  }
}
