package org.rale.process.lab;

import static org.rale.process.lab.Unchecked.unchecked;

import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.rale.process.Until;

/**
 * A file system in memory. It can really be full. Its other faults and shapes come from
 * scripts/lab/shapes/disk.c, and affect the daemons and their children, but not a test's commands.
 */
public final class Disk {
  private static final String SIZE = "8g";

  private enum Knob {
    DEVICE,
    HUNG,
    FAILING,
    SYNC_MICROS,
    READ_MICROS,
    WRITE_MICROS
  }

  private final Site site;
  private final String mount;
  private final Knobs knobs;

  Disk(Site site, String mount) {
    this.site = site;
    this.mount = mount;
    site.hub.script(
        "mount -t tmpfs -o X-mount.mkdir,mode=755,uid=postgres,gid=postgres,size="
            + SIZE
            + " lab "
            + mount);
    knobs = new Knobs(site, Site.ROOT + "/knobs" + site.nextNumber());
    knobs.set(
        Knob.DEVICE, (long) unchecked(() -> Files.getAttribute(site.path(mount), "unix:dev")));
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
    Until.holds(
        state,
        () ->
            site.hub
                .evaluate(
                    "mount -o remount,size=$(($(stat -f -c '(%%b - %%f) * %%S' %1$s) + %2$d)) %1$s"
                        .formatted(mount, bytes))
                .succeeded());
    return site.fault(state, () -> site.hub.script("mount -o remount,size=" + SIZE + " " + mount));
  }

  /** Blocks writes and syncs. Unlike with a real disk, a waiting process can be killed. */
  public Fault hang() {
    return site.fault(mount + " hangs", knobs.set(Knob.HUNG, 1));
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
