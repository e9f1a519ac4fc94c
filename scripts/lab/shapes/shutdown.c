/*
 * shutdown DIRECTORY DEVICE IMAGE: shuts down a file system without writing its journal, so that whatever was not
 * synced is lost. On any other file system that would destroy real data. It therefore refuses unless DIRECTORY is on
 * the loop device DEVICE, and IMAGE is the file behind that device.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/loop.h>
#include <linux/major.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

/* EXT4_IOC_SHUTDOWN and EXT4_GOING_FLAGS_NOLOGFLUSH, which older headers lack. */
#define SHUT_DOWN _IOR('X', 125, uint32_t)
enum { NO_LOG_FLUSH = 2 };

/* The checks and the request use the same descriptors, so no change of mounts can come between them. */
static int examine(const char *name, int flags, struct stat *status) {
  int fd = open(name, O_RDONLY | flags);
  if (fd < 0 || fstat(fd, status)) err(1, "%s", name);
  return fd;
}

int main(int count, char **arguments) {
  if (count != 4) errx(2, "usage: shutdown DIRECTORY DEVICE IMAGE");
  struct stat directory, device, image;
  int mounted = examine(arguments[1], O_DIRECTORY, &directory), loop = examine(arguments[2], 0, &device);
  examine(arguments[3], O_NOFOLLOW, &image);

  if (!S_ISBLK(device.st_mode) || major(device.st_rdev) != LOOP_MAJOR) errx(1, "%s is not a loop device", arguments[2]);
  if (directory.st_dev != device.st_rdev) errx(1, "%s is not on %s", arguments[1], arguments[2]);

  /* The name of the file would not do: each cluster has the same names, in a mount namespace of its own. */
  struct loop_info64 backing;
  if (ioctl(loop, LOOP_GET_STATUS64, &backing)) err(1, "%s", arguments[2]);
  if (backing.lo_device != image.st_dev || backing.lo_inode != image.st_ino)
    errx(1, "%s is not on the image %s", arguments[1], arguments[3]);

  uint32_t flags = NO_LOG_FLUSH;
  if (ioctl(mounted, SHUT_DOWN, &flags)) err(1, "could not shut down %s", arguments[1]);
  return 0;
}
