package org.rale.pg.host;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.pg.config.Settings;
import org.rale.pg.config.Sibling;
import org.rale.pg.rules.model.Consent;

/**
 * A request of {@code rale-pg reinit}. It is the file DATA.reinit, empty unless it has a {@link
 * Consent} or is the agent's own, which stays until the data have been replaced.
 */
public final class ReinitRequest {
  /**
   * A request for a file copy has no version, so that every release takes it for a request without
   * a consent.
   */
  private static final String FOR_FILE_COPY = "cause=file-copy\n";

  private final String node;
  private final Path file;

  /**
   * What the plan of a clone in place has said, besides its {@link Consent}.
   *
   * @param source the label of a backup, or {@link #PRIMARY}. Release 0.6 left it empty, for the
   *     agent to choose
   * @param force whether to go on although the primary has counted bad pages
   */
  public record Terms(String source, boolean force) {
    public static final String PRIMARY = "primary";

    public boolean allowsBackup(String label) {
      return source.isEmpty() || source.equals(label);
    }
  }

  public ReinitRequest(Settings settings) {
    node = settings.node();
    file = Sibling.REINIT.of(settings.dataDirectory());
  }

  /** Makes the request. Root may be the caller, so a link is not followed. */
  public void submit() throws IOException {
    if (!consent().equals(Consent.NONE)) {
      Disk.unmark(file);
    }
    try {
      Files.createFile(file);
    } catch (FileAlreadyExistsException e) {
      return;
    }
    Disk.sync(Disk.parent(file));
  }

  /** Makes the agent's own request, for data whose recovery would miscopy a database (P-16). */
  public void submitForFileCopy() throws IOException {
    Disk.replace(file, FOR_FILE_COPY);
  }

  /** Asks for a clone in place. The caller must not be root. */
  public void submit(Consent.ToReinit consent, Terms terms) throws IOException {
    Disk.replace(
        file,
        "version=1 lock=%s discards=%s source=%s force=%s\n"
            .formatted(consent.lock(), consent.discards(), terms.source(), terms.force()));
  }

  /** Returns nothing unless a clone in place is requested. */
  public Optional<Terms> terms() {
    Map<String, String> fields = Text.fields(Disk.read(file).strip());
    return "1".equals(fields.get("version"))
        ? Optional.of(
            new Terms(fields.getOrDefault("source", ""), "true".equals(fields.get("force"))))
        : Optional.empty();
  }

  /** Says how to take the request back, which is possible until the data are overwritten. */
  public String withdrawal() {
    return "to withdraw the request and use the old data again, remove %s on %s"
        .formatted(file, node);
  }

  public Consent consent() {
    Map<String, String> fields = Text.fields(Disk.read(file).strip());
    return "1".equals(fields.get("version"))
        ? new Consent.ToReinit(
            Text.number(fields.getOrDefault("lock", "")), "true".equals(fields.get("discards")))
        : Consent.NONE;
  }

  public boolean isPending() {
    return file.toFile().exists();
  }

  /** Leaves a request for a clone beside the data. */
  public void revokeConsent() throws IOException {
    Disk.replace(file, "");
  }

  public void complete() throws IOException {
    Disk.unmark(file);
  }

  /**
   * Describes a pending request.
   *
   * @param intact false once the data have been overwritten, moved or deleted
   */
  public Problem warning(boolean primary, boolean intact) {
    if (!intact) {
      return Problem.of(
          ProblemCode.REINIT_PENDING,
          "rale-pg reinit was run on this server, which has no usable data until its clone is"
              + " complete",
          "wait for the clone");
    }
    String remedy = primary ? "run rale-pg switchover" : "wait for the clone";
    if (Disk.read(file).equals(FOR_FILE_COPY)) {
      return Problem.of(
          ProblemCode.REINIT_PENDING,
          "this server must be cloned, because it crashed just after a database was copied or"
              + " moved, and recovery gets that database wrong",
          remedy + "; the log of rale-pg has the database's OID");
    }
    return Problem.of(
        ProblemCode.REINIT_PENDING,
        "rale-pg reinit was run on this server, but its data have not been replaced yet",
        remedy + ", or remove " + file + " to keep the data");
  }
}
