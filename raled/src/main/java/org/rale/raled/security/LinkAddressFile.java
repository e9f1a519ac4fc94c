package org.rale.raled.security;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.rale.settings.AtomicFile;
import org.rale.settings.IpNetwork;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the addresses of the members' latest links across a restart, for the clients on a machine
 * whose raled is down. The next links supply them again, so a failure is only logged.
 *
 * <p>After the line {@code version 1}, each line has a node id, its incarnation in hexadecimal,
 * {@code in} or {@code out}, and the address.
 */
final class LinkAddressFile {
  private static final Logger log = LoggerFactory.getLogger(LinkAddressFile.class);

  static final String NAME = "member-addresses";

  private static final String HEADER = "version 1";
  private static final int MAX_BYTES = 64 << 10;
  private static final Pattern LINE = Pattern.compile("([0-9]{1,5}) ([0-9a-f]{16}) (in|out) (.+)");

  /** One of the two links to a member's disk. */
  record End(int nodeId, long incarnation, boolean dialled) {}

  private final Path file;

  /** What the file has after its first line. */
  private String written = "";

  LinkAddressFile(Path dataDirectory) {
    this.file = dataDirectory.toAbsolutePath().resolve(NAME);
  }

  Map<End, InetAddress> read() {
    List<String> lines;
    try (InputStream in = Files.newInputStream(file)) {
      lines = new String(in.readNBytes(MAX_BYTES), StandardCharsets.US_ASCII).lines().toList();
    } catch (NoSuchFileException _) {
      return Map.of();
    } catch (IOException e) {
      log.warn("could not read {}, continuing without it: {}", file, e.toString());
      return Map.of();
    }
    if (lines.isEmpty() || !lines.getFirst().equals(HEADER)) {
      log.warn("{} does not begin with \"{}\", continuing without it", file, HEADER);
      return Map.of();
    }
    Map<End, InetAddress> links = new HashMap<>();
    for (String line : lines) {
      Matcher fields = LINE.matcher(line);
      if (fields.matches()) {
        End end =
            new End(
                Integer.parseInt(fields.group(1)),
                HexFormat.fromHexDigitsToLong(fields.group(2)),
                fields.group(3).equals("out"));
        IpNetwork.parseAddress(fields.group(4)).ifPresent(address -> links.put(end, address));
      }
    }
    written = lines(links);
    return links;
  }

  void write(Map<End, InetAddress> links) {
    String lines = lines(links);
    if (lines.equals(written)) {
      return;
    }
    try {
      byte[] content = (HEADER + "\n" + lines).getBytes(StandardCharsets.US_ASCII);
      AtomicFile.replace(file, content, PosixFilePermissions.fromString("rw-------"), null);
      written = lines;
    } catch (IOException e) {
      log.warn("could not write {}, continuing without it: {}", file, e.toString());
    }
  }

  private static String lines(Map<End, InetAddress> links) {
    return links.entrySet().stream()
        .filter(link -> !link.getValue().isLoopbackAddress())
        .map(link ->
            "%s %016x %s %s\n"
                .formatted(
                    link.getKey().nodeId(),
                    link.getKey().incarnation(),
                    link.getKey().dialled() ? "out" : "in",
                    NetUtil.toAddressString(link.getValue())))
        .sorted()
        .collect(Collectors.joining());
  }
}
