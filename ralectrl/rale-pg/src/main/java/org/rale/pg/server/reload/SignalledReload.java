package org.rale.pg.server.reload;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.Answer;
import org.rale.owner.Root;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Signal;
import org.rale.pg.server.fencing.CaretakerProcess;
import org.rale.settings.ReloadRequests;

/**
 * Asks the local agent for a reload without the store, as {@code systemctl reload} does: see {@link
 * ReloadRequests}.
 */
public final class SignalledReload {
  private static final long PATIENCE_MS = 90_000;
  private static final long POLL_MS = 50;
  private static final String RUNTIME_DIRECTORY = "RUNTIME_DIRECTORY=";

  private SignalledReload() {}

  /**
   * Returns the agent's answer; empty if no agent runs here. Root becomes the agent's user for
   * good.
   *
   * @throws IOException if this user cannot ask the agent
   */
  public static Optional<Answer> ask(Settings settings) throws IOException {
    Path lock = settings.stateDirectory().resolve("lock");
    long pid = Disk.readNumber(lock);
    // The signal would end a caretaker, or a stranger that has got the ID of a dead agent.
    if (!Processes.isProcess(pid)
        || !Processes.isInspectable(pid)
        || Processes.lacks(pid, lock)
        || CaretakerProcess.find(settings) == pid) {
      return Optional.empty();
    }
    Path directory = directory(pid, settings);
    Root.dropToWrite(lock);
    Path request = Files.createTempFile(directory, "reload.", "");
    try {
      if (Signal.HUP.sendEvenToInit(pid).failed()) {
        throw new IOException("no permission to signal process " + pid);
      }
      Processes.await(
          PATIENCE_MS, POLL_MS, () -> answer(request).isPresent() || !Processes.isProcess(pid));
      return answer(request)
          .or(() ->
              Optional.of(
                  new Answer(Answer.Outcome.FAILED, "the agent has not answered; see its log")));
    } finally {
      Files.deleteIfExists(request);
    }
  }

  private static Path directory(long pid, Settings settings) {
    return Stream.of(Processes.read(pid, "environ").split("\0"))
        .filter(entry -> entry.startsWith(RUNTIME_DIRECTORY + "/"))
        .map(entry -> Path.of(entry.substring(RUNTIME_DIRECTORY.length()).split(":", 2)[0]))
        .findFirst()
        .orElse(settings.stateDirectory());
  }

  private static Optional<Answer> answer(Path request) {
    List<String> lines = Disk.read(request).lines().toList();
    if (lines.isEmpty() || !lines.getLast().matches("accepted|rejected")) {
      return Optional.empty();
    }
    return Optional.of(
        new Answer(
            lines.getLast().equals("accepted") ? Answer.Outcome.DONE : Answer.Outcome.FAILED,
            String.join(" ", lines.subList(0, lines.size() - 1))));
  }
}
