package org.rale.pg.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.rale.owner.Root;
import org.rale.request.NodeInfo;
import org.rale.settings.BadValueException;

/**
 * The setting rale_members_file: the addresses of raled's members, one {@code HOST:PORT} a line.
 * With it an agent finds the others after a reboot, even if its own raled is down.
 */
public record MembersFile(Path path) {
  private static final int MAX_BYTES = 64 << 10;

  /** Returns the addresses; none if the file can't be read. */
  public List<String> read() {
    try (InputStream in = Root.read(path)) {
      return addresses(new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8).lines());
    } catch (IOException e) {
      return List.of();
    }
  }

  /** Returns the content of the file for these members. */
  public static String text(List<NodeInfo> members) {
    return String.join("\n", addresses(members)) + "\n";
  }

  /** Returns what {@link #read} returns for these members. */
  public static List<String> addresses(List<NodeInfo> members) {
    return addresses(members.stream().map(member -> member.host() + ":" + member.dstorePort()));
  }

  private static List<String> addresses(Stream<String> words) {
    List<String> addresses = new ArrayList<>();
    for (String word : words.toList()) {
      try {
        if (!word.contains("/")) {
          addresses.add(StoreSettings.canonical(word.strip()));
        }
      } catch (BadValueException ignored) {
        // A damaged line must not hide the others.
      }
    }
    return addresses;
  }
}
