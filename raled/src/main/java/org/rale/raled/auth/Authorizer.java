package org.rale.raled.auth;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.rale.access.Need;
import org.rale.access.UsersKey;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.raled.io.RequestHandler;
import org.rale.request.AccessRight.Kind;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Passes on the requests whose callers have the rights for them, and hides the key of the users
 * from every request.
 */
public record Authorizer(Access access) {
  /** The read by which {@code --rejoin} learns that a node still leads. It ignores the result. */
  private static final Request LEADER_CHECK = new Request.Keys(Bytes.EMPTY, 1);

  /**
   * Passes a request on if the caller may make it.
   *
   * @param node carries it out
   */
  public void submit(
      Caller caller,
      RequestHandler node,
      Request request,
      int timeoutMs,
      Consumer<Response> reply) {
    Request hidden = UsersKey.hide(request);
    if (hidden == null) {
      if (caller.equals(Caller.OWNER) && access.isUnreadable()) {
        node.submit(request, timeoutMs, reply);
      } else {
        reply.accept(
            Permissions.forbidden(
                "this key holds the users and roles", "use the commands USER and ROLE"));
      }
      return;
    }
    if (caller instanceof Caller.Administrator
        || (caller instanceof Caller.Joining joining && joining.mayAsk(request))) {
      pass(node, request, hidden, timeoutMs, reply);
      return;
    }
    if (caller instanceof Caller.Joining && access.isRequired() && request.equals(LEADER_CHECK)) {
      node.submit(hidden, timeoutMs, response -> reply.accept(withoutKeys(response)));
      return;
    }
    Consumer<Response> allowed =
        request.awaitsNews() ? recheckingRights(caller, hidden, reply) : reply;
    boolean required = access.isRequired();
    if (!required && caller.equals(Caller.NOBODY)) {
      // Most clusters have no users, and working out the rights that a request needs takes time.
      if (!(request instanceof Request.Ping)) {
        access.counters().withoutLogin.increment();
      }
      pass(node, request, hidden, timeoutMs, allowed);
      return;
    }
    Need need = Need.of(hidden);
    Failed refusal = access.refusal(caller, need);
    if (refusal != null) {
      reply.accept(refusal);
    } else if (required && need instanceof Need.KeysOfLease ofLease) {
      revoke(caller, ofLease.lease(), node, request, timeoutMs, reply);
    } else if (required && request instanceof Request.LeaseTime) {
      node.submit(request, timeoutMs, response -> reply.accept(readable(caller, response)));
    } else {
      pass(node, request, hidden, timeoutMs, allowed);
    }
  }

  private static Response withoutKeys(Response response) {
    return response instanceof Response.KeyList keys
        ? new Response.KeyList(List.of(), false, keys.revision())
        : response;
  }

  /** While a request waits, its caller may lose the right, or logins may become required. */
  private Consumer<Response> recheckingRights(
      Caller caller, Request request, Consumer<Response> reply) {
    return response -> {
      Failed late = access.isRequired() ? access.refusal(caller, Need.of(request)) : null;
      reply.accept(late == null ? response : late);
    };
  }

  private void revoke(
      Caller caller,
      long lease,
      RequestHandler node,
      Request request,
      int timeoutMs,
      Consumer<Response> reply) {
    node.submit(
        new Request.LeaseTime(lease),
        timeoutMs,
        response -> {
          if (response instanceof Response.LeaseTime found) {
            List<Need.Part> parts =
                found.keys().stream()
                    .map(key -> new Need.Part(Kind.WRITE, KeyRange.of(key)))
                    .toList();
            Failed refusal = access.refusal(caller, new Need.Keys(parts));
            if (refusal != null) {
              boolean mayName = found.keys().stream().allMatch(key -> mayRead(caller, key));
              reply.accept(mayName ? refusal : notAllKeys(caller, lease));
              return;
            }
          } else if (response instanceof Failed failed
              && failed.code() != ErrorCode.LEASE_NOT_FOUND) {
            reply.accept(failed);
            return;
          }
          // If the lease is missing, this is either a retry or will fail with "lease not found".
          node.submit(request, timeoutMs, reply);
        });
  }

  private static Failed notAllKeys(Caller caller, long lease) {
    return Permissions.forbidden(
        "user " + caller + " may not write all keys of lease " + lease,
        "an administrator can see them: LEASE TIME " + lease);
  }

  /** Leaves out the keys that the user may not read. */
  private Response readable(Caller caller, Response response) {
    return response instanceof Response.LeaseTime time
        ? new Response.LeaseTime(
            time.lease(),
            time.ttlMs(),
            time.leftMs(),
            time.keys().stream().filter(key -> mayRead(caller, key)).toList())
        : response;
  }

  private boolean mayRead(Caller caller, Bytes key) {
    Need read = new Need.Keys(List.of(new Need.Part(Kind.READ, KeyRange.of(key))));
    return Permissions.refusal(caller, read, access.users()) == null;
  }

  private static void pass(
      RequestHandler node,
      Request request,
      Request hidden,
      int timeoutMs,
      Consumer<Response> reply) {
    if (request instanceof Request.Watch watch) {
      watch(node, watch, System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs), reply);
    } else if (request instanceof Request.Keys) {
      node.submit(hidden, timeoutMs, response -> reply.accept(UsersKey.hide(request, response)));
    } else {
      node.submit(hidden, timeoutMs, reply);
    }
  }

  /** Keeps watching if only the users have changed. */
  private static void watch(
      RequestHandler node, Request.Watch watch, long end, Consumer<Response> reply) {
    long leftMs = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
    node.submit(
        watch,
        (int) Math.max(1, leftMs),
        response -> {
          Response hidden = UsersKey.hide(watch, response);
          if (hidden != response
              && hidden instanceof Response.Events events
              && events.changes().isEmpty()
              && end - System.nanoTime() > 0) {
            watch(
                node,
                new Request.Watch(
                    watch.prefix(), events.revision(), watch.previous(), watch.range()),
                end,
                reply);
          } else {
            reply.accept(hidden);
          }
        });
  }
}
