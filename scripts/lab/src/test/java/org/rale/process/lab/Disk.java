package org.rale.process.lab;

import static org.rale.process.lab.Unchecked.unchecked;

import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.process.Until;

/**
 * A file system in memory. It can really be full and, on an {@link Image}, lose what was not
 * synced. Its other faults and shapes come from scripts/lab/shapes/disk.c, and affect the daemons
 * and their children, but not a test's commands.
 */
public final class Disk {
  private static final String SIZE = "8g";

  private enum Knob {
    DEVICE,
    HUNG,
    FAILING,
    WAL_STALLED,
    SYNC_MICROS,
    READ_MICROS,
    WRITE_MICROS
  }

  private final Site site;
  private final String mount;
  private final Knobs knobs;
  private final @Nullable Image image;

  Disk(Site site, String mount, boolean onImage) {
    this.site = site;
    this.mount = mount;
    image = onImage ? Image.create(site, mount, SIZE) : null;
    if (!onImage) {
      site.hub.script(
          "mount -t tmpfs -o X-mount.mkdir,mode=755,uid=postgres,gid=postgres,size="
              + SIZE
              + " lab "
              + mount);
    }
    knobs = new Knobs(site, Site.ROOT + "/knobs" + site.nextNumber());
    identifyDevice();
  }

  private void identifyDevice() {
    knobs.set(
        Knob.DEVICE, (long) unchecked(() -> Files.getAttribute(site.path(mount), "unix:dev")));
  }

  /** Discards what was not synced on the disks of one machine, if they are on images. */
  static void cutPower(List<Disk> disks) {
    List<Image> images = disks.stream().flatMap(disk -> Stream.ofNullable(disk.image)).toList();
    if (!images.isEmpty()) {
      Image.cutPower(images);
      // Each may have got another loop device.
      disks.forEach(Disk::identifyDevice);
    }
  }

  /** Makes all writes so far outlast a loss of power. */
  public void writeBack() {
    site.hub.script("sync -f " + mount);
  }

  List<String> environment() {
    return List.of("LD_PRELOAD=" + Site.ROOT + "/disk.so", "RALE_LAB_DISK=" + knobs.file());
  }

  /** Leaves no free space. Existing files can still be overwritten. */
  public Fault fill() {
    return leaveFree(0);
  }

  /** Leaves enough space for PostgreSQL to keep running, but less than rale-pg's reserve. */
  public Fault nearlyFill() {
    return leaveFree(200 << 20);
  }

  private Fault leaveFree(long bytes) {
    String state = mount + " has " + bytes + " bytes free";
    // The copy of the template has holes, where a real WAL segment has blocks.
    site.hub.evaluate(
        "find " + mount + " -path '*/pg_wal/*' -size 16M -exec fallocate -n -l 16M {} ';'");
    String shrink =
        image == null
            ? "mount -o remount,size=$(($(stat -f -c '(%%b - %%f) * %%S' %1$s) + %2$d)) %1$s"
            : "excess=$(($(stat -f -c '%%a * %%S' %1$s) - %2$d)); ((excess <= 0)) || fallocate -l"
                + " $excess $(mktemp %1$s/filler.XXXXXX)";
    String restore =
        image == null
            ? "mount -o remount,size=" + SIZE + " %1$s"
            : "rm -f %1$s/filler.*; sync %1$s";
    Until.holds(state, () -> site.hub.evaluate(shrink.formatted(mount, bytes)).succeeded());
    return site.fault(state, () -> site.hub.script(restore.formatted(mount)));
  }

  /** Blocks writes and syncs. Unlike with a real disk, a waiting process can be killed. */
  public Fault hang() {
    return site.fault(mount + " hangs", knobs.set(Knob.HUNG, 1));
  }

  /** Blocks writes to the WAL, while other files can be written. */
  public Fault stallWal() {
    return site.fault(mount + " stalls the WAL", knobs.set(Knob.WAL_STALLED, 1));
  }

  /** Fails writes and syncs with EIO. */
  public Fault fail() {
    return site.fault(mount + " fails", knobs.set(Knob.FAILING, 1));
  }

  public Fault delaySyncs(Duration delay) {
    return site.fault(
        mount + " syncs in " + delay, knobs.set(Knob.SYNC_MICROS, delay.toNanos() / 1000));
  }

  /** A shape: limits writes to tables and indexes. The WAL never waits for them. */
  public Fault limitPageWrites(int perSecond) {
    return site.shape(
        mount + " writes " + perSecond + " pages/s",
        knobs.set(Knob.WRITE_MICROS, 1_000_000 / perSecond));
  }

  /** A shape: limits reads of tables and indexes that miss the shared buffers. */
  public Fault limitPageReads(int perSecond) {
    return site.shape(
        mount + " reads " + perSecond + " pages/s",
        knobs.set(Knob.READ_MICROS, 1_000_000 / perSecond));
  }
}
