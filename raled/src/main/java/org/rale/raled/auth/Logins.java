package org.rale.raled.auth;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.access.StoredPassword;
import org.rale.access.Users;
import org.rale.access.Users.User;
import org.rale.bytes.Bytes;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.Workers;
import org.rale.raled.limits.ConnectionFailureLog;
import org.rale.raled.limits.FairQueue;
import org.rale.request.AccessRequest.Login;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks passwords. The slow hash runs on a thread of its own, one at a time, so a flood of logins
 * costs the node at most one processor, and delays no other request.
 */
final class Logins implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Logins.class);

  /** Serving each of them once takes a few minutes. */
  private static final int MAX_WAITING_HOSTS = 256;

  /** Each refresh is a request at the node, and must leave room for those of users. */
  private static final int MAX_REFRESHES = 64;

  /**
   * Many clients of a host with the same password are no problem: the first one does the work for
   * all.
   */
  private static final int MAX_WAITING_OF_HOST = 32;

  /** How long a refusal takes, in milliseconds, besides the hash. This slows down guessing. */
  private static final int REFUSAL_MS = 500;

  private static final int REFRESH_MS = 2_000;

  private final ConnectionFailureLog failures = new ConnectionFailureLog(log);
  private final CurrentUsers users;
  private final ScheduledExecutorService timer;
  private final AccessCounters counters;
  private final LoginCache right;
  private final LoginCache wrong;
  private final SecureRandom random;

  private final ThreadPoolExecutor hasher = Workers.pool("rale-logins", 1, Workers.UNBOUNDED);

  private final FairQueue waiting = new FairQueue(hasher, MAX_WAITING_HOSTS, MAX_WAITING_OF_HOST);
  private final Semaphore refreshes = new Semaphore(MAX_REFRESHES);

  Logins(
      CurrentUsers users,
      ScheduledExecutorService timer,
      AccessCounters counters,
      SecureRandom random) {
    this.users = users;
    this.timer = timer;
    this.counters = counters;
    this.random = random;
    this.right = new LoginCache(random);
    this.wrong = new LoginCache(random);
    hasher.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
  }

  /**
   * Checks a password.
   *
   * @param from where the client is
   * @param reply gets the outcome, at once if it is remembered, otherwise on another thread
   */
  void login(Login login, SocketAddress from, Consumer<LoginResult> reply) {
    Caller.User known = remembered(login);
    if (known != null) {
      reply.accept(new LoginResult.Accepted(known));
      return;
    }
    if (wrong.has(wrongMark(login))) {
      // Read the users again, since the password may be right by now.
      refreshed(login, from, reply);
      return;
    }
    check(login, from, reply, () -> refreshed(login, from, reply));
  }

  private void check(
      Login login, SocketAddress from, Consumer<LoginResult> reply, Runnable ifWrong) {
    Runnable work =
        () -> {
          Caller.User caller = hashed(login);
          if (caller == null) {
            ifWrong.run();
          } else {
            reply.accept(new LoginResult.Accepted(caller));
          }
        };
    if (!waiting.offer(from, FatalErrors.guarded(work))) {
      refuse(Access.BUSY, reply);
    }
  }

  /** Another node may have learnt of this password a moment ago. */
  private void refreshed(Login login, SocketAddress from, Consumer<LoginResult> reply) {
    if (!refreshes.tryAcquire()) {
      refuse(Access.BUSY, reply);
      return;
    }
    users.refresh(
        REFRESH_MS,
        response -> {
          refreshes.release();
          if (response instanceof Failed failed && failed.code() != ErrorCode.KEY_NOT_FOUND) {
            refuse(cannotCheck(login.user(), failed), reply);
          } else if (wrong.has(wrongMark(login))) {
            fail(login, from, reply);
          } else {
            // The users have changed since the hash began, with or without this refresh.
            check(login, from, reply, () -> fail(login, from, reply));
          }
        });
  }

  /** Counts and logs an attempt with wrong credentials. */
  void noteFailure(SocketAddress from, String message) {
    counters.loginsFailed.increment();
    failures.warn(from, message);
  }

  private void fail(Login login, SocketAddress from, Consumer<LoginResult> reply) {
    noteFailure(
        from,
        "%s could not log in as \"%s\": there is no such user, or the password is wrong"
            .formatted(host(from), login.user()));
    refuse(wrongPassword(login.user()), reply);
  }

  static Failed wrongPassword(String user) {
    return Permissions.forbidden(
        "there is no user " + user + " with this password",
        "check both; an administrator can set a new one: USER PASSWORD " + user + " ...");
  }

  private static Failed cannotCheck(String user, Failed cause) {
    return new Failed(
        cause.code(),
        "this node can't check the password of user " + user + " at present",
        cause.message(),
        "ask another node, or try again",
        0);
  }

  private void refuse(Failed failure, Consumer<LoginResult> reply) {
    LoginResult refused = new LoginResult.Refused(failure);
    delay(() -> reply.accept(refused));
  }

  /** Delivers a refusal after a pause. */
  void delay(Runnable refusal) {
    timer.schedule(FatalErrors.guarded(refusal), REFUSAL_MS, TimeUnit.MILLISECONDS);
  }

  private Caller.@Nullable User remembered(Login login) {
    User user = users.all().user(login.user());
    if (user != null) {
      for (StoredPassword password : user.passwords()) {
        if (right.has(mark(login, password))) {
          return new Caller.User(user.name(), password);
        }
      }
    }
    return null;
  }

  /** Computes the slow hash, and caches the result. */
  private Caller.@Nullable User hashed(Login login) {
    Caller.User known = remembered(login);
    if (known != null) {
      return known;
    }
    String wrongMark = wrongMark(login);
    if (wrong.has(wrongMark)) {
      return null;
    }
    Users all = users.all();
    User user = all.user(login.user());
    StoredPassword matching = user == null ? null : matching(login, user.passwords());
    if (matching != null) {
      return new Caller.User(login.user(), matching);
    }
    StoredPassword.spend(login.password(), paddingRounds(all, user));
    wrong.add(wrongMark);
    return null;
  }

  private @Nullable StoredPassword matching(Login login, List<StoredPassword> passwords) {
    for (StoredPassword password : passwords) {
      if (right.has(mark(login, password)) || password.matches(login.password())) {
        right.add(mark(login, password));
        return password;
      }
    }
    return null;
  }

  /**
   * The rounds that make a refusal as slow as the slowest. Otherwise its time would reveal which
   * users exist, since a user may have an older hash, two passwords or none.
   *
   * @param user null if there is none of that name
   */
  static int paddingRounds(Users all, @Nullable User user) {
    int slowest = all.users().values().stream().mapToInt(Logins::rounds).max().orElse(0);
    return Math.max(slowest, StoredPassword.ROUNDS) - (user == null ? 0 : rounds(user));
  }

  private static int rounds(User user) {
    return user.passwords().stream().mapToInt(StoredPassword::rounds).sum();
  }

  private String mark(Login login, StoredPassword password) {
    return right.mark(
        login.user(),
        login.password().text(),
        Base64.getEncoder().encodeToString(password.hash().toByteArray()));
  }

  private String wrongMark(Login login) {
    return wrong.mark(login.user(), login.password().text(), Long.toString(users.revision()));
  }

  /**
   * Hashes a new password. If the user has this password already, its hash is kept, and so its
   * logins stay valid, unless that hash has too few rounds.
   *
   * @param reply gets null if too many log in at once
   */
  void hash(Login login, Consumer<@Nullable StoredPassword> reply) {
    byte[] salt = new byte[StoredPassword.SALT_BYTES];
    random.nextBytes(salt);
    Runnable work =
        () -> {
          User user = users.all().user(login.user());
          List<StoredPassword> current =
              user == null
                  ? List.of()
                  : user.passwords().stream()
                      .filter(password -> password.rounds() >= StoredPassword.ROUNDS)
                      .toList();
          StoredPassword present = matching(login, current);
          StoredPassword stored =
              present == null ? StoredPassword.of(login.password(), Bytes.wrap(salt)) : present;
          right.add(mark(login, stored));
          reply.accept(stored);
        };
    if (!waiting.offer(null, FatalErrors.guarded(work))) {
      reply.accept(null);
    }
  }

  static String host(SocketAddress address) {
    return address instanceof InetSocketAddress inet && inet.getAddress() != null
        ? inet.getAddress().getHostAddress()
        : "a client on this machine";
  }

  @Override
  public void close() {
    hasher.shutdownNow();
  }
}
