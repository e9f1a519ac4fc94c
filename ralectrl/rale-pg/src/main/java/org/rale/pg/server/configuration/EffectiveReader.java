package org.rale.pg.server.configuration;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.EffectiveConfiguration.Entries;
import org.rale.agentkeys.EffectiveConfiguration.Item;
import org.rale.agentkeys.EffectiveConfiguration.Owner;
import org.rale.agentkeys.EffectiveConfiguration.Topic;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Text;
import org.rale.pg.host.Disk;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.settings.FileStamp;

/**
 * Completes the settings of a running server by the files that decide on its logins. A file that
 * can't be read is left out, since the test of the configuration reports it. One thread at a time
 * may use it.
 */
public final class EffectiveReader {
  /** Certificates and revocation lists expire without a change of their files. */
  private static final Duration MAX_AGE = Duration.ofMinutes(1);

  private final Path data;
  private final List<String> ownWords;
  private final String replicationUser;
  private final Digests digests;
  private final Map<Topic, Reading> readings = new HashMap<>();

  /**
   * @param named the paths that the settings name
   * @param watched those, and all that they have led to
   */
  private record Reading(
      List<Path> named, List<Path> watched, List<FileStamp> stamps, Instant at, Entries entries) {}

  private interface Source {
    /** Adds the further paths that it reads. */
    List<Item> read(List<Path> watched) throws IOException;
  }

  public EffectiveReader(
      Path data, String host, String node, String replicationUser, Digests digests) {
    this.data = data;
    this.ownWords = List.of(data.toString(), host, node);
    this.replicationUser = replicationUser;
    this.digests = digests;
  }

  /**
   * @param pending the settings that wait for a restart
   */
  public EffectiveConfiguration read(LoadedSettings loaded, List<String> pending, Instant now) {
    Map<Topic, Entries> files = new HashMap<>();
    Set<String> changing = new HashSet<>();
    for (Topic topic : Topic.values()) {
      try {
        List<Path> named = named(topic, loaded);
        if (topic == Topic.AUTHORITIES
            && !named.isEmpty()
            && ClientTrust.isBeingRotated(named.getFirst())) {
          changing.add(EffectiveConfiguration.ROTATION);
        }
        files.put(topic, entries(topic, named, source(topic, named, loaded, now), now));
      } catch (IOException | UncheckedIOException | InvalidPathException e) {
        readings.remove(topic);
      }
    }
    String main = Disk.read(data.resolve("postgresql.conf"));
    List<String> lines = main.lines().toList();
    Set<Long> shared = new HashSet<>();
    long version = 0;
    boolean inBlock = false;
    for (int index = 0; index < lines.size(); index++) {
      String line = lines.get(index);
      if (line.startsWith(SharedBlock.BEGIN)) {
        inBlock = true;
        version = Math.max(0, Text.number(line.replaceFirst(".*?, version (\\d+) of .*", "$1")));
      }
      inBlock &= !line.startsWith(SharedBlock.END);
      if (inBlock) {
        shared.add(index + 1L);
      }
    }
    return new EffectiveConfiguration(
        digests.key(),
        version,
        loaded.values(new LoadedSettings.Identity(ownWords, shared), digests),
        files,
        pending.stream().map(name -> name.toLowerCase(Locale.ROOT)).collect(Collectors.toSet()),
        changing);
  }

  private List<Path> named(Topic topic, LoadedSettings loaded) {
    // Without an authority, PostgreSQL asks no client for a certificate.
    boolean verifies =
        ServerConfiguration.isOn(loaded.value("ssl")) && !loaded.value("ssl_ca_file").isEmpty();
    List<String> settings =
        switch (topic) {
          case RULES -> List.of("hba_file");
          case MAPS -> List.of("ident_file");
          case AUTHORITIES -> verifies ? List.of("ssl_ca_file") : List.of();
          case REVOCATIONS -> verifies ? List.of("ssl_crl_file", "ssl_crl_dir") : List.of();
        };
    return settings.stream()
        .map(loaded::value)
        .filter(value -> !value.isEmpty())
        .map(value -> data.resolve(value).normalize())
        .toList();
  }

  private Source source(Topic topic, List<Path> named, LoadedSettings loaded, Instant now) {
    if (named.isEmpty()) {
      return watched -> List.of();
    }
    return switch (topic) {
      case RULES -> watched -> rules(named.getFirst(), watched);
      // PostgreSQL starts without this file, and then has no maps.
      case MAPS ->
          watched ->
              Disk.exists(named.getFirst())
                  ? AccessEntries.ofMaps(lines(named.getFirst(), watched))
                  : List.of();
      case AUTHORITIES -> watched -> ClientTrust.authorities(named.getFirst(), now);
      case REVOCATIONS ->
          watched -> {
            List<Path> lists = new ArrayList<>();
            if (!loaded.value("ssl_crl_file").isEmpty()) {
              lists.add(named.getFirst());
            }
            if (!loaded.value("ssl_crl_dir").isEmpty()) {
              lists.addAll(ClientTrust.listsIn(named.getLast()));
            }
            watched.addAll(lists);
            return ClientTrust.revocations(lists, now);
          };
    };
  }

  private List<Item> rules(Path file, List<Path> watched) throws IOException {
    List<String> lines = lines(file, watched);
    String text = Disk.read(file);
    Set<String> local =
        SharedBlock.isIn(text)
            ? Set.copyOf(SharedBlock.localRules(text, replicationUser))
            : Set.of();
    return AccessEntries.ofRules(
        lines,
        // The agent keeps the rules for the other site's login by itself.
        List.of(Pairing.LOGIN),
        digests::ofSecret,
        rule ->
            rule.isForReplication(replicationUser)
                ? Owner.RALE
                : local.contains(rule.text()) ? Owner.SERVER : Owner.ADMINISTRATOR);
  }

  private static List<String> lines(Path file, List<Path> watched) throws IOException {
    AccessFile whole = AccessFile.read(file);
    whole.paths().stream().skip(1).forEach(watched::add);
    return whole.lines();
  }

  private Entries entries(Topic topic, List<Path> named, Source source, Instant now)
      throws IOException {
    Reading last = readings.get(topic);
    List<Path> known = last != null && last.named.equals(named) ? last.watched : named;
    // The stamps precede the reading, so that a change in between is seen the next time.
    List<FileStamp> stamps = FileStamp.of(known);
    if (last != null
        && last.named.equals(named)
        && last.stamps.equals(stamps)
        && (topic == Topic.RULES || Duration.between(last.at, now).abs().compareTo(MAX_AGE) < 0)) {
      return last.entries;
    }
    List<Path> watched = new ArrayList<>(named);
    List<Item> found = source.read(watched);
    List<Path> shown =
        topic == Topic.REVOCATIONS
            ? named
            : watched.stream()
                .filter(path -> named.contains(path) || Files.isRegularFile(path))
                .toList();
    Entries entries = Digests.entries(shown.stream().map(Path::toString).toList(), found);
    readings.put(topic, new Reading(named, watched, stamps, now, entries));
    return entries;
  }
}
