package org.rale.process.lab;

import java.util.List;
import java.util.stream.IntStream;
import org.rale.process.Until;

/**
 * A file in memory with an ext4 file system, which is mounted through a loop device. The kernel
 * frees the device when the last namespace with that mount has ended.
 */
final class Image {
  private static final String DIRECTORY = Site.ROOT + "/images";

  private final Site site;
  private final String mount;
  private final String file;

  private Image(Site site, String mount) {
    this.site = site;
    this.mount = mount;
    file = DIRECTORY + "/" + site.nextNumber();
  }

  /** Mounts an empty file system that belongs to postgres. */
  static Image create(Site site, String mount, String size) {
    Image image = new Image(site, mount);
    site.hub.script(
        """
        mkdir -p -m 700 %s
        truncate -s %s %3$s
        mkfs.ext4 -q -m 0 -E lazy_itable_init=1,lazy_journal_init=1 %3$s
        """
            .formatted(DIRECTORY, size, image.file));
    image.mount();
    site.hub.script("rmdir %1$s/lost+found; chown postgres: %1$s; sync -f %1$s".formatted(mount));
    return image;
  }

  /** Throws unless this host can mount that many images at once. */
  static void requireDevices(int count) {
    try (Site trial = new Site(null)) {
      IntStream.range(0, count).forEach(each -> create(trial, Site.ROOT + "/trial" + each, "16m"));
    }
  }

  /** With discard, the memory of a deleted file is freed. */
  private void mount() {
    site.hub.script(
        "mount -t ext4 -o loop,discard,noinit_itable,X-mount.mkdir " + file + " " + mount);
  }

  /**
   * Loses what was not synced, and mounts the images again. No process may use them.
   *
   * @param images those of one machine, each before any that is mounted inside it
   */
  static void cutPower(List<Image> images) {
    images.forEach(Image::shutDown);
    for (int index = images.size() - 1; index >= 0; index--) {
      images.get(index).unmount();
    }
    Image outermost = images.get(0);
    // The other machines have copies of these mounts, which end with their mount point.
    outermost.site.hub.script("rmdir " + outermost.mount);
    images.forEach(Image::awaitRelease);
    images.forEach(Image::mount);
  }

  /** Never relax these checks or those of shutdown.c: they protect the host's file systems. */
  void shutDown() {
    String device = device();
    if (!device.matches("/dev/loop[0-9]+")
        || !site.hub.script("losetup -nO BACK-FILE " + device).equals(file)) {
      throw new IllegalStateException(mount + " is not on the image " + file);
    }
    site.hub.script(String.join(" ", Site.ROOT + "/shutdown", mount, device, file));
  }

  String device() {
    return site.hub.script("findmnt -no SOURCE -M " + mount);
  }

  String file() {
    return file;
  }

  private void unmount() {
    Until.holds(mount + " is unmounted", () -> site.hub.evaluate("umount " + mount).succeeded());
  }

  /** Until then, a mount would return the file system that has been shut down. */
  private void awaitRelease() {
    Until.holds(
        "the loop device of " + mount + " is free",
        () -> site.hub.script("losetup -j " + file).isEmpty());
  }
}
