package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.local.LocalAddress;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.rale.access.StoredPassword;
import org.rale.access.Users;
import org.rale.access.UsersFormat;
import org.rale.bytes.Bytes;
import org.rale.request.AccessRequest.Login;
import org.rale.request.Response;
import org.rale.request.Secret;

@ExtendWith(CheapHashes.class)
class LoginsTest {
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  @AfterEach
  void stopTimer() {
    timer.shutdownNow();
  }

  @Test
  void userWhoArrivesDuringTheHashCanLogIn() throws Exception {
    assertThat(loginWhileBobArrives("b1")).isInstanceOf(LoginResult.Accepted.class);
  }

  @Test
  void wrongPasswordOfSuchAUserIsRefused() throws Exception {
    assertThat(loginWhileBobArrives("typo"))
        .isEqualTo(new LoginResult.Refused(Logins.wrongPassword("bob")));
  }

  /** The cluster has bob, but this node learns of him only while it checks the password. */
  private LoginResult loginWhileBobArrives(String password) throws Exception {
    StoredPassword stored = StoredPassword.of(new Secret("b1"), Bytes.utf8("0123456789abcdef"));
    Users withBob =
        new Users(
            Bytes.EMPTY,
            new TreeMap<>(Map.of("bob", new Users.User("bob", List.of(stored), List.of()))),
            new TreeMap<>());
    Response current = new Response.Value(UsersFormat.write(withBob), 2, 1, 2);
    CurrentUsers users =
        new CurrentUsers(
            (request, timeoutMs, reply) -> reply.accept(current), () -> 2, timer, () -> {});
    users.learn(new CurrentUsers.Known(1, Users.NONE, null));
    CheapHashes.duringHash = () -> users.learn(new CurrentUsers.Known(2, withBob, null));

    try (Logins logins = new Logins(users, timer, new AccessCounters(), new SecureRandom())) {
      CompletableFuture<LoginResult> result = new CompletableFuture<>();
      logins.login(
          new Login("bob", new Secret(password)), new LocalAddress("client"), result::complete);
      return result.get(20, TimeUnit.SECONDS);
    }
  }
}
