package org.rale.pg.server.fencing;

import java.io.IOException;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;

/**
 * What the last runs of on_promote and on_demote have left to be done. It is kept in the state
 * directory, because the guard runs on_demote too, and because a restart of the agent repairs
 * nothing.
 */
public record HookResults(Host host) {
  static final String PROMOTE = "on_promote";
  static final String DEMOTE = "on_demote";

  /** What timeout returns after SIGTERM, and after SIGKILL. */
  private static final Set<Long> TIMED_OUT = Set.of(124L, 137L);

  /** Returns the warning for the hook that has given the server its role, if there is one. */
  public Optional<Problem> warning(boolean primary) {
    String hook = primary ? PROMOTE : DEMOTE;
    if ((primary ? host.settings().onPromote() : host.settings().onDemote()).isEmpty()) {
      return Optional.empty();
    }
    long status = Disk.readNumber(statusFile(hook));
    if (status > 0) {
      return Optional.of(
          Problem.of(
              ProblemCode.HOOK_FAILED,
              "the hook %s exited with status %d%s"
                  .formatted(
                      hook, status, TIMED_OUT.contains(status) ? ", as it does after 10 s" : ""),
              "see its output in the agent's log, do its work by hand, and run rm "
                  + statusFile(hook)));
    }
    return primary ? lostAddress() : Optional.empty();
  }

  private Optional<Problem> lostAddress() {
    Set<String> added = added();
    Set<String> present = added.isEmpty() ? Set.of() : addresses();
    return added.stream()
        .filter(address -> !present.isEmpty() && !present.contains(address))
        .findFirst()
        .map(address ->
            Problem.of(
                ProblemCode.VIRTUAL_ADDRESS_MISSING,
                "the address %s, which appeared while on_promote ran, is gone".formatted(address),
                "add it again as that hook does or, if no client needs it, run rm "
                    + addressFile()));
  }

  void record(String hook, int status) {
    write(statusFile(hook), Integer.toString(status));
  }

  /**
   * @param before the {@link #addresses} when on_promote began
   */
  void recordAddresses(Set<String> before) {
    // The hook may have run before, in the same role.
    Set<String> earlier = added();
    Set<String> added = new TreeSet<>(before.isEmpty() ? Set.of() : addresses());
    added.removeIf(address -> before.contains(address) && !earlier.contains(address));
    write(addressFile(), String.join("\n", added));
  }

  /** Returns those of this machine; none if they can't be read. */
  static Set<String> addresses() {
    try {
      return NetworkInterface.networkInterfaces()
          .flatMap(NetworkInterface::inetAddresses)
          .filter(address -> !address.isLinkLocalAddress())
          .map(address -> address.getHostAddress().replaceFirst("%.*", ""))
          .collect(Collectors.toSet());
    } catch (IOException e) {
      return Set.of();
    }
  }

  private Set<String> added() {
    return new TreeSet<>(Disk.read(addressFile()).strip().lines().toList());
  }

  private Path statusFile(String hook) {
    return host.state(hook + ".status");
  }

  private Path addressFile() {
    return host.state(PROMOTE + ".addresses");
  }

  private void write(Path file, String text) {
    try {
      Disk.overwrite(file, text + "\n");
    } catch (IOException e) {
      host.log().warn("could not record the result of a hook: " + OperationException.of(e).text());
    }
  }
}
