package org.rale.proc;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.rale.owner.CFunction;

/** Changes a thread's signal mask while it starts a process, which inherits that mask. */
public final class SignalMask {
  private static final int SIG_BLOCK = 0;
  private static final int SIG_UNBLOCK = 1;
  private static final int SIG_SETMASK = 2;
  private static final int SET_BYTES = 128;

  /** ILL, BUS, FPE and SEGV. Java causes them on purpose, and would die if they were blocked. */
  private static final long FAULTS = bit(4) | bit(7) | bit(8) | bit(11);

  /** Starts a process from the calling thread. */
  public interface Start<T> {
    T run() throws IOException;
  }

  private SignalMask() {}

  /** Returns the mask that has only the signal with this number. */
  static long bit(int signal) {
    return 1L << (signal - 1);
  }

  /** Runs the start with these signals blocked, and those unblocked. Blocking takes precedence. */
  static <T> T with(long blocked, long unblocked, Start<T> start) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long former = arena.allocate(SET_BYTES, Long.BYTES).address();
      change(SIG_BLOCK, set(arena, blocked & ~FAULTS), former);
      try {
        change(SIG_UNBLOCK, set(arena, unblocked & ~blocked), 0);
        return start.run();
      } finally {
        change(SIG_SETMASK, former, 0);
      }
    }
  }

  private static long set(Arena arena, long signals) {
    MemorySegment set = arena.allocate(SET_BYTES, Long.BYTES);
    set.set(JAVA_LONG, 0, signals);
    return set.address();
  }

  private static void change(int how, long set, long former) throws IOException {
    CFunction.named("sigprocmask").callChecked(how, set, former);
  }
}
