package org.rale.pg.host;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Edits postgresql.auto.conf directly, because ALTER SYSTEM needs a running server. */
public final class AutoConf {
  /** Before a setting's name, it makes the name of the note that {@link #manage} leaves. */
  private static final String NOTE = "rale.";

  /** The settings that rale-pg writes without a note. */
  private static final Set<String> OWN =
      Set.of("primary_conninfo", "synchronous_standby_names", "wal_log_hints", "full_page_writes");

  /** Lists rale-pg's slots, since others may use the same prefix. */
  public static final String SLOTS = "rale.slots";

  /** Lists the physical slots of other clients that have been on both a primary and a standby. */
  public static final String COPIED_SLOTS = "rale.copied_slots";

  /** Lists the physical slots whose clients have been seen to follow a primary. */
  public static final String FOLLOWING_SLOTS = "rale.following_slots";

  /** Lists those of {@link #FOLLOWING_SLOTS} whose clients no longer make progress. */
  public static final String STALLED_SLOTS = "rale.stalled_slots";

  private static final Pattern NAME_END = Pattern.compile("[ \\t=']");

  private final Path file;
  private volatile Parsed parsed = new Parsed("", new ConcurrentHashMap<>());

  private record Parsed(String text, Map<String, String> values) {}

  public AutoConf(Path dataDirectory) {
    this.file = dataDirectory.resolve("postgresql.auto.conf");
  }

  public Path file() {
    return file;
  }

  /** Returns the lines that rale-pg has not written, in Latin-1. */
  public String usersLines() throws IOException {
    return lines(/* own= */ false);
  }

  /** Replaces {@link #usersLines}. The agent's lines stay, because safety depends on them. */
  public synchronized void replaceUsersLines(String text) throws IOException {
    write(text + lines(/* own= */ true));
  }

  private String lines(boolean own) throws IOException {
    String text = read();
    StringBuilder selected = new StringBuilder();
    for (String line : text.split("\n")) {
      String name = NAME_END.split(line.strip(), 2)[0].toLowerCase(Locale.ROOT);
      boolean isOwn =
          OWN.contains(name)
              || name.startsWith(NOTE)
              || (!name.isEmpty() && text.contains(NOTE + name) && isManaged(name));
      if (isOwn == own) {
        selected.append(line).append('\n');
      }
    }
    return selected.toString();
  }

  /** Returns the value that the file gives a setting; null if it has none. */
  public @Nullable String get(String name) {
    return valueIn(Disk.read(file), name);
  }

  /**
   * Like {@link #get}, but empty if the file has no value, and cheap enough for every poll.
   *
   * @throws IOException if the file is missing or unreadable
   */
  public String require(String name) throws IOException {
    String text = Files.readString(file, StandardCharsets.ISO_8859_1);
    Parsed last = parsed;
    if (!last.text().equals(text)) {
      last = new Parsed(text, new ConcurrentHashMap<>());
      parsed = last;
    }
    return last.values()
        .computeIfAbsent(name, key -> Objects.requireNonNullElse(valueIn(text, key), ""));
  }

  private static @Nullable String valueIn(String text, String name) {
    String value = null;
    for (Matcher line = assignments(name).matcher(text); line.find(); ) {
      value = line.group(1).strip();
      int end = value.lastIndexOf('\'');
      if (value.startsWith("'") && end > 0) {
        value = value.substring(1, end).replace("''", "'").replace("\\\\", "\\");
      }
    }
    return value;
  }

  /** Sets a value atomically and durably. Nothing is written if the file has it already. */
  public synchronized void set(String name, String value) throws IOException {
    if (value.equals(get(name))) {
      return;
    }
    write(with(read(), name, value));
  }

  /**
   * Sets values that rale-pg may withdraw later, and returns whether the file has changed. An empty
   * value withdraws. A note beside each tells it from the user's values; the note is a setting,
   * because ALTER SYSTEM removes comments. It ends with | if an empty value was replaced.
   */
  public synchronized boolean manage(Map<String, String> values) throws IOException {
    String before = read();
    String text = before;
    for (Map.Entry<String, String> each : values.entrySet()) {
      String name = each.getKey();
      String value = each.getValue();
      if (value.isEmpty() && before.contains(NOTE + name)) {
        text = with(isManaged(name) ? with(text, name, usersValue(name)) : text, NOTE + name, null);
      } else if (!value.isEmpty() && !value.equals(get(name))) {
        String note = usersValue(name) == null ? value : value + "|";
        text = with(with(text, name, value), NOTE + name, note);
      }
    }
    if (text.equals(before)) {
      return false;
    }
    write(text);
    return true;
  }

  /** Returns whether the setting has its value from {@link #manage}. */
  public boolean isManaged(String name) {
    String note = get(NOTE + name);
    return note != null && note.replace("|", "").equals(get(name));
  }

  /** Returns what {@link #get} would without {@link #manage}. */
  public @Nullable String usersValue(String name) {
    if (!isManaged(name)) {
      return get(name);
    }
    return String.valueOf(get(NOTE + name)).endsWith("|") ? "" : null;
  }

  /** Returns the text with this value for a setting, or with none if it is null. */
  private static String with(String text, String name, @Nullable String value) {
    String rest = assignments(name).matcher(text).replaceAll("");
    if (value == null) {
      return rest;
    }
    String line = name + " = '" + value.replace("\\", "\\\\").replace("'", "''") + "'\n";
    String added = new String(line.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    return rest + (rest.isEmpty() || rest.endsWith("\n") ? "" : "\n") + added;
  }

  /** Returns the slots that rale-pg has created. */
  public List<String> ownSlots() {
    return names(SLOTS, "rale_[a-z0-9_]+");
  }

  /** Returns {@link #COPIED_SLOTS}. On a standby these are copies, and on a primary originals. */
  public List<String> copiedSlots() {
    return names(COPIED_SLOTS, "[a-z0-9_]+");
  }

  public List<String> followingSlots() {
    return names(FOLLOWING_SLOTS, "[a-z0-9_]+");
  }

  public List<String> stalledSlots() {
    return names(STALLED_SLOTS, "[a-z0-9_]+");
  }

  private List<String> names(String setting, String pattern) {
    return Stream.of(Objects.requireNonNullElse(get(setting), "").split(","))
        .filter(name -> name.matches(pattern))
        .toList();
  }

  /** Removes what only works with an agent. A standby keeps its primary_conninfo. */
  public synchronized void release(boolean standby) throws IOException {
    String text =
        with(
            with(usersLines(), "wal_log_hints", "on"),
            "primary_conninfo",
            standby ? get("primary_conninfo") : null);
    write(text);
  }

  /** Replaces a text wherever it occurs. */
  public synchronized void replaceAll(String text, String replacement) throws IOException {
    write(read().replace(text, replacement));
  }

  /** The file may have any encoding, and Latin-1 preserves every byte. */
  private String read() throws IOException {
    return Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
  }

  private void write(String text) throws IOException {
    Disk.replace(file, text.getBytes(StandardCharsets.ISO_8859_1));
  }

  private static Pattern assignments(String name) {
    return Pattern.compile(
        "(?dim)^[ \\t]*" + Pattern.quote(name) + "(?=[ \\t='])[ \\t]*=?(.*)\\n?");
  }
}
