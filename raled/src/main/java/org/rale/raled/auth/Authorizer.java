package org.rale.raled.auth;

import io.netty.channel.Channel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.rale.access.Need;
import org.rale.access.UsersKey;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.dstore.StoreCommand;
import org.rale.raled.io.RequestHandler;
import org.rale.replica.requests.PendingReads;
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

  /** How long a reply may wait for the users. The node has just been in contact with a leader. */
  private static final int RECHECK_MS = 2_000;

  /**
   * Passes a request on if the caller may make it.
   *
   * @param client the caller's connection
   * @param node carries it out
   */
  public void submit(
      Caller caller,
      Channel client,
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
    boolean required = access.isRequired(client);
    if (!required && caller.equals(Caller.NOBODY)) {
      // Most clusters have no users, and working out the rights that a request needs takes time.
      if (!(request instanceof Request.Ping)) {
        access.counters().withoutLogin.increment();
      }
      Consumer<Response> allowed =
          request.awaitsNews() ? recheckingRights(caller, client, hidden, reply) : reply;
      pass(node, request, hidden, timeoutMs, allowed);
    } else if (required && caller instanceof Caller.Joining && request.equals(LEADER_CHECK)) {
      node.submit(hidden, timeoutMs, response -> reply.accept(withoutKeys(response)));
    } else if (required
        && caller instanceof Caller.User
        && access.gate.isClosed()
        && isHeld(request)) {
      access.gate.await(
          caller,
          timeoutMs,
          leftMs -> check(caller, client, node, request, hidden, leftMs, reply),
          reply);
    } else {
      check(caller, client, node, request, hidden, timeoutMs, reply);
    }
  }

  /**
   * Whether the request has an effect, or must keep its place among those that have. The reply of
   * any other is checked instead. A MOVE may be what the cluster needs to get a leader.
   */
  private static boolean isHeld(Request request) {
    return switch (request) {
      case Request.Change _,
          Request.LeaseKeepAlive _,
          Request.Add _,
          Request.Remove _,
          Request.Transfer _ ->
          true;
      case Request.Get get -> get.ordering() == Request.Ordering.SEQUENCED;
      case Request.Read _,
          Request.Keys _,
          Request.Watch _,
          Request.Wait _,
          Request.Leases _,
          Request.LeaseTime _,
          Request.Ping _,
          Request.Status _,
          Request.ListNodes _,
          Request.WatchLeader _,
          Request.Backup _,
          Request.BackupPiece _,
          Request.Move _,
          Request.Probe _,
          Request.Stop _ ->
          false;
    };
  }

  private void check(
      Caller caller,
      Channel client,
      RequestHandler node,
      Request request,
      Request hidden,
      int timeoutMs,
      Consumer<Response> reply) {
    boolean required = access.isRequired(client);
    Need need = Need.of(hidden);
    Failed refusal = access.refusal(caller, client, need);
    StoreCommand.NestedTxn nested =
        required
                && hidden instanceof Request.Change change
                && change.command() instanceof StoreCommand.NestedTxn txn
            ? txn
            : null;
    KeyRange touched = nested == null ? null : ConfigurationGuard.touched(need);
    Consumer<Response> allowed =
        readsLater(request) ? recheckingRights(caller, client, hidden, reply) : reply;
    if (refusal != null) {
      reply.accept(refusal);
    } else if (required && need instanceof Need.KeysOfLease ofLease) {
      revoke(caller, client, ofLease.lease(), node, request, timeoutMs, reply);
    } else if (required && request instanceof Request.LeaseTime) {
      node.submit(request, timeoutMs, response -> allowed.accept(readable(caller, response)));
    } else if (nested != null
        && touched != null
        && Permissions.refusal(caller, new Need.Admin(), access.users()) != null) {
      ConfigurationGuard.submit(caller, nested, touched, node, timeoutMs, reply);
    } else {
      pass(node, request, hidden, timeoutMs, allowed);
    }
  }

  /** Whether the reply may have data that the node learns of while the request waits. */
  private static boolean readsLater(Request request) {
    return request.isRead()
        && !PendingReads.isLocal(request)
        && !(request instanceof Request.Probe || request instanceof Request.LeaseKeepAlive);
  }

  private static Response withoutKeys(Response response) {
    return response instanceof Response.KeyList keys
        ? new Response.KeyList(List.of(), false, keys.revision())
        : response;
  }

  /** While a read waits, its caller may lose the right, or a login may become required. */
  private Consumer<Response> recheckingRights(
      Caller caller, Channel client, Request request, Consumer<Response> reply) {
    long revision = access.revision();
    Consumer<Response> checked =
        response -> {
          boolean due = request.awaitsNews() || access.revision() != revision;
          Failed late =
              due && access.isRequired(client)
                  ? access.refusal(caller, client, Need.of(request))
                  : null;
          reply.accept(late == null ? response : late);
        };
    if (!(caller instanceof Caller.User) || request instanceof Request.WatchLeader) {
      return checked;
    }
    return response -> {
      if (access.gate.isBehindTable()
          && access.isRequired(client)
          && !(response instanceof Failed failed && failed.code() != ErrorCode.KEY_NOT_FOUND)) {
        access.gate.await(caller, RECHECK_MS, _ -> checked.accept(response), reply);
      } else {
        checked.accept(response);
      }
    };
  }

  private void revoke(
      Caller caller,
      Channel client,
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
            Failed refusal = access.refusal(caller, client, new Need.Keys(parts));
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
  @SuppressWarnings("ReferenceEquality") // A response with nothing to hide comes back as it is.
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
                    watch.prefix(),
                    events.revision(),
                    watch.previous(),
                    watch.range(),
                    watch.reserved()),
                end,
                reply);
          } else {
            reply.accept(hidden);
          }
        });
  }
}
