package org.rale.pg.host;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What pg_roles shows of a role that the agent logs in as.
 *
 * @param mayConnect whether its connection limit is other than 0
 * @param validUntil when its password expires; null if never, or if pg_hba.conf has no method that
 *     heeds it
 */
public record LoginRole(
    String name,
    boolean mayLogIn,
    boolean superuser,
    boolean replication,
    boolean mayConnect,
    boolean hasPassword,
    @Nullable Instant validUntil) {

  public boolean expiresBefore(Instant time) {
    return validUntil != null && validUntil.isBefore(time);
  }
}
