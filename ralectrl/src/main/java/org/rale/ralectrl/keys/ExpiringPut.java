package org.rale.ralectrl.keys;

import java.time.Duration;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.dstore.KeyRange;
import org.rale.dstore.LeaseKind;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Writes a key on a lease of its own, which ends with the key. Otherwise a script that refreshes or
 * deletes a key with a long ttl would use up the cluster's leases.
 *
 * <p>BESIDE-0.9: a cluster with a member of 0.9 has no such leases. There, the key's former lease
 * is revoked if it came from this class. Another client's lease must be left alone, and nothing but
 * the ttl can tell the two apart: in milliseconds, that of this class ends with the digit 1.
 *
 * @param deadline for all requests together
 */
public record ExpiringPut(ClusterClient client, Deadline deadline) {
  private static final int MARK = 1;

  /** Returns the reply to the PUT. */
  public ServerReply put(Bytes key, Bytes value, long ttlMs) throws Failure {
    long lease;
    try {
      lease = grant(ttlMs, LeaseKind.ENDS_WITH_KEYS);
    } catch (Failure e) {
      if (e.code() == ErrorCode.BAD_REQUEST || e.code() == ErrorCode.NOT_SUPPORTED) {
        return putOnMarkedLease(key, value, ttlMs);
      }
      throw e;
    }
    return putOn(lease, key, value);
  }

  private ServerReply putOnMarkedLease(Bytes key, Bytes value, long ttlMs) throws Failure {
    long former = leaseOf(key);
    long marked = Math.min(ttlMs + Math.floorMod(MARK - ttlMs, 10), StoreLimits.MAX_LEASE_TTL_MS);
    ServerReply reply = putOn(grant(marked, LeaseKind.ORDINARY), key, value);
    if (former != 0) {
      revokeIfAbandoned(former);
    }
    return reply;
  }

  private ServerReply putOn(long lease, Bytes key, Bytes value) throws Failure {
    try {
      return ask(new Request.Change(new StoreCommand.Put(Origin.NONE, key, value, lease)));
    } catch (Failure e) {
      if (e.code() != ErrorCode.UNKNOWN_OUTCOME) {
        revoke(lease);
      }
      throw e;
    }
  }

  /** Returns 0 if the key has no lease, or if the user may only write it. */
  private long leaseOf(Bytes key) throws Failure {
    Step.Branch read = new Step.Branch(List.of(new Step.Read(KeyRange.of(key), 1, 0)));
    try {
      Response.NestedTxn reply =
          ask(new Request.Read(read, /* local= */ false)).as(Response.NestedTxn.class);
      StepResult.Found found = (StepResult.Found) reply.result().results().getFirst();
      return found.items().isEmpty() ? 0 : found.items().getFirst().item().lease();
    } catch (Failure e) {
      if (e.code() == ErrorCode.FORBIDDEN) {
        return 0;
      }
      throw e;
    }
  }

  private long grant(long ttlMs, LeaseKind kind) throws Failure {
    try {
      return ask(new Request.Change(new StoreCommand.LeaseGrant(Origin.NONE, ttlMs, kind)))
          .as(Response.LeaseGranted.class)
          .lease();
    } catch (Failure e) {
      if (e.code() != ErrorCode.UNKNOWN_OUTCOME) {
        throw e;
      }
      // Exit code 6 would say that the key may have been written.
      throw Failure.of(
          ExitCode.UNAVAILABLE,
          ErrorCode.TIMEOUT,
          "no lease was granted in time, and the key was not written",
          e.details(),
          "Repeat the command.");
    }
  }

  private void revokeIfAbandoned(long lease) {
    try {
      Response.LeaseTime time = ask(new Request.LeaseTime(lease)).as(Response.LeaseTime.class);
      if (time.ttlMs() % 10 == MARK && time.keys().isEmpty()) {
        revoke(lease);
      }
    } catch (Failure _) {
      // The key has been written, and its former lease expires by itself.
    }
  }

  private void revoke(long lease) {
    try {
      ask(new Request.Change(new StoreCommand.LeaseRevoke(Origin.NONE, lease)));
    } catch (Failure _) {
      // The lease expires by itself, and the outcome of the PUT is the same.
    }
  }

  private ServerReply ask(Request request) throws Failure {
    return client.ask(request, Duration.ofMillis(Math.max(1, deadline.leftMs())));
  }
}
