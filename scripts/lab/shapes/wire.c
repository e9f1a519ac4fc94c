/*
 * Usage: wire KNOBS TAP TAP
 *
 * Carries frames between two devices, in order, and delays, holds or loses them. Not every kernel has netem.
 */
#include "knobs.h"
#include <net/if.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <stdio.h>
#include <sys/ioctl.h>

enum { CAPACITY = 8192, HELD_POLL_US = 5000, IDLE_US = 1000000 };

/* In the order of Wire.Knob. */
static volatile struct {
  int64_t delay_us, loss_ppm, held;
} *knobs;

static struct queue {
  uint64_t head, tail;
  struct frame {
    int64_t due;
    ssize_t size;
    char bytes[1536];
  } frames[CAPACITY];
} queues[2];

static void receive(struct queue *queue, int fd) {
  for (;;) {
    struct frame *frame = &queue->frames[queue->tail % CAPACITY];
    frame->size = read(fd, frame->bytes, sizeof frame->bytes);
    if (frame->size <= 0) return;
    frame->due = now_us() + knobs->delay_us;
    if (queue->tail - queue->head < CAPACITY - 1 && random() % 1000000 >= knobs->loss_ppm) queue->tail++;
  }
}

/* Returns the time until the next frame is due. */
static int64_t deliver(struct queue *queue, int fd) {
  for (; queue->head < queue->tail; queue->head++) {
    struct frame *frame = &queue->frames[queue->head % CAPACITY];
    int64_t left = knobs->held ? HELD_POLL_US : frame->due - now_us();
    if (left > 0) return left;
    if (write(fd, frame->bytes, frame->size) < 0) perror("wire: could not deliver a frame");
  }
  return IDLE_US;
}

int main(int count, char **arguments) {
  struct pollfd taps[2];
  if (count != 4 || !(knobs = map_knobs(arguments[1]))) return 2;
  for (int side = 0; side < 2; side++) {
    struct ifreq request = {.ifr_flags = IFF_TAP | IFF_NO_PI};
    snprintf(request.ifr_name, IFNAMSIZ, "%s", arguments[2 + side]);
    taps[side] = (struct pollfd) {.fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK), .events = POLLIN};
    if (ioctl(taps[side].fd, TUNSETIFF, &request)) {
      perror("wire: could not create a tap device");
      return 1;
    }
  }
  puts("ready");
  fflush(stdout);
  for (;;) {
    int64_t wait = IDLE_US;
    for (int side = 0; side < 2; side++) {
      receive(&queues[side], taps[side].fd);
      int64_t left = deliver(&queues[side], taps[!side].fd);
      if (left < wait) wait = left;
    }
    ppoll(taps, 2, &(struct timespec) {wait / 1000000, wait % 1000000 * 1000}, NULL);
  }
}
