package org.rale.raled.auth;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.rale.access.StoredPassword;
import org.rale.access.Users;
import org.rale.raled.limits.RecentHosts;

/** The metrics about logins and rights. */
public final class AccessCounters {
  final LongAdder loginsFailed = new LongAdder();
  final LongAdder withoutLogin = new LongAdder();
  final LongAdder forbidden = new LongAdder();
  private final Map<String, Long> formerPassword = new ConcurrentHashMap<>();

  private final RecentHosts hostsWithoutLogin = new RecentHosts(System::nanoTime);

  /** The hosts whose requests {@code require_auth} would have refused for lack of a login. */
  public RecentHosts hostsWithoutLogin() {
    return hostsWithoutLogin;
  }

  /** How many logins failed. */
  public long loginsFailed() {
    return loginsFailed.sum();
  }

  /**
   * How many requests came over TCP from clients that had not logged in, and that {@code
   * require_auth} refuses.
   */
  public long withoutLogin() {
    return withoutLogin.sum();
  }

  /** How many requests of users lacked a right, and so are refused by {@code require_auth}. */
  public long forbidden() {
    return forbidden.sum();
  }

  /** Counts the request if its login has a password that was kept beside a newer one. */
  void requestOf(Caller.User login, Users users) {
    Users.User user = users.user(login.name());
    if (user != null
        && login.proof() instanceof StoredPassword password
        && user.passwords().indexOf(password) > 0
        && formerPassword.merge(login.name(), 1L, Long::sum) == 1) {
      // So there are never more counts than users.
      formerPassword.keySet().retainAll(users.users().keySet());
    }
  }

  /** The requests of logins with a kept former password, by user. */
  public Map<String, Long> formerPassword() {
    return Map.copyOf(formerPassword);
  }
}
