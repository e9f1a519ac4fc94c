package org.rale.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.request.Request;

/** Checks the chains of {@code instanceof} that decide on retries, which the compiler can't. */
final class RetryRuleTest {
  private static final Bytes KEY = Bytes.utf8("k");

  static List<Request> requests() {
    return List.of(
        new Request.Ping(),
        new Request.Status(),
        new Request.ListNodes(),
        new Request.WatchLeader(),
        new Request.Watch(KEY),
        new Request.Wait(KEY, 1),
        new Request.Change(new StoreCommand.Delete(Origin.NONE, KEY)),
        new Request.Get(KEY, false),
        new Request.Read(new Step.Branch(List.of()), false),
        new Request.Keys(KEY, 1),
        new Request.Leases(),
        new Request.LeaseKeepAlive(1),
        new Request.LeaseTime(1),
        new Request.Backup(false),
        new Request.BackupPiece(1, 0),
        new Request.Add(2, "n", "h", 1, 2),
        new Request.Remove(2),
        new Request.Move(2, "h", 1, 2),
        new Request.Transfer(2),
        new Request.Probe("main"),
        new Request.Stop());
  }

  @Test
  void samplesCoverEveryRequestType() {
    assertThat(requests().stream().<Class<?>>map(Object::getClass))
        .containsOnly(Request.class.getPermittedSubclasses());
  }

  @ParameterizedTest
  @MethodSource("requests")
  void requestIsResentOnlyIfThatIsHarmless(Request request) {
    RetryRule expected =
        switch (request) {
          case Request.Change _ -> RetryRule.DEDUPLICATED;
          case Request.Add _, Request.Remove _, Request.Transfer _, Request.Stop _ ->
              RetryRule.NEVER;
          case Request.Ping _,
              Request.Status _,
              Request.ListNodes _,
              Request.WatchLeader _,
              Request.Watch _,
              Request.Wait _,
              Request.Get _,
              Request.Read _,
              Request.Keys _,
              Request.Leases _,
              Request.LeaseKeepAlive _,
              Request.LeaseTime _,
              Request.Backup _,
              Request.BackupPiece _,
              Request.Move _,
              Request.Probe _ ->
              RetryRule.ALWAYS;
        };

    assertThat(RetryRule.of(request)).isEqualTo(expected);
  }

  @ParameterizedTest
  @MethodSource("requests")
  void onlyWatchesAndWaitsAwaitNews(Request request) {
    boolean expected =
        switch (request) {
          case Request.WatchLeader _, Request.Watch _, Request.Wait _ -> true;
          case Request.Ping _,
              Request.Status _,
              Request.ListNodes _,
              Request.Change _,
              Request.Get _,
              Request.Read _,
              Request.Keys _,
              Request.Leases _,
              Request.LeaseKeepAlive _,
              Request.LeaseTime _,
              Request.Backup _,
              Request.BackupPiece _,
              Request.Add _,
              Request.Remove _,
              Request.Move _,
              Request.Transfer _,
              Request.Probe _,
              Request.Stop _ ->
              false;
        };

    assertThat(request.awaitsNews()).isEqualTo(expected);
  }
}
