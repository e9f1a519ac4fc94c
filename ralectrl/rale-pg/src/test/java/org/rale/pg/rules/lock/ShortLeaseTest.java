package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.NearMisses;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.PollSchedule;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;

/** The primary has the token 20, and has renewed its lock at the time 0, until 8000. */
final class ShortLeaseTest {
  private static final String TERM = "sync=pg2 any1(pg1) term=20";
  private static final Address DB1 = new Address("db1", 5432);
  private static final Address DB3 = new Address("db3", 5432);
  private static final Quorum PG1 = Quorum.of(List.of("pg1"));

  private final Situation pg2 =
      new Situation()
          .store("system=7;timeline=2;primary@20=pg2 i 3;last@20=pg2;sync=pg2 pg1")
          .store("node/pg1=conn=db1:5432;node/pg3=conn=db3:5432");
  private final Outbox out = new Outbox(new PollSchedule());
  private final PrimaryLock lock = new PrimaryLock(out, null);
  private final List<Action> published = new ArrayList<>();
  private ShortLease lease = new ShortLease(out, lock, /* inherited= */ false);

  @BeforeEach
  void lead() {
    pg2.server = Situation.primary("pg1", List.of());
    lock.renewed(
        pg2.seen(), new AgentInput.Exchanged(3, Situation.TTL_MS, pg2.cluster(), false, ""), 0);
    lock.arm();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          sync=pg2 any1(pg1) term=20             | true
          sync=pg2 any1(pg1) term=19             | true
          sync=pg2 any1(pg1) term=20;suspect=pg1 | true
          sync=pg2 pg1                           | false
          sync=pg1 any1(pg2) term=19             | false
          sync=pg2 any1(pg1) term=20;primary     | false
          """)
  void p09TermInTheHoldersNamePutsItOnTheShortLease(String keys, boolean active) {
    read(keys);

    assertThat(lease.active()).isEqualTo(active);
  }

  @Test
  void p09ReadRenewsTheLeaseFromItsRequest() {
    pg2.store(TERM).now = 1030;
    lease.renewed(pg2.seen(), 1000);

    assertThat(told()).isEqualTo(new Action.ShortLease(1400, 20, List.of(DB1), 1));
    assertThat(publish()).as("nothing has changed").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"suspect=pg1", "primary=pg1 j 4"})
  void p09ReadThatShowsAChallengeOrASuccessorRenewsNothing(String keys) {
    read(TERM);
    pg2.now = 300;
    read(keys);

    assertThat(told().until()).isEqualTo(400);
  }

  @Test
  void p09ExtensionLengthensTheLeaseButNotBeyondTheLock() {
    extend(1300);
    assertThat(told().until()).isEqualTo(400 + 1100);

    pg2.now = 7000;
    read("");
    assertThat(told().until()).isEqualTo(8000);
  }

  @Test
  void p12ResignedPrimaryLosesItsExtension() {
    extend(1300);
    lease.surrender(20);

    assertThat(told().until()).isEqualTo(400);
  }

  @Test
  void distantStoreLengthensTheLease() {
    pg2.store(TERM).now = 100;
    for (int exchange = 0; exchange < 8; exchange++) {
      lease.renewed(pg2.seen(), 0);
    }
    announce();

    assertThat(told().until()).isEqualTo(400 + 4 * 100);
  }

  @ParameterizedTest
  @CsvSource({"300, 100", "2300, 210", "60000, 1000"})
  void longerLeaseIsRenewedLessOften(long toleranceMs, long renewalMs) {
    extend(toleranceMs);

    assertThat(lease.renewalMs(pg2.seen())).isEqualTo(renewalMs);
  }

  @ParameterizedTest
  @CsvSource({
    "true, true, true, true",
    "false, true, true, false",
    "true, false, true, false",
    "true, true, false, false"
  })
  void p09OnlyARunningHolderWithAFreshReadChangesTheExtension(
      boolean held, boolean armed, boolean fresh, boolean written) {
    read("lease-extension=version=1 token=20 ms=700;" + (held ? "" : "primary=pg1 j 4"));
    if (!armed) {
      lock.disarm();
    }
    pg2.fresh = fresh;
    lease.announce(pg2.seen());

    assertThat(out.hasWrite()).isEqualTo(written);
  }

  @ParameterizedTest
  @CsvSource({
    "true, true, false, true",
    "true, false, true, true",
    "true, false, false, false",
    "false, true, true, false"
  })
  void storeIsReadOftenWhileTheHolderHasOrWantsATerm(
      boolean held, boolean fast, boolean term, boolean wanted) {
    pg2.fast = fast;
    read(term ? TERM : "");
    read(held ? "" : "primary");

    assertThat(lease.wanted(pg2.seen())).isEqualTo(wanted);
  }

  @Test
  void primaryWithoutFastFailoverAnnouncesNoExtension() {
    pg2.fast = false;
    pg2.toleranceMs = 1300;
    lease.announce(pg2.seen());

    assertThat(out.hasWrite()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # keys                       | fresh | resigned | objects | challenges itself
          suspect=pg1                  | true  | -1       | true    | false
          suspect=pg1                  | true  | 19       | true    | false
          suspect=pg1                  | false | -1       | false   | false
          suspect=pg1;primary=pg1 j 4  | true  | -1       | false   | false
          suspect=pg1                  | true  | 20       | false   | false
          suspect                      | true  | -1       | false   | false
          suspect                      | true  | 19       | false   | false
          suspect                      | true  | 20       | false   | true
          suspect                      | false | 20       | false   | false
          restored=1                   | true  | 20       | false   | false
          """)
  void p12HolderObjectsToChallengesUntilItResigns(
      String keys, boolean fresh, long resigned, boolean objects, boolean challengesItself) {
    read(keys);
    pg2.fresh = fresh;
    lease.surrender(resigned);

    assertThat(lease.isChallenged(pg2.seen())).isEqualTo(objects);
    assertThat(lease.needsChallenge(pg2.seen())).isEqualTo(challengesItself);
  }

  @Test
  void nearMissesCountChallengesAndFreezes() {
    pg2.freezes = new NearMisses(3, 0, 5);
    pg2.now = 60_000;
    lease.countChallenge(pg2.seen());
    // The clock is set back.
    pg2.now = 0;
    lease.countChallenge(pg2.seen());

    assertThat(lease.nearMisses(pg2.seen()))
        .isEqualTo(new NearMisses(3, 2, Situation.EPOCH_MS / 1000));
  }

  @ParameterizedTest
  @CsvSource({"true, 1399, false", "true, 1400, true", "false, 5000, false"})
  void serverMayBeFrozenASecondAfterTheLeaseHasEnded(boolean term, long now, boolean lapsed) {
    read(term ? TERM : "");
    pg2.now = now;

    assertThat(lease.mayHaveLapsed(pg2.seen())).isEqualTo(lapsed);
  }

  @Test
  void p09GuardAsksTheFutureQuorumBeforeTheLeaseIsShortened() {
    read("");
    assertThat(begin(PG1)).isFalse();
    assertThat(told()).isEqualTo(new Action.ShortLease(8000, 20, List.of(DB1), 1));

    assertThat(begin(PG1, DB1)).isTrue();
    assertThat(told()).isEqualTo(new Action.ShortLease(400, 20, List.of(DB1), 1));
  }

  @Test
  void p09LeaseStaysShortOnceATermMayHaveBeenWritten() {
    read("");
    begin(PG1, DB1);

    assertThat(begin(Quorum.of(List.of("pg1", "pg3")))).isTrue();
    assertThat(told().until()).isEqualTo(400);
  }

  @Test
  void p09TermThatArrivesLateShortensTheLease() {
    read("");
    begin(PG1);
    read(TERM);

    assertThat(told().until()).isEqualTo(400);
  }

  @ParameterizedTest
  @CsvSource({"pg1, 999, false", "pg1, 1000, true", "pg3, 1000, false"})
  void eachNewQuorumHasASecondToGrantTheLease(String standby, long waitedMs, boolean inForce) {
    pg2.now = 2000;
    begin(PG1);
    pg2.now += waitedMs;
    read("");

    assertThat(begin(Quorum.of(List.of(standby)))).isEqualTo(inForce);
  }

  @ParameterizedTest
  @CsvSource({"200, true", "201, false"})
  void leaseIsShortenedOnlyWhileHalfOfItIsLeft(long ageMs, boolean inForce) {
    pg2.now = 1000;
    read("");
    pg2.now += ageMs;

    assertThat(begin(PG1, DB1)).isEqualTo(inForce);
  }

  @Test
  void p09InvitedQuorumIsNotAskedWhileCommitsWaitForAnother() {
    read("");
    begin(Quorum.of(List.of("pg3")));

    assertThat(told().grantors()).isEmpty();
  }

  @Test
  void p09QuorumIsNotInvitedUnderAnEarlierTerm() {
    read("sync=pg2 any1(pg1) term=19");
    begin(PG1);

    assertThat(told().grantors()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync=pg2 any1(pg1) term=19", "primary"})
  void p09InvitationEndsWithATermOrWithTheLock(String keys) {
    read("");
    begin(PG1);
    read(keys);
    publish();
    read("primary@20=pg2 i 3;sync=pg2 pg1");

    assertThat(told().grantors()).isEmpty();
  }

  @Test
  void p09InvitationEndsWithTheLease() {
    read("");
    begin(PG1);
    lease.end();
    pg2.now = 2000;
    read("");

    assertThat(begin(PG1)).as("the quorum has another second").isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # name                      | commits wait for    | keys                           | asked   | required
          the recorded standby        | pg1                 |                                | db1     | 1
          a quorum                    | ANY 2 ("pg1","pg3") | sync=pg2 any2(pg1,pg3) term=20 | db1 db3 | 2
          a stricter setting          | pg3                 | sync=pg2 any1(pg1,pg3) term=20 | db3     | 1
          a weaker setting            | ANY 1 ("pg1","pg3") |                                | ''      | 1
          another standby             | pg3                 |                                | ''      | 1
          no standby                  | ''                  |                                | ''      | 1
          an earlier term             | pg1                 | sync=pg2 any1(pg1) term=19     | ''      | 1
          a store that was restored   | pg1                 | restored=1                     | ''      | 1
          a standby that has moved    | pg1                 | server/pg1=conn=old:5432       | db1     | 1
          a standby without its agent | pg1                 | node/pg1;server/pg1=conn=old:1 | old     | 1
          an unknown address          | pg1                 | node/pg1                       | ''      | 1
          two names for one server    | ANY 2 ("pg1","pg3") | node/pg3=conn=db1:5432         | db1     | 2
          """)
  void p09OnlyStandbysThatCanPreventAFailoverGrantTheLease(
      String name, String syncNames, @Nullable String keys, String asked, int required) {
    read(TERM);
    read(keys);
    pg2.server = Situation.primary(syncNames, List.of());
    Action.ShortLease told = told();

    assertThat(told.grantors().stream().map(Address::host).collect(Collectors.joining(" ")))
        .as(name)
        .isEqualTo(asked);
    assertThat(told.required()).as(name).isEqualTo(required);
  }

  @Test
  void p09SilentServerKeepsTheGrantorsThatItWasLastSeenToWaitFor() {
    read("sync=pg2 any1(pg1,pg3) term=20");
    pg2.server = Observations.server("starting");
    assertThat(told().grantors()).containsExactly(DB1, DB3);

    pg2.server = Situation.primary("pg3", List.of());
    assertThat(told().grantors()).containsExactly(DB3);

    pg2.server = Observations.server("starting");
    assertThat(publish()).isEmpty();
  }

  @Test
  void p09NewAgentLeavesTheGuardsLeaseAloneUntilItHasReadTheStore() {
    lease = new ShortLease(out, lock, /* inherited= */ true);
    assertThat(publish()).isEmpty();

    read(TERM);
    assertThat(told().until()).isEqualTo(400);
  }

  @Test
  void p09PrimaryThatIsChallengedFromItsStartIsOnALeaseThatHasEnded() {
    assertThat(told()).isEqualTo(Action.ShortLease.NONE);
    read(TERM + ";suspect=pg1");

    assertThat(told()).isEqualTo(new Action.ShortLease(0, 20, List.of(DB1), 1));
  }

  @Test
  void p09LeaseOutlastsTheLockUntilTheServerHasStopped() {
    read(TERM);
    read("primary");
    assertThat(told().until()).isEqualTo(400);

    lock.disarm();
    assertThat(told()).isEqualTo(Action.ShortLease.NONE);
    assertThat(lease.active()).isFalse();
  }

  @Test
  void p09StoppedHolderReturnsOnTheShortLease() {
    read(TERM);
    lock.disarm();
    assertThat(told()).isEqualTo(Action.ShortLease.NONE);

    lock.arm();
    assertThat(told().until()).isEqualTo(400);
  }

  @Test
  void deadlineAppliesAgainAfterTheLease() {
    read(TERM);
    publish();
    lease.end();

    assertThat(told()).isEqualTo(Action.ShortLease.NONE);
  }

  /** Changes the store, and reads it without renewing the lock. */
  private void read(@Nullable String keys) {
    lock.read(pg2.store(keys).seen());
    lease.renewed(pg2.seen(), pg2.now);
  }

  private boolean begin(Quorum wanted, Address... granting) {
    return lease.begin(pg2.seen(), Situation.primary("pg1", List.of(), granting), wanted);
  }

  private void extend(long toleranceMs) {
    pg2.toleranceMs = toleranceMs;
    read(TERM);
    announce();
  }

  private void announce() {
    lease.announce(pg2.seen());
    Outbox.Write write = out.takeWrite();
    if (write != null && pg2.apply(write.update())) {
      write.confirmed().accept(pg2.seen());
    }
  }

  private List<Action> publish() {
    out.takeActions();
    lease.publish(pg2.seen());
    List<Action> actions = out.takeActions();
    published.addAll(actions);
    return actions;
  }

  /** Publishes, and returns the lease that the guard has then. */
  private Action.ShortLease told() {
    publish();
    return (Action.ShortLease) published.getLast();
  }
}
