/*
 * A preloaded library that makes one file system slow, hung or broken. Unlike a frozen file system, it leaves
 * nothing behind when a test is killed. RALE_LAB_DISK names its knobs.
 */
#include "knobs.h"
#include <dlfcn.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>

enum { PAGE_BYTES = 8192, BURST_US = 20000 };
enum access { READ, WRITE, SYNC };

/* In the order of Disk.Knob. */
static volatile struct {
  int64_t device, hung, failing, wal_stalled, sync_us, page_us[2], busy_until[2];
} *knobs;

__attribute__((constructor)) static void attach(void) { knobs = map_knobs(getenv("RALE_LAB_DISK")); }

static int is_below(int fd, const char *one, const char *other) {
  char link[32], name[512] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  return readlink(link, name, sizeof name - 1) > 0 && (strstr(name, one) || strstr(name, other));
}

static int is_relation(int fd) { return is_below(fd, "/base/", "/PG_1"); }

/* The name of a segment begins with its timeline. */
static int is_wal(int fd) { return is_below(fd, "/pg_wal/0000", "/wal/0000"); }

/* All processes share one queue. Returns how long this request has to wait. */
static int64_t enqueue(enum access access, size_t bytes) {
  int64_t now = now_us(), seen = knobs->busy_until[access];
  if (seen < now) __sync_bool_compare_and_swap(&knobs->busy_until[access], seen, now);
  return __sync_add_and_fetch(&knobs->busy_until[access], bytes * knobs->page_us[access] / PAGE_BYTES) - now;
}

/* Waits as long as the disk would take, and returns whether the call may succeed. */
static int admit(int fd, enum access access, size_t bytes) {
  if (!knobs) return 1;
  int64_t cost = access == SYNC ? knobs->sync_us : knobs->page_us[access];
  int changes = access != READ;
  /* A sync goes through, so that the standbys get all the WAL that has been written. */
  int stalls = access == WRITE && knobs->wal_stalled && is_wal(fd);
  struct stat file;
  if (!cost && !stalls && !(changes && (knobs->hung || knobs->failing))) return 1;
  if (fstat(fd, &file) || (int64_t) file.st_dev != knobs->device) return 1;
  if (!S_ISREG(file.st_mode) && !S_ISDIR(file.st_mode)) return 1;

  /* A process that waits for a disk runs no signal handler. */
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before);
  while ((changes && knobs->hung) || (stalls && knobs->wal_stalled)) usleep(10000);
  if (access == SYNC) {
    usleep(cost);
  } else if (cost && is_relation(fd)) {
    int64_t wait = enqueue(access, bytes);
    if (wait > BURST_US) usleep(wait);
  }
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  if (!changes || !knobs->failing) return 1;
  errno = EIO;
  return 0;
}

static size_t total(const struct iovec *parts, int count) {
  size_t bytes = 0;
  while (count-- > 0) bytes += parts[count].iov_len;
  return bytes;
}

#define SHAPE(type, name, parameters, arguments, access, bytes) \
  type name parameters {                                        \
    static type(*next) parameters;                              \
    if (!next) next = dlsym(RTLD_NEXT, #name);                  \
    return admit(fd, access, bytes) ? next arguments : -1;      \
  }

SHAPE(int, fsync, (int fd), (fd), SYNC, 0)
SHAPE(int, fdatasync, (int fd), (fd), SYNC, 0)
SHAPE(ssize_t, write, (int fd, const void *b, size_t n), (fd, b, n), WRITE, n)
SHAPE(ssize_t, pwrite, (int fd, const void *b, size_t n, off_t at), (fd, b, n, at), WRITE, n)
SHAPE(ssize_t, pwrite64, (int fd, const void *b, size_t n, off64_t at), (fd, b, n, at), WRITE, n)
SHAPE(ssize_t, pwritev, (int fd, const struct iovec *v, int n, off_t at), (fd, v, n, at), WRITE, total(v, n))
SHAPE(ssize_t, pread, (int fd, void *b, size_t n, off_t at), (fd, b, n, at), READ, n)
SHAPE(ssize_t, pread64, (int fd, void *b, size_t n, off64_t at), (fd, b, n, at), READ, n)
SHAPE(ssize_t, preadv, (int fd, const struct iovec *v, int n, off_t at), (fd, v, n, at), READ, total(v, n))
