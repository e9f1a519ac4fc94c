package org.rale.pg.server.configuration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.rale.pg.host.Disk;

/**
 * What pg_hba.conf had when its block of shared rules was last intact. It tells an administrator's
 * edit from a block that is merely out of date.
 *
 * <p>The file lies beside pg_hba.conf and ends with .conf, so that every rewind, clone, backup and
 * upgrade treats the two alike. It has only comments, in case an include_dir finds it. Texts are in
 * Latin-1.
 *
 * @param node the server that wrote it
 * @param blocks the fingerprints of the last blocks, the latest first
 * @param pending those of the blocks that the agent was about to write
 * @param above the server's own rules before the block
 * @param below those after it
 */
public record RulesRecord(
    String node,
    List<String> blocks,
    List<String> pending,
    List<String> above,
    List<String> below) {
  static final RulesRecord NONE = new RulesRecord("", List.of(), List.of(), List.of(), List.of());

  private static final String HEADER =
      "# rale-pg's record of the access rules, version 1. PostgreSQL does not read this file.\n";
  private static final int KEPT_BLOCKS = 8;
  private static final int MAX_BYTES = 32 << 20;

  public RulesRecord {
    blocks = List.copyOf(blocks);
    pending = List.copyOf(pending);
    above = List.copyOf(above);
    below = List.copyOf(below);
  }

  /** Returns where the record of this pg_hba.conf is. */
  public static Path path(Path rulesFile) {
    return rulesFile.resolveSibling(
        Disk.name(rulesFile).replaceFirst("\\.conf$", "") + ".rale-pg.conf");
  }

  static RulesRecord read(Path rulesFile) throws IOException {
    try (InputStream in = Files.newInputStream(path(rulesFile))) {
      return parse(new String(in.readNBytes(MAX_BYTES), ISO_8859_1));
    } catch (NoSuchFileException e) {
      return NONE;
    }
  }

  static RulesRecord parse(String text) {
    return text.startsWith(HEADER)
        ? new RulesRecord(
            String.join("", values(text, "node")),
            values(text, "block"),
            values(text, "pending"),
            values(text, "above"),
            values(text, "below"))
        : NONE;
  }

  private static List<String> values(String text, String name) {
    String prefix = "# " + name + " ";
    return text.lines()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .toList();
  }

  void write(Path rulesFile) throws IOException {
    Disk.replace(path(rulesFile), encode().getBytes(ISO_8859_1));
  }

  String encode() {
    StringBuilder text = new StringBuilder(HEADER + "# node " + node + "\n");
    blocks.forEach(block -> text.append("# block ").append(block).append('\n'));
    pending.forEach(block -> text.append("# pending ").append(block).append('\n'));
    above.forEach(rule -> text.append("# above ").append(rule).append('\n'));
    below.forEach(rule -> text.append("# below ").append(rule).append('\n'));
    return text.toString();
  }

  boolean exists() {
    return !blocks.isEmpty();
  }

  boolean isLatest(List<String> block) {
    return blocks.indexOf(fingerprint(block)) == 0;
  }

  /**
   * Returns whether an agent has left this block in the server's file. A clone may have copied the
   * primary's pg_hba.conf before a change, and its record after it.
   */
  boolean vouchesFor(List<String> block, String server) {
    return pending.contains(fingerprint(block))
        || (node.equals(server) ? isLatest(block) : blocks.contains(fingerprint(block)));
  }

  /** Returns the record that holds both before and after the file gets the next one's block. */
  RulesRecord expecting(RulesRecord next) {
    Stream<String> expected = Stream.concat(next.blocks.stream().limit(1), pending.stream());
    return new RulesRecord(
        node, blocks, expected.distinct().limit(KEPT_BLOCKS).toList(), above, below);
  }

  /** Returns the record of a file whose block has these rules. */
  RulesRecord next(String server, List<String> block, String file) {
    List<String> known = new ArrayList<>(blocks);
    known.remove(fingerprint(block));
    known.addFirst(fingerprint(block));
    return new RulesRecord(
        server,
        known.stream().limit(KEPT_BLOCKS).toList(),
        List.of(),
        SharedBlock.rules(SharedBlock.above(file)),
        SharedBlock.rules(SharedBlock.below(file)));
  }

  private static String fingerprint(List<String> block) {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-256")
                  .digest(String.join("\n", block).getBytes(ISO_8859_1)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }
}
