package org.rale.agentkeys;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Where and when the cluster is backed up. It contains no secret, and only an administrator may
 * write it.
 *
 * @param path of the repository's directory, or of a pgbackrest.conf; the same on all servers
 * @param dailyAt in UTC; null if backups are taken only on request
 * @param keep how many full backups are kept; 0 leaves that to pgBackRest's configuration, whose
 *     default is all
 * @param reading whether each new full backup is read against its checksums
 */
public record BackupPolicy(
    Location location,
    String path,
    String stanza,
    @Nullable LocalTime dailyAt,
    long keep,
    Reading reading) {
  /** The key below {@code pg-config/CLUSTER/}. */
  public static final String PATH = "backup";

  private static final Pattern REPOSITORY =
      Pattern.compile("--(repo1-path|config)=(\\S+) --stanza=(\\S+) ");

  /** What the path names. */
  public enum Location {
    DIRECTORY,
    CONFIGURATION
  }

  /** Whether new full backups are read. */
  public enum Reading {
    /** Unless pgBackRest would have to download the whole repository for that. */
    AUTO,
    YES,
    NO
  }

  /** Makes a policy that leaves the reading to the agent. */
  public BackupPolicy(
      Location location, String path, String stanza, @Nullable LocalTime dailyAt, long keep) {
    this(location, path, stanza, dailyAt, keep, Reading.AUTO);
  }

  /** Returns whether a path is absolute, and needs no quoting in a setting or in a shell. */
  public static boolean isValidPath(String path) {
    return path.startsWith("/") && path.length() <= 500 && Text.consistsOf(path, "/_.+@:,-");
  }

  /** Returns null if the value is missing, malformed, or of a later version. */
  public static @Nullable BackupPolicy parse(String value) {
    Map<String, String> fields = Text.fields(value);
    String path = fields.getOrDefault("path", "");
    String stanza = fields.getOrDefault("stanza", "");
    if (!"1".equals(fields.get("version")) || !isValidPath(path) || !Text.isName(stanza)) {
      return null;
    }
    String at = fields.getOrDefault("at", "");
    return new BackupPolicy(
        Text.constant(fields.getOrDefault("location", ""), Location.DIRECTORY),
        path,
        stanza,
        at.matches("([01][0-9]|2[0-3]):[0-5][0-9]") ? LocalTime.parse(at) : null,
        Math.max(0, Text.number(fields.getOrDefault("keep", ""))),
        Text.constant(fields.getOrDefault("read", ""), Reading.AUTO));
  }

  public BackupPolicy withKeep(long other) {
    return new BackupPolicy(location, path, stanza, dailyAt, other, reading);
  }

  public BackupPolicy withStanza(String other) {
    return new BackupPolicy(location, path, other, dailyAt, keep, reading);
  }

  public String encode() {
    return "version=1 location=%s path=%s stanza=%s at=%s keep=%s"
            .formatted(Text.word(location), path, stanza, dailyAt == null ? "never" : dailyAt, keep)
        + (reading == Reading.AUTO ? "" : " read=" + Text.word(reading));
  }

  /** Returns the options by which pgBackRest finds the stanza. */
  public List<String> options() {
    return location == Location.DIRECTORY
        ? List.of("--no-config", "--repo1-path=" + path, "--stanza=" + stanza)
        : List.of("--config=" + path, "--stanza=" + stanza);
  }

  /** Returns the command as the store has it. Each agent restricts it to real data directories. */
  public String archiveCommand() {
    return command("archive-push %p");
  }

  /** Returns whether a command differs from {@link #archiveCommand} at most in its stanza. */
  public boolean sharesRepositoryWith(String command) {
    return command.replaceFirst(" --stanza=\\S+", " --stanza=" + stanza).equals(archiveCommand());
  }

  public String restoreCommand() {
    return command("archive-get %f \"%p\"");
  }

  /** Returns whether some policy has exactly this command, which therefore holds no secret. */
  public static boolean composes(String command) {
    return new BackupPolicy(Location.DIRECTORY, "", "", null, 0)
        .withRepositoryOf(command)
        .filter(
            each -> command.equals(each.archiveCommand()) || command.equals(each.restoreCommand()))
        .isPresent();
  }

  /** Returns this policy with the repository and the stanza of a command, if that names them. */
  public Optional<BackupPolicy> withRepositoryOf(String command) {
    Matcher found = REPOSITORY.matcher(command);
    if (!found.find() || !isValidPath(found.group(2)) || !Text.isName(found.group(3))) {
      return Optional.empty();
    }
    Location named = found.group(1).equals("config") ? Location.CONFIGURATION : Location.DIRECTORY;
    return Optional.of(
        new BackupPolicy(named, found.group(2), found.group(3), dailyAt, keep, reading));
  }

  /** PostgreSQL runs it in the data directory, whose path may differ from server to server. */
  private String command(String rest) {
    return "pgbackrest " + String.join(" ", options()) + " --pg1-path=\"$(pwd -P)\" " + rest;
  }

  /** Returns the last time at which a backup was scheduled; {@link Instant#MIN} if none is. */
  public Instant lastScheduled(Instant now) {
    if (dailyAt == null) {
      return Instant.MIN;
    }
    Instant today = now.atOffset(ZoneOffset.UTC).with(dailyAt).toInstant();
    return today.isAfter(now) ? today.minus(Duration.ofDays(1)) : today;
  }
}
