package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Order;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;
import org.rale.pg.supervisor.TestRepository;
import org.rale.process.Until;

/**
 * Damages the files of a repository, whatever its kind.
 *
 * @param root the directory in which the storage keeps the repository
 */
record DamageTrial(TestRepository test, Path root) {
  /** Requires that each kind of damage is found, and that nothing else is taken for damage. */
  void run() throws Exception {
    test.primary()
        .sql("create table large as select md5(n::text) from generate_series(1, 50000) n");
    String first = take(false);
    assertThat(take(false)).startsWith(first + "_");
    assertThat(soundness().read(first)).isPresent();
    assertThat(soundness().broken()).isEmpty();

    shorten(largestFile(first));
    settle();
    String second = take(false);
    assertThat(second).endsWith("F");
    assertThat(soundness().damage(first).orElseThrow()).contains("has the wrong size");

    Files.delete(largestFile(second));
    settle();
    String third = take(false);
    assertThat(third).endsWith("F");
    assertThat(soundness().damage(second).orElseThrow()).contains("is missing");

    garble(largestFile(third));
    new BackupAudit(repository(), warning -> {}).read(third, Repository.UNLIMITED);
    assertThat(soundness().damage(third).orElseThrow()).contains("not match");

    // With two to keep, nothing expires until two are sound.
    String fourth = take(false);
    assertThat(soundness().fulls()).containsExactly(fourth, third, second, first);
    String fifth = take(true);
    assertThat(soundness().fulls()).containsExactly(fifth, fourth);
    assertThat(soundness().broken()).isEmpty();
  }

  /** The S3 server caches its directories for a second. */
  private static void settle() {
    Instant expired = Instant.now().plusSeconds(1);
    Until.holds("a second has passed", () -> Instant.now().isAfter(expired));
  }

  DamageTrial with(long keep, BackupPolicy.Reading reading) {
    return new DamageTrial(
        new TestRepository(test.policy().withKeep(keep), test.primary()).with(reading), root);
  }

  String take(boolean full) {
    Order.Reply reply =
        test.primary().complete(Order.Task.TAKE_BACKUP, test.argument(), "full=" + full);
    assertThat(reply.warnings()).noneMatch(each -> each.contains("could not"));
    return reply.text("backup");
  }

  Repository repository() {
    return Repository.of(
        new Tools(test.primary().host(), new Runner(test.primary().host())), test.policy());
  }

  Soundness soundness() throws Exception {
    return new Soundness(repository().catalog());
  }

  Path directory(String label) {
    return root.resolve("backup").resolve(test.policy().stanza()).resolve(label);
  }

  /** Returns the files of the database, or the bundles that hold them. */
  List<Path> files(String label) throws IOException {
    try (Stream<Path> files = Files.walk(directory(label))) {
      return files
          .filter(file -> Files.isRegularFile(file) && !Disk.name(file).startsWith("backup.mani"))
          .sorted()
          .toList();
    }
  }

  Path largestFile(String label) throws IOException {
    return files(label).stream().max(Comparator.comparing(file -> file.toFile().length())).get();
  }

  static void shorten(Path file) throws IOException {
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      open.setLength(open.length() - 1);
    }
  }

  /** Leaves the size as it is. */
  static void garble(Path file) throws IOException {
    byte[] content = Files.readAllBytes(file);
    for (int index = content.length / 2; index < content.length; index++) {
      content[index] ^= 0x55;
    }
    Files.write(file, content);
  }
}
