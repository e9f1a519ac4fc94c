package org.rale.process.chaos;

/** What a fault needs beyond signals, and not every machine allows. */
enum Means {
  SIGNALS,
  /** Network namespaces, to cut links. */
  NAMESPACES,
  /** See {@link SlowDisks}. */
  STRACE
}
