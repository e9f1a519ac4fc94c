package org.rale.agentkeys;

import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The configuration with which one PostgreSQL server runs, as far as another server could differ
 * from it. It has no secret: such a value appears as a digest whose key only the database servers
 * have.
 *
 * @param key identifies the key of the digests; empty if the server has none
 * @param sharedVersion the number of the shared configuration in its files; 0 if they have none
 * @param settings by name in lower case. A setting that is missing has its default. Null if they
 *     are not known
 * @param files lacks what is not known
 * @param pending the settings that wait for a restart
 * @param changing the names of what has changed in the last seconds, or is being rotated
 */
public record EffectiveConfiguration(
    String key,
    long sharedVersion,
    @Nullable Map<String, Value> settings,
    Map<Topic, Entries> files,
    Set<String> pending,
    Set<String> changing) {
  public static final EffectiveConfiguration UNKNOWN =
      new EffectiveConfiguration("", 0, null, Map.of(), Set.of(), Set.of());

  /** Begins a digest that stands for a value. */
  public static final String DIGEST = "#";

  /** Among {@link #changing} while RALE's own authorities are being replaced. */
  public static final String ROTATION = "rale.rotation";

  /** What PostgreSQL reads from other files than its settings. */
  public enum Topic {
    RULES("pg_hba.conf"),
    MAPS("pg_ident.conf"),
    AUTHORITIES("ssl_ca_file"),
    REVOCATIONS("ssl_crl_file");

    private final String word;

    Topic(String word) {
      this.word = word;
    }

    /** Returns the name by which a difference is shown and accepted. */
    public String word() {
      return word;
    }
  }

  /** Where a setting has its value from. */
  public enum Origin {
    /** PostgreSQL has derived it, as from the machine. */
    DERIVED,
    SHARED,
    FILE,
    ALTER_SYSTEM,
    AGENT
  }

  /**
   * @param text in one spelling that PostgreSQL accepts, or a {@link #DIGEST}
   * @param neutral like the text, but without the server's own name, address and directory
   * @param usual whether the server would have this value without any configuration
   * @param file the file that sets it, if the origin is {@link Origin#FILE}; otherwise empty
   */
  public record Value(String text, String neutral, Origin origin, boolean usual, String file) {
    public boolean isDigest() {
      return text.startsWith(DIGEST);
    }
  }

  /** Who looks after an {@link Item}. */
  public enum Owner {
    ADMINISTRATOR,
    /** The item is a rule for replication, or comes from an authority that RALE has made. */
    RALE,
    /** The item is a rule that the server has beside the shared ones. */
    SERVER
  }

  /**
   * One rule, mapping, authority or revocation list.
   *
   * @param id equal for entries that have the same effect
   * @param label for people
   * @param rank the length of the longest chain of earlier rules that take precedence over it
   */
  public record Item(String id, String label, long rank, Owner owner) {}

  /**
   * @param paths the files and directories that have the entries
   * @param digest equal for servers whose entries have the same effect
   * @param entries null if there are too many to report
   */
  public record Entries(List<String> paths, String digest, @Nullable List<Item> entries) {
    public Entries {
      paths = List.copyOf(paths);
      entries = entries == null ? null : List.copyOf(entries);
    }
  }

  public EffectiveConfiguration {
    settings = settings == null ? null : Collections.unmodifiableMap(new TreeMap<>(settings));
    files = files.isEmpty() ? Map.of() : Collections.unmodifiableMap(new EnumMap<>(files));
    pending = Collections.unmodifiableSet(new TreeSet<>(pending));
    changing = Collections.unmodifiableSet(new TreeSet<>(changing));
  }

  /** Returns what a server reports; null unless it has reported it in this form. */
  public static @Nullable EffectiveConfiguration of(ClusterState state, String server) {
    return parse(state.details(ClusterState.SETTINGS + server));
  }

  /** Returns null if the text is malformed or of another version. */
  public static @Nullable EffectiveConfiguration parse(String text) {
    return EffectiveFormat.parse(text);
  }

  /** Returns the value of {@code detail/settings/NAME}, which leaves out what does not fit. */
  public String encode() {
    return EffectiveFormat.encode(this);
  }

  /** Returns whether the name of a setting is safe in a message and in a command. */
  public static boolean isName(String name) {
    return name.length() <= 128 && Text.consistsOf(name, "_.");
  }

  public @Nullable Value setting(String name) {
    return settings == null ? null : settings.get(name);
  }

  /** Returns the files and directories that have the entries of a topic. */
  public List<String> paths(Topic topic) {
    Entries entries = files.get(topic);
    return entries == null ? List.of() : entries.paths();
  }

  /** Names the {@link #paths} for people. */
  public String filesOf(Topic topic) {
    return paths(topic).isEmpty() ? topic.word() : String.join(" and ", paths(topic));
  }

  public EffectiveConfiguration withSettings(@Nullable Map<String, Value> others) {
    return new EffectiveConfiguration(key, sharedVersion, others, files, pending, changing);
  }

  public EffectiveConfiguration withFiles(Map<Topic, Entries> others) {
    return new EffectiveConfiguration(key, sharedVersion, settings, others, pending, changing);
  }

  public EffectiveConfiguration withChanging(Set<String> names) {
    return new EffectiveConfiguration(key, sharedVersion, settings, files, pending, names);
  }
}
