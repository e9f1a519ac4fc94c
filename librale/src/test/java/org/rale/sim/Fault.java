package org.rale.sim;

/** The kinds of accidental failure. */
enum Fault {
  /** A process is killed; its writes survive. */
  KILL,
  /** One machine loses power, and with it unsynced writes. */
  POWER_LOSS,
  /** All machines lose power. */
  ROOM_POWER_LOSS,
  /** Power fails during recovery of the file at startup. */
  CRASH_IN_RECOVERY,
  /** A process is suspended for longer than any timeout. */
  STOP,
  /** A process is suspended briefly. */
  HICCUP,
  /** The leader is killed, cut off or stopped. */
  LEADER,
  /** One node is cut off, in one direction or both. */
  ISOLATE,
  /** The network is partitioned into two groups. */
  HALVE,
  /** One path is cut in one direction. */
  CUT,
  /** One path drops datagrams in one direction; links still work. */
  CUT_DATAGRAMS,
  /** Links stall on one path; datagrams still pass. */
  CUT_LINKS,
  /** A link breaks, and can reconnect at once. */
  RESET,
  /** A path repeatedly fails and recovers. */
  FLAP,
  /** A sync takes longer than an election, but completes. */
  STUCK_SYNC,
  /** Every sync of every machine takes up to seconds, for a while. */
  SLOW_DISKS,
  /** A write, a sync or another call of the disk fails, once. */
  DISK_ERROR,
  /** A disk is full, and freed some time later. */
  DISK_FULL,
  /** A byte of a file is silently corrupted. */
  ROT
}
