/** The daemon as a process: PID file, signals, systemd, exit codes and heap. */
@NullMarked
package org.rale.raled.process;

import org.jspecify.annotations.NullMarked;
