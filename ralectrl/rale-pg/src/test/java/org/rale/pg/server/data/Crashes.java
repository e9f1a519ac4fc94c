package org.rale.pg.server.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.rale.pg.host.CrashingDisk;
import org.rale.pg.host.CrashingDisk.Work;
import org.rale.pg.host.Disk;
import org.rale.pg.host.DiskImage;
import org.rale.pg.supervisor.TestServer;

/**
 * Interrupts work on a stopped server at each of its steps, and reads the databases that are left.
 */
public final class Crashes {
  static final boolean THOROUGH = Boolean.getBoolean("rale.jobs.thorough");

  /** A run of pg_basebackup or pg_upgrade is too slow to follow every step in each push. */
  private static final int STRIDE = THOROUGH ? 1 : 20;

  /** Each holds on to its files, and every repetition of a job makes a new one. */
  private static final int REMEMBERED_DATABASES = 16;

  private final TestServer server;
  private final DiskImage.Store images = new DiskImage.Store();
  private final CrashingDisk disk;
  private final Map<List<Object>, List<String>> rows = new LinkedHashMap<>();

  public Crashes(TestServer server) {
    this.server = server;
    disk = new CrashingDisk(server.disk(), images);
  }

  void interrupt(Work work, Work judge) throws Exception {
    interrupt(work, judge, () -> {});
  }

  /**
   * Judges what a kill and a loss of power leave at every step, and an error at every {@link
   * #STRIDE}th. In the end the work is complete, and the server has lost power once more.
   *
   * @param sequel a slow continuation of the judge, which follows every error, and as large a share
   *     of the crashes
   */
  void interrupt(Work work, Work judge, Work sequel) throws Exception {
    interrupt(work, judge, sequel, STRIDE);
  }

  /** The same with a fourth as many errors and sequels, for those that each recover a backup. */
  public void interruptSlow(Work work, Work judge, Work sequel) throws Exception {
    interrupt(work, judge, sequel, 4 * STRIDE);
  }

  private void interrupt(Work work, Work judge, Work sequel, int stride) throws Exception {
    DiskImage start = save();
    CrashingDisk.Recording recording = disk.record(work);
    assertThat(recording.steps()).isNotEmpty();
    int count = 0;
    for (Map.Entry<DiskImage, String> crash : recording.crashes().entrySet()) {
      after(
          crash.getValue(),
          () -> reboot(crash.getKey()),
          judge,
          ++count % stride == stride / 2 ? sequel : () -> {});
    }
    for (int index = stride / 2; index < recording.steps().size(); index += stride) {
      int failing = index;
      reboot(start);
      after(
          "an error of " + recording.steps().get(index),
          () -> disk.fail(failing, work),
          judge,
          sequel);
    }
    reboot(recording.durable());
  }

  private void after(String cause, Work... parts) {
    try {
      for (Work part : parts) {
        part.run();
      }
    } catch (Exception | AssertionError e) {
      throw new AssertionError("after " + cause.replace(server.disk() + "/", ""), e);
    }
  }

  DiskImage save() throws IOException {
    return images.take(server.disk());
  }

  void reboot(DiskImage image) throws Exception {
    images.load(image);
    server.restartAgent();
  }

  /**
   * Like {@link TestServer#rowsIn}, but starts PostgreSQL only for files that it has not seen
   * lately.
   */
  List<String> rowsIn(Path directory) throws Exception {
    List<Path> parts = new ArrayList<>(Disk.list(directory));
    parts.removeIf(
        part -> !Disk.name(part).matches("PG_VERSION|backup_label|base|global|pg_(?!tblspc)\\w+"));
    parts.addAll(Disk.list(directory.resolve("pg_tblspc")));
    List<Object> files = new ArrayList<>();
    for (Path part : parts) {
      files.add(List.of(Disk.name(part), images.take(Disk.real(part)).contents()));
    }
    List<String> known = rows.remove(files);
    List<String> found = known == null ? server.rowsIn(directory) : known;
    rows.put(files, found);
    if (rows.size() > REMEMBERED_DATABASES) {
      rows.remove(rows.keySet().iterator().next());
    }
    return found;
  }
}
