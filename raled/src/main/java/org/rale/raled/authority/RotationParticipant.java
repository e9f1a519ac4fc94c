package org.rale.raled.authority;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.request.AccessRequest.RotationStep;
import org.rale.request.AccessRequest.RotationStep.Keys;
import org.rale.request.AccessRequest.RotationStep.Phase;
import org.rale.request.ErrorCode;
import org.rale.settings.BadValueException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the steps of a rotation to this node's keys, whichever member coordinates it. */
final class RotationParticipant {
  private static final Logger log = LoggerFactory.getLogger(RotationParticipant.class);

  private volatile Rotations.Reloader reloader = Optional::empty;

  /** Guarded by {@link KeyFiles#LOCK}. */
  private @Nullable Keys trusted;

  void reloadWith(Rotations.Reloader next) {
    reloader = next;
  }

  /** Returns the reply's message, once the node works with the changed files. */
  String apply(RotationStep step, KeyFiles own) throws RefusalException {
    Keys keys = step.keys();
    synchronized (KeyFiles.LOCK) {
      try {
        if (keys == null) {
          return own.clientCertificates().text();
        } else if (step.phase() == Phase.TRUST) {
          own.trust(keys);
          trusted = keys;
        } else if (!keys.equals(trusted)) {
          throw new RefusalException(
              ErrorCode.MEMBERSHIP_REFUSED,
              "it has restarted, or another rotation has begun",
              "wait a moment");
        } else if (step.phase() == Phase.USE) {
          own.use(keys);
        } else {
          own.retire(keys);
        }
      } catch (IOException | BadValueException e) {
        throw RefusalException.unusableKeys(e);
      }
      Optional<String> problem = reloader.reloadKeys();
      if (problem.isPresent()) {
        throw new RefusalException(ErrorCode.INTERNAL, problem.get(), "correct that");
      }
      log.info("rotation of the keys: completed the phase {}", step.phase());
      return "done";
    }
  }
}
