package org.rale.pg.host;

import java.util.List;
import org.rale.owner.CFunction;
import org.rale.proc.SignalHandlers;

/**
 * The signals that rale-pg sends with kill(2), since Java itself can send only SIGTERM and SIGKILL.
 * Sending starts no process, so a fence or a promotion works even at the limit on tasks.
 */
public enum Signal {
  /** The null signal, which only checks whether a signal could be sent. */
  NONE,
  HUP,
  INT,
  QUIT,
  KILL,
  USR1,
  USR2,
  PIPE,
  TERM,
  CONT,
  STOP;

  /** What became of a signal. */
  public enum Delivery {
    SENT,
    NO_SUCH_PROCESS,
    /** The process belongs to another user, or a security policy forbids the signal. */
    NOT_PERMITTED,
    /** Nothing was sent, because the ID could have addressed processes that were not meant. */
    INVALID_ID;

    /** Returns whether the process may still run without having received the signal. */
    public boolean failed() {
      return this == NOT_PERMITTED || this == INVALID_ID;
    }
  }

  private static final CFunction FUNCTION = CFunction.named("kill");
  private static final long INIT = 1;

  /** Unlike the numbers of signals, this one is the same on all processors. */
  private static final int ESRCH = 3;

  /** Java knows the numbers, of which four differ on Alpha, MIPS, PA-RISC and SPARC. */
  private final int number = name().equals("NONE") ? 0 : SignalHandlers.number(name());

  /** Links kill(2), which takes too long to be left to the first fence or promotion. */
  public static void prepare() {
    var _ = NONE.kill(ProcessHandle.current().pid());
  }

  /** Sends this signal to one process, which must not be init. */
  public Delivery send(long pid) {
    return isOrdinary(pid) ? kill(pid) : Delivery.INVALID_ID;
  }

  /** Sends this signal to each process, and returns false if any {@link Delivery#failed}. */
  public boolean send(List<Long> pids) {
    boolean failed = false;
    for (long pid : pids) {
      failed |= send(pid).failed();
    }
    return !failed;
  }

  /**
   * Sends this signal to a process that the caller has identified, and that may be init, as an
   * agent in a container is.
   */
  public Delivery sendEvenToInit(long pid) {
    return pid == INIT ? kill(pid) : send(pid);
  }

  /** Sends this signal to all processes in the group that a process has founded. */
  public Delivery sendToGroup(long leader) {
    return isOrdinary(leader) ? kill(-leader) : Delivery.INVALID_ID;
  }

  /**
   * Returns whether an ID can be that of a process other than init. For kill(2), 0 means the
   * caller's group and -1 every process, and a larger number than an int would be cut to 32 bits.
   */
  private static boolean isOrdinary(long pid) {
    return pid > INIT && pid <= Integer.MAX_VALUE;
  }

  private Delivery kill(long target) {
    CFunction.Result result = FUNCTION.call(target, number);
    if (result.value() == 0) {
      return Delivery.SENT;
    }
    // SELinux and AppArmor refuse with EACCES instead of EPERM.
    return result.errno() == ESRCH ? Delivery.NO_SUCH_PROCESS : Delivery.NOT_PERMITTED;
  }
}
