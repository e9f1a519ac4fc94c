package org.rale.raled.auth;

import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.access.Edit;
import org.rale.access.Need;
import org.rale.access.StoredPassword;
import org.rale.access.Users;
import org.rale.access.UsersFormat;
import org.rale.access.UsersKey;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raled.io.RequestHandler;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.AccessResponse.Refused;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Changes users and roles. A change is stored only if the document is unchanged since it was read,
 * and otherwise begins again with the new document. So two administrators never undo each other's
 * changes.
 */
record UserAdministration(
    RequestHandler node, CurrentUsers users, Logins logins, SecureRandom random) {
  /** More than there are administrators. */
  private static final int MAX_TRIES = 20;

  private static final int NODE_KEY_BYTES = 32;

  /**
   * Carries out any request but a login. The caller's right is checked again against the cluster's
   * users, because those that a cut-off node knows may be old.
   *
   * @param caller must be an administrator
   * @param timeoutMs counts from the end of the password's hash, which takes seconds on a busy
   *     machine
   */
  void submit(AccessRequest request, Caller caller, int timeoutMs, Consumer<AccessResponse> reply) {
    AccessRequest.Login login = login(request);
    if (login == null) {
      begin(new Change(request, null, caller, deadline(timeoutMs), reply), MAX_TRIES);
      return;
    }
    logins.hash(
        login,
        stored -> {
          if (stored == null) {
            reply.accept(new Refused(Access.BUSY));
          } else {
            begin(new Change(request, stored, caller, deadline(timeoutMs), reply), MAX_TRIES);
          }
        });
  }

  private static long deadline(int timeoutMs) {
    return System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
  }

  /** Returns the user's new login, or null if the request has no password. */
  private static AccessRequest.@Nullable Login login(AccessRequest request) {
    return switch (request) {
      case AccessRequest.AddUser add ->
          add.password() == null ? null : new AccessRequest.Login(add.user(), add.password());
      case AccessRequest.SetPassword set -> new AccessRequest.Login(set.user(), set.password());
      case AccessRequest.RemoveUser _,
          AccessRequest.GrantRole _,
          AccessRequest.RevokeRole _,
          AccessRequest.ListUsers _,
          AccessRequest.AddRole _,
          AccessRequest.RemoveRole _,
          AccessRequest.GrantRights _,
          AccessRequest.RevokeRights _,
          AccessRequest.ListRoles _,
          AccessRequest.Login _,
          AccessRequest.CreateToken _,
          AccessRequest.Join _,
          AccessRequest.Rotate _,
          AccessRequest.RotationStep _ ->
          null;
    };
  }

  /**
   * One request, which may need several tries.
   *
   * @param end the deadline, as {@link System#nanoTime} counts
   */
  private record Change(
      AccessRequest request,
      @Nullable StoredPassword password,
      Caller caller,
      long end,
      Consumer<AccessResponse> reply) {
    int leftMs() {
      return (int) Math.max(1, TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime()));
    }
  }

  private void begin(Change change, int tries) {
    users.refresh(
        change.leftMs(),
        response -> {
          CurrentUsers.Known known = users.known();
          if (response instanceof Failed failed && failed.code() != ErrorCode.KEY_NOT_FOUND) {
            change.reply.accept(new Refused(failed));
          } else if (known == null || known.fault() != null) {
            change.reply.accept(new Refused(unreadable(known)));
          } else {
            edit(change, response instanceof Failed ? 0 : known.revision(), known.users(), tries);
          }
        });
  }

  private void edit(Change change, long revision, Users before, int tries) {
    Failed forbidden = Permissions.refusal(change.caller, new Need.Admin(), before);
    if (forbidden != null) {
      change.reply.accept(new Refused(forbidden));
    } else if (change.request instanceof AccessRequest.ListUsers) {
      change.reply.accept(before.listUsers());
    } else if (change.request instanceof AccessRequest.ListRoles) {
      change.reply.accept(before.listRoles());
    } else {
      boolean owner = change.caller.equals(Caller.OWNER);
      switch (Edit.of(before, change.request, change.password, owner)) {
        case Edit.Made made -> store(change, revision, made, tries);
        case Edit.Refused(Failed failure) -> change.reply.accept(new Refused(failure));
      }
    }
  }

  private void store(Change change, long revision, Edit.Made made, int tries) {
    Users next = made.users().nodeKey().isEmpty() ? withNodeKey(made.users()) : made.users();
    StoreCommand command =
        new StoreCommand.CompareAndSet(
            Origin.NONE, UsersKey.KEY, revision, UsersFormat.write(next));
    node.submit(
        new Request.Change(command),
        change.leftMs(),
        response -> {
          if (response instanceof Response.Stored stored) {
            users.learn(new CurrentUsers.Known(stored.revision(), next, null));
            change.reply.accept(new AccessResponse.Done(made.message()));
          } else if (response instanceof Failed failed) {
            if (failed.code() == ErrorCode.REVISION_MISMATCH && tries > 1) {
              begin(change, tries - 1);
            } else {
              change.reply.accept(new Refused(reworded(failed, change.request, made)));
            }
          }
        });
  }

  /** Rewords a failure of the node, which would otherwise name the key that holds the users. */
  static Failed reworded(Failed failed, AccessRequest request, Edit.Made made) {
    return switch (failed.code()) {
      case VALUE_TOO_LARGE -> tooMany(failed);
      case UNKNOWN_OUTCOME ->
          Failed.of(
              ErrorCode.UNKNOWN_OUTCOME,
              "outcome unknown, not confirmed in time: " + made.message(),
              request instanceof AccessRequest.SetPassword
                  ? "try to log in with the new password"
                  : "look at USER LIST and ROLE LIST, or repeat the command");
      default -> failed;
    };
  }

  private static Failed tooMany(Failed failed) {
    return new Failed(
        ErrorCode.VALUE_TOO_LARGE,
        "there is no room for more users, roles and rights",
        "they are stored together: " + failed.message(),
        "remove some, or raise max_value_size if it is below 1 MiB",
        0);
  }

  private Users withNodeKey(Users next) {
    byte[] key = new byte[NODE_KEY_BYTES];
    random.nextBytes(key);
    return next.withNodeKey(Bytes.wrap(key));
  }

  private static Failed unreadable(CurrentUsers.@Nullable Known known) {
    return new Failed(
        ErrorCode.NOT_SUPPORTED,
        "the users and roles can't be read",
        known == null ? null : known.fault(),
        "update this node if a later release has written them. To start over, delete them over the"
            + " control socket: {\"command\":\"DELETE\",\"key_base64\":\"AA==\"}",
        0);
  }
}
