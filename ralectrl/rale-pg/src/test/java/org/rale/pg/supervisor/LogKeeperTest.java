package org.rale.pg.supervisor;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Phrases;
import org.rale.pg.config.Settings;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.CrashingDisk;
import org.rale.pg.host.Disk;
import org.rale.pg.host.DiskImage;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

/** A disk can usually remove the beginning of a file, and tmpfs never can. */
@ParameterizedClass
@ValueSource(strings = {"target", "/dev/shm"})
final class LogKeeperTest {
  private static final int KB = 1 << 10;

  @Parameter Path place;
  private final Queue<SubstituteLoggingEvent> warnings = new ArrayDeque<>();
  private final Random random = new Random(1);
  private Path home;
  private Path logs;
  private Host host;
  private ServerLog log;
  private LogKeeper keeper;
  private LogBound bound = new LogBound(1200 * KB, "of the test");
  private Instant now = Instant.now();
  private int lines;

  /** Runs whenever the keeper looks at the clock, as it does before it saves a piece. */
  private Runnable meanwhile = () -> {};

  @BeforeEach
  void createLog(@TempDir Path programs) throws Exception {
    assumeTrue(Files.isWritable(place));
    home = Files.createTempDirectory(place, "log").toRealPath();
    Path settings = PlainFiles.host(programs).settings().file();
    Files.writeString(settings, "data_directory = " + home.resolve("data"), APPEND);
    host = new Host(Settings.read(settings), new SubstituteLogger("", warnings, false));
    logs = host.data().beside(Sibling.STATE);
    log = new ServerLog(host);
    Files.createFile(log.file());
    restartAgent();
  }

  @AfterEach
  void deleteLog() throws IOException {
    if (home != null) {
      Disk.delete(home);
    }
  }

  private void restartAgent() {
    InstantSource clock =
        () -> {
          meanwhile.run();
          return now;
        };
    keeper = new LogKeeper(host, log, clock, () -> bound);
  }

  private void runAfter(Duration time) throws IOException {
    now = now.plus(time);
    keeper.run();
  }

  private void append(String text) {
    try {
      Files.writeString(log.file(), text, CREATE, APPEND);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  /** Appends numbered lines of about 1 kB, which compress to three quarters if they are random. */
  private void flood(int count, boolean isRandom) {
    StringBuilder text = new StringBuilder();
    byte[] bytes = new byte[750];
    for (int end = lines + count; lines < end; lines++) {
      if (isRandom) {
        random.nextBytes(bytes);
      }
      text.append(lines + " " + Base64.getEncoder().encodeToString(bytes) + "\n");
    }
    append(text.toString());
  }

  private List<Path> parts() throws IOException {
    return Disk.list(logs).stream().filter(file -> file.toString().endsWith(".gz")).toList();
  }

  /** Returns what zcat prints for the parts, followed by the current file. */
  static String everything(Path file) throws IOException {
    StringBuilder text = new StringBuilder();
    for (Path part : Disk.list(Disk.parent(file))) {
      if (part.toString().endsWith(".gz")) {
        try (InputStream in = new GZIPInputStream(Files.newInputStream(part))) {
          text.append(new String(in.readAllBytes(), ISO_8859_1));
        }
      }
    }
    return text + Files.readString(file, ISO_8859_1);
  }

  private List<Integer> kept() throws IOException {
    return everything(log.file())
        .lines()
        .filter(line -> !line.isBlank())
        .map(line -> Integer.valueOf(line.split(" ")[0]))
        .toList();
  }

  @Test
  void partThatEndsFirstIsDeletedFirstWhateverItsName() throws IOException {
    Path newer = Disk.withSuffix(log.file(), ".20200101-000000.000.gz");
    Path older = Disk.withSuffix(log.file(), ".20200102-000000.000.gz");
    for (Path part : List.of(older, newer)) {
      Files.write(part, new byte[(int) bound.forOld()]);
      Files.setLastModifiedTime(part, FileTime.from(now.minusSeconds(part.equals(older) ? 60 : 1)));
    }

    new OldLogs(log.file(), () -> now).prune(bound);

    assertThat(parts()).containsExactly(newer);
  }

  @Test
  void formerFileCountsTowardTheBoundAndIsNoMoreReadableThanTheLog() throws IOException {
    Path former = Disk.withSuffix(log.file(), ".old");
    Path full = Disk.withSuffix(log.file(), ".20200101-000000.000.gz");
    Files.write(full, new byte[(int) bound.forOld()]);
    Files.setLastModifiedTime(full, FileTime.from(now.minusSeconds(60)));
    OldLogs old = new OldLogs(log.file(), () -> now);

    for (String mode : List.of("rw-------", "rw-r-----")) {
      Files.setPosixFilePermissions(log.file(), PosixFilePermissions.fromString(mode));
      Files.writeString(former, "a line\n");
      old.takeOver(former, bound);

      assertThat(full).doesNotExist();
      assertThat(Files.getPosixFilePermissions(parts().getLast()))
          .isEqualTo(PosixFilePermissions.fromString(mode));
    }
  }

  private List<Integer> from(int first) {
    return IntStream.range(first, lines).boxed().toList();
  }

  private long used() throws IOException {
    return Disk.list(logs).stream().mapToLong(file -> file.toFile().length()).sum();
  }

  private List<String> warned() {
    return warnings.stream().map(SubstituteLoggingEvent::getMessage).toList();
  }

  /** No part can be written while a directory has the temporary name. */
  private Path breakWrites() throws IOException {
    return PlainFiles.write(logs.resolve("postgresql.log.gz.new/x"), "").getParent();
  }

  @Test
  void everyLineIsKeptOnceAndInOrderInFewFiles() throws Exception {
    for (int round = 0; round < 3; round++) {
      flood(1500, false);
      keeper.run();
      assertThat(Files.size(log.file())).isLessThan(LogRotation.LEAST_BYTES);
    }
    assertThat(kept()).isEqualTo(from(0));
    assertThat(parts()).hasSize(1);
    assertThat(warned()).isEmpty();
  }

  @Test
  void linesThatArriveDuringARotationAreKept() throws Exception {
    flood(500, false);
    meanwhile = () -> flood(3, false);
    keeper.run();
    assertThat(parts()).isNotEmpty();
    assertThat(kept()).isEqualTo(from(0));
    assertThat(warned()).isEmpty();
  }

  @Test
  void lineWithoutEndIsRotatedToo() throws Exception {
    append("x".repeat(900 * KB));
    keeper.run();
    assertThat(Files.size(log.file())).isLessThan(LogRotation.LEAST_BYTES);
    assertThat(everything(log.file()).length()).isEqualTo(900 * KB);
  }

  @Test
  void quietLogIsRotatedDailyAndKeptForTwoWeeks() throws Exception {
    now = now.truncatedTo(ChronoUnit.SECONDS);
    flood(100, false);
    runAfter(Duration.ofDays(2));
    assertThat(parts()).isEmpty();
    flood(100, false);
    restartAgent();
    runAfter(Duration.ofMinutes(1));
    Path first = parts().getFirst();

    flood(200, false);
    runAfter(Duration.ofHours(23));
    assertThat(Files.size(log.file())).isGreaterThan(LogRotation.LEAST_BYTES);
    runAfter(Duration.ofHours(1));
    assertThat(parts()).hasSize(2);

    runAfter(Duration.ofDays(13));
    assertThat(kept()).isEqualTo(from(0));
    runAfter(Duration.ofMinutes(1));
    assertThat(parts()).hasSize(1).doesNotContain(first);
    assertThat(warned()).isEmpty();
  }

  @Test
  void newLogIsNotRotatedOnItsFirstDay() throws Exception {
    flood(200, false);
    runAfter(Duration.ofHours(23));
    assertThat(parts()).isEmpty();
  }

  @Test
  void floodDeletesTheOldestLinesAndSaysSoOnceAMinute() throws Exception {
    Path foreign = Files.writeString(logs.resolve("postgresql.log.1"), "mine");
    for (int round = 0; round < 4; round++) {
      flood(700, true);
      runAfter(Duration.ofSeconds(1));
      assertThat(used()).isLessThanOrEqualTo(bound.bytes());
    }
    assertThat(kept()).hasSizeGreaterThan(600).isEqualTo(from(kept().getFirst()));
    assertThat(foreign).exists();
    assertThat(warned())
        .singleElement()
        .asString()
        .contains("before it was two weeks old", "may take only 1.2 MB, because of the test");

    runAfter(Duration.ofMinutes(1));
    assertThat(warned()).hasSize(2);
    runAfter(Duration.ofMinutes(1));
    assertThat(warned()).hasSize(2);
  }

  @Test
  void oldPartsGiveWayWhenOthersFillTheDisk() throws Exception {
    flood(900, true);
    keeper.run();
    bound = new LogBound(600 * KB, "");
    runAfter(Duration.ofMinutes(1));
    assertThat(used()).isLessThanOrEqualTo(bound.bytes());
    assertThat(warned()).hasSize(1);
  }

  @Test
  void floodThatOutrunsTheCompressionIsCutOffWithAWarning() throws Exception {
    flood(1500, false);
    meanwhile = () -> flood(isEmptied() ? 0 : 500, false);
    keeper.run();
    assertThat(used()).isLessThanOrEqualTo(bound.bytes());
    assertThat(kept()).startsWith(0).endsWith(lines - 1).isSorted().hasSizeLessThan(lines);
    assertThat(warned()).singleElement().asString().contains("faster than they could be");
  }

  private boolean isEmptied() {
    return log.file().toFile().length() == 0;
  }

  @Test
  void logThatCannotBeSavedStaysUntilItExceedsTheBound() throws Exception {
    Path obstacle = breakWrites();
    flood(500, false);
    assertThatThrownBy(keeper::run).isInstanceOf(IOException.class);
    runAfter(Duration.ofSeconds(1));
    assertThat(kept()).isEqualTo(from(0));

    flood(1000, false);
    String size = Phrases.bytes(Files.size(log.file()));
    runAfter(Duration.ofSeconds(1));
    assertThat(log.file()).isEmptyFile();
    assertThat(warned()).singleElement().asString().contains("deleted " + size, "a file operation");

    Disk.delete(obstacle);
    flood(500, false);
    runAfter(Duration.ofMinutes(1));
    assertThat(kept()).isEqualTo(from(1500));
  }

  @Test
  void oldFileOfRelease09IsCompressedAndKeepsItsAge() throws Exception {
    flood(50, false);
    Path former = Files.move(log.file(), logs.resolve("postgresql.log.old"));
    Files.setLastModifiedTime(former, FileTime.from(now.minus(Duration.ofDays(13))));
    flood(50, false);
    keeper.run();
    assertThat(former).doesNotExist();
    assertThat(kept()).isEqualTo(from(0));

    runAfter(Duration.ofDays(2));
    assertThat(kept()).isEqualTo(from(50));
  }

  @Test
  void oldFileThatCannotBeCompressedGoesOnlyIfItExceedsTheBound() throws Exception {
    Path former = Files.writeString(logs.resolve("postgresql.log.old"), "x".repeat(700 * KB));
    breakWrites();
    OldLogs old = new OldLogs(log.file(), () -> now);
    assertThatThrownBy(() -> old.takeOver(former, bound)).isInstanceOf(IOException.class);
    assertThat(former).exists();

    old.takeOver(former, new LogBound(600 * KB, ""));
    assertThat(former).doesNotExist();
    assertThat(old.takeLosses()).singleElement().asString().contains("deleted 700.0 kB");
  }

  @Test
  void partsAreNeverReadableByMoreUsersThanTheLog() throws Exception {
    for (var mode : Map.of("rw-------", "rw-------", "rw-r--r--", "rw-r-----").entrySet()) {
      Files.setPosixFilePermissions(log.file(), PosixFilePermissions.fromString(mode.getKey()));
      flood(500, false);
      keeper.run();
      assertThat(PosixFilePermissions.fromString(mode.getValue()))
          .containsAll(Files.getPosixFilePermissions(parts().getLast()));
    }
  }

  @Test
  void diagnosisFindsTheLastErrorOfThisRunAcrossARotation() throws Exception {
    flood(500, false);
    append("FATAL:  of an earlier run\n");
    log.markStart();
    keeper.run();
    assertThat(log.diagnose()).doesNotContain("earlier run");

    append("FATAL:  right after a rotation\n");
    assertThat(log.diagnose()).endsWith("right after a rotation");

    flood(500, false);
    append("FATAL:  just before a rotation\n");
    flood(2, false);
    keeper.run();
    assertThat(log.diagnose()).endsWith("just before a rotation");
    log.markStart();
    assertThat(log.diagnose()).doesNotContain("rotation");
  }

  @Test
  void crashOrErrorAtAnyStepLosesNoLine() throws Exception {
    flood(20, false);
    Files.move(log.file(), logs.resolve("postgresql.log.old"));
    flood(500, false);
    DiskImage.Store images = new DiskImage.Store();
    DiskImage before = images.take(logs);
    CrashingDisk disk = new CrashingDisk(logs, images);
    CrashingDisk.Recording recording = disk.record(keeper::run);
    assertThat(recording.steps()).hasSizeGreaterThan(8);

    for (var crash : recording.crashes().entrySet()) {
      images.load(crash.getKey());
      assertRecovers(crash.getValue());
    }
    for (int step = 0; step < recording.steps().size(); step++) {
      images.load(before);
      restartAgent();
      disk.fail(step, keeper::run);
      assertRecovers("an error at " + recording.steps().get(step));
    }
  }

  private void assertRecovers(String event) throws IOException {
    restartAgent();
    keeper.run();
    assertThat(kept().stream().distinct().sorted().toList()).as(event).isEqualTo(from(0));
    assertThat(PlainFiles.names(logs)).as(event).allMatch(name -> name.matches(".*\\.(log|gz)"));
  }
}
