package org.rale.pg.setup;

import org.rale.client.output.Failure;

/** Follows the progress of a set-up, and answers its questions. */
public interface SetupListener {
  /** Reports a change, such as "created /etc/rale/rale-pg.conf". */
  void changed(String what);

  /** Reports a warning, possibly more than once. */
  void warn(String warning);

  /** Reports what the set-up is waiting for, at each poll. */
  void waiting(String text);

  /** Asks for confirmation, and fails unless it is given. */
  void confirm(String question) throws Failure;
}
