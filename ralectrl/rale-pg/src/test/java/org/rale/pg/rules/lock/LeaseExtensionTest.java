package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.model.Action;
import org.slf4j.event.Level;

/** The primary has the token 20. Its pause_tolerance of 1.3 s needs an extension of 1.1 s. */
final class LeaseExtensionTest {
  private final Situation pg2 = new Situation().store("primary@20=pg2 i 3;last@20=pg2");
  private final Outbox out = new Outbox(new PollSchedule());
  private final LeaseExtension extension = new LeaseExtension(out);

  @BeforeEach
  void tolerate() {
    pg2.toleranceMs = 1300;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          lease-extension                                       | 0
          lease-extension=version=1 token=20 ms=700             | 700
          lease-extension=version=1 token=20 ms=700;primary     | 700
          lease-extension=version=1 token=19 ms=700             | 0
          lease-extension=version=1 token=21 ms=700             | 0
          lease-extension=version=1 token=20 ms=soon            | 0
          lease-extension=version=1 token=20 ms=999999999999    | 300000
          """)
  void p09StandbysWaitForWhatTheLastHolderHasAnnounced(String keys, long ms) {
    assertThat(LeaseExtension.announcedMs(pg2.store(keys).cluster())).isEqualTo(ms);
  }

  @Test
  void p09HigherValueIsUsedOnlyOnceTheStoreHasConfirmedIt() {
    Outbox.Write write = write();
    pg2.apply(write.update());
    assertThat(usable()).isZero();

    write.confirmed().accept(pg2.seen());
    assertThat(usable()).isEqualTo(1100);
    assertThat(out.takeActions())
        .containsExactly(new Action.Log(Level.DEBUG, "the short lease lasts 1500 ms"));
  }

  @Test
  void p09LowerValueIsUsedBeforeItIsWritten() {
    settle();
    pg2.toleranceMs = 800;
    extension.choose(pg2.seen(), /* allowed= */ true);
    assertThat(usable()).isEqualTo(550);

    // A write of the lower value may be under way.
    pg2.toleranceMs = 1300;
    extension.choose(pg2.seen(), /* allowed= */ true);
    assertThat(usable()).isEqualTo(550);
  }

  @Test
  void p09ValueThatHasLeftTheKeyIsNotUsedAndIsWrittenAgain() {
    settle();
    pg2.store("lease-extension=version=1 token=20 ms=300");
    assertThat(usable()).isEqualTo(300);

    assertThat(settle()).isEqualTo(1100);
  }

  @Test
  void p09NewAgentReliesOnlyOnItsOwnWrite() {
    pg2.store("lease-extension=version=1 token=20 ms=1100");
    assertThat(usable()).isZero();

    assertThat(settle()).isEqualTo(1100);
    assertThat(writes()).isFalse();
  }

  @Test
  void keyIsDeletedOnceNoExtensionIsWanted() {
    settle();
    pg2.toleranceMs = 0;
    settle();

    assertThat(pg2.cluster().has(Key.LEASE_EXTENSION)).isFalse();
    assertThat(writes()).isFalse();
  }

  @Test
  void p09ForbiddenExtensionEndsAtOnce() {
    settle();
    extension.choose(pg2.seen(), /* allowed= */ false);

    assertThat(usable()).isZero();
  }

  @Test
  void p09KeyIsNotWrittenDuringAChallenge() {
    pg2.store("suspect=pg1");

    assertThat(writes()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"suspect=pg1", "primary=pg1 j 4", "lease-extension=version=1"})
  void p09LateWriteIsVoid(String meanwhile) {
    Update update = write().update();

    assertThat(pg2.store(meanwhile).apply(update)).isFalse();
  }

  @Test
  void unconfirmedWriteIsRepeatedAfterASecond() {
    write();
    pg2.now += 999;
    assertThat(writes()).isFalse();
    pg2.now += 1;
    assertThat(writes()).isTrue();
  }

  /** Each word is the time of eight exchanges in a row, or of fewer as in 2x70. */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                               exchanges,  extension
          a store nearby,                       49,         0
          one step away,                        50,         200
          the round trip is rounded down,       149,        400
          it is bounded,                        9000,       2000
          slow exchanges are load,              10 7x400,   0
          a longer round trip is followed,      100 150,    600
          a read is quicker than a write,       400 1x100,  1600
          a much shorter one is followed,       400 1x99,   200
          jitter at the first step is ignored,  50 1x33,    200
          the store has come near,              50 1x32,    0
          """)
  void extensionCoversFourRoundTrips(String name, String exchanges, long ms) {
    pg2.toleranceMs = 0;
    for (String word : exchanges.split(" ", -1)) {
      String[] parts = (word.contains("x") ? word : "8x" + word).split("x", 2);
      for (int count = Integer.parseInt(parts[0]); count > 0; count--) {
        extension.measure(Long.parseLong(parts[1]));
      }
    }

    assertThat(settle()).as(name).isEqualTo(ms);
  }

  /** Lets the store confirm any write, waits until another may follow, and returns what is used. */
  private long settle() {
    Outbox.Write write = announce();
    if (write != null) {
      assertThat(pg2.apply(write.update())).isTrue();
      write.confirmed().accept(pg2.seen());
    }
    pg2.now += 1000;
    return usable();
  }

  private Outbox.Write write() {
    return Objects.requireNonNull(announce());
  }

  private boolean writes() {
    return announce() != null;
  }

  private Outbox.@Nullable Write announce() {
    extension.choose(pg2.seen(), /* allowed= */ true);
    extension.announce(pg2.seen());
    return out.takeWrite();
  }

  private long usable() {
    return extension.usableMs(pg2.seen());
  }
}
