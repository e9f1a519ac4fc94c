package org.rale.pg.rules.sync;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Problem;
import org.rale.pg.rules.ReplicationFixture.Outcome;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.sync.PrimaryFixture.Receiver;

/**
 * The standby b is registered at 10.0.0.2, and its agent reports the port 4000. The ttl is 10 s.
 */
final class ReceiversTest {
  private static final String HOME = "10.0.0.2";
  private static final String ELSEWHERE = "10.9.9.9";

  /** How far commits may rely on a name. */
  private enum Trust {
    VERIFIED,
    /** The standby's own receiver is connected beside one that is too new to be judged. */
    CONNECTED,
    /** The standby's own receiver is connected, but an impostor may use its name. */
    SHARED,
    UNCONFIRMED,
    DISPUTED
  }

  private final PrimaryFixture f = new PrimaryFixture();
  private final Receivers receivers = f.receivers;
  private final Receiver own = f.standby("b", "");

  @Test
  void p05ReceiverWithTheReportedPortIsTrustedAtOnceAndLeftAlone() {
    assertThat(trustAfter(0)).isEqualTo(Trust.VERIFIED);
    assertThat(msUntilDisconnected(own)).isNull();
    assertThat(receivers.warnings(f.seen())).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # later report | trust
          streaming=0    | VERIFIED
          receiver=0     | UNCONFIRMED
          receiver=4001  | UNCONFIRMED
          """)
  void p05ConfirmationLastsWhileTheAgentReportsThatPort(String report, Trust trust) {
    stepAfter(0);
    f.report("b", report);

    assertThat(trustAfter(100)).isEqualTo(trust);
  }

  @Test
  void p05ConfirmationOutlastsTheAgentButNotTheConnection() {
    stepAfter(0);
    f.put("node/b");
    assertThat(trustAfter(60_000)).isEqualTo(Trust.VERIFIED);

    f.disconnect(own);

    assertThat(trustAfter(100)).isEqualTo(Trust.UNCONFIRMED);
  }

  @ParameterizedTest
  @CsvSource({"receiver=0", "receiver=4001"})
  void p05ConnectionThatTheStandbyHasAbandonedIsEndedButIsNoImpostor(String report) {
    stepAfter(0);
    stepAfter(5000);
    f.report("b", report);

    assertThat(msUntilDisconnected(own)).isEqualTo(3000);
    assertThat(trustAfter(0)).isEqualTo(Trust.UNCONFIRMED);
    assertThat(receivers.warnings(f.seen())).isEmpty();
  }

  @Test
  void p05AbandonedConnectionIsEndedAsSoonAsItsSuccessorIsConfirmed() {
    stepAfter(0);
    f.connect("b", HOME, 4001);
    f.report("b", "receiver=4001");

    assertThat(stepAfter(100).commands()).containsExactly(new Command.Disconnect(own.client));
    assertThat(trustAfter(0)).isEqualTo(Trust.VERIFIED);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # registered | has an agent | connects from | disconnected after
          10.0.0.2     | true         | 10.0.0.2      | 20000
          10.0.0.2     | true         | 10.9.9.9      | 10000
          10.0.0.2     | true         | other         | 10000
          10.0.0.2     | false        | 10.0.0.2      |
          10.0.0.2     | false        | 10.9.9.9      | 10000
          # A host name may stand for any IP address.
          db           | true         | 10.9.9.9      | 20000
          db           | true         | fd00::9       | 20000
          db           | true         | other         | 10000
          db           | false        | 10.9.9.9      |
          """)
  void p05UnconfirmedReceiverIsDisconnectedSoonerIfItsAddressIsWrong(
      String registered, boolean hasAgent, String host, @Nullable Long afterMs) {
    f.disconnect(own);
    f.report("b", "receiver=0 conn=" + registered + ":5432");
    f.put(hasAgent ? "server/b" : "node/b");

    assertThat(msUntilDisconnected(f.connect("b", host, 0))).isEqualTo(afterMs);
  }

  @ParameterizedTest
  @CsvSource({"10.0.0.7, 20000", "10.9.9.9, 10000"})
  void p05AddressOfTheLastConfirmedConnectionCountsAsTheStandbys(String host, long afterMs) {
    f.disconnect(own);
    f.report("b", "conn=db:5432");
    Receiver translated = f.connect("b", "10.0.0.7", PrimaryFixture.PORT);
    stepAfter(0);
    f.disconnect(translated);
    f.report("b", "receiver=0");

    assertThat(msUntilDisconnected(f.connect("b", host, 1))).isEqualTo(afterMs);
  }

  @ParameterizedTest
  @CsvSource({"rale_nobody, 3000", "c, 10000", "pg_receivewal,"})
  void p05OnlyNamesThatCouldReleaseCommitsAreGuarded(String name, @Nullable Long afterMs) {
    f.promise("c");

    assertThat(msUntilDisconnected(f.connect(name, ELSEWHERE, 1))).isEqualTo(afterMs);
    assertThat(trustAfter(0)).as("the name b").isEqualTo(Trust.VERIFIED);
  }

  @Test
  void p05DoubtBeginsAfterThreeSecondsAndEndsWithTheReport() {
    f.report("b", "receiver=0");
    assertThat(stepAfter(0).pollsSoon()).isTrue();
    assertThat(trustAfter(2999)).isEqualTo(Trust.UNCONFIRMED);

    assertThat(stepAfter(1).log()).singleElement().asString().contains("do not rely on", HOME);
    assertThat(stepAfter(1).log()).isEmpty();
    assertThat(trustAfter(0)).isEqualTo(Trust.DISPUTED);

    f.report("b", "receiver=4000");
    assertThat(trustAfter(1)).isEqualTo(Trust.VERIFIED);
  }

  @Test
  void p05LongDoubtIsReportedWhileThisServerIsThePrimary() {
    f.put("node/b");
    stepAfter(0);
    stepAfter(11_999);
    assertThat(warningsAfter(0)).isEmpty();

    assertThat(warningsAfter(1)).singleElement().asString().contains(HOME, "agent of b confirms");
    assertThat(warningsAfter(11_998)).hasSize(1);
    assertThat(warningsAfter(1)).isEmpty();
  }

  @Test
  void p05DoubtAboutOneNameLeavesTheOthersTrusted() {
    f.standby("c", "receiver=0");
    stepAfter(0);

    assertThat(trustAfter(3000)).isEqualTo(Trust.VERIFIED);
    assertThat(receivers.isDisputed(f.seen(), "c")).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # host,   own receiver advances, disconnected after, trust after 3 s
          10.9.9.9, never,                 3000,               SHARED
          10.0.0.2, afterwards,            3000,               SHARED
          10.0.0.2, before,                20000,              DISPUTED
          10.0.0.2, never,                 20000,              DISPUTED
          """)
  void p05SecondReceiverIsACopyUnlessTheStandbyMayHaveReconnected(
      String host, String advances, long afterMs, Trust trust) {
    stepAfter(0);
    Receiver second = f.connect("b", host, 1);
    own.flushed += advances.equals("before") ? 1 : 0;
    assertThat(trustAfter(100)).isEqualTo(Trust.CONNECTED);
    own.flushed += advances.equals("afterwards") ? 1 : 0;
    assertThat(trustAfter(2999)).isEqualTo(Trust.CONNECTED);

    boolean endedAtOnce = !stepAfter(1).commands().isEmpty();

    assertThat(trustAfter(0)).isEqualTo(trust);
    assertThat(endedAtOnce ? 3000 : 3000 + msUntilDisconnected(second)).isEqualTo(afterMs);
  }

  @Test
  void p05OwnReceiverThatHasOnlyConnectedProvesNoOtherToBeACopy() {
    f.disconnect(own);
    f.report("b", "receiver=0");
    Receiver earlier = f.connect("b", HOME, 1);
    stepAfter(0);
    f.standby("b", "");
    f.now += 1000;

    assertThat(msUntilDisconnected(earlier)).isEqualTo(19_000);
  }

  @Test
  void p05OverdueReceiverIsReportedAsAnImpostorAndNoLongerAsInDoubt() {
    f.report("b", "receiver=0");
    assertThat(msUntilDisconnected(own)).isNotNull();

    assertThat(warningsAfter(0)).singleElement().asString().contains("was disconnected");
  }

  @Test
  void p05ImpostorIsDisconnectedEverySecondAndLoggedOnce() {
    Command disconnect = new Command.Disconnect(f.connect("b", ELSEWHERE, 1).client);
    stepAfter(0);

    Outcome first = stepAfter(3000);
    assertThat(first.commands()).containsExactly(disconnect);
    assertThat(first.log()).singleElement().asString().contains(ELSEWHERE, "under the name b");
    assertThat(stepAfter(999).commands()).isEmpty();
    Outcome second = stepAfter(1);
    assertThat(second.commands()).containsExactly(disconnect);
    assertThat(second.log()).isEmpty();
  }

  @Test
  void p05NameIsTrustedAgainOnceTheImpostorHasMissedTwoTurns() {
    expel(f.connect("b", ELSEWHERE, 1));

    assertThat(trustAfter(11_999)).isEqualTo(Trust.SHARED);
    assertThat(trustAfter(1)).isEqualTo(Trust.VERIFIED);
    assertThat(warningsAfter(17_999)).singleElement().asString().contains(ELSEWHERE);
    assertThat(warningsAfter(1)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"29999, SHARED, 1", "30000, CONNECTED, 0"})
  void p05ImpostorThatReturnsWithinHalfAMinuteGetsNoGrace(long awayMs, Trust trust, int ended) {
    expel(f.connect("b", ELSEWHERE, 1));
    f.connect("b", ELSEWHERE, 2);

    assertThat(stepAfter(awayMs).commands()).hasSize(ended);
    assertThat(trustAfter(0)).isEqualTo(trust);
  }

  @Test
  void p05AnyUnconfirmedConnectionRenewsARecentDispute() {
    expel(f.connect("b", ELSEWHERE, 1));
    f.disconnect(own);
    f.report("b", "receiver=0");
    assertThat(trustAfter(15_000)).isEqualTo(Trust.UNCONFIRMED);

    Receiver unknown = f.connect("b", HOME, 2);
    assertThat(trustAfter(0)).isEqualTo(Trust.DISPUTED);
    stepAfter(3000);
    f.disconnect(unknown);

    assertThat(trustAfter(11_999)).isEqualTo(Trust.DISPUTED);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # first from, then from, disconnected after
          10.9.9.9,     10.9.9.9,  3000
          10.9.9.9,     10.9.9.8,  10000
          10.9.9.9,     10.0.0.2,  20000
          # A receiver that was only overdue may be the standby's.
          10.0.0.2,     10.0.0.2,  20000
          """)
  void p05OnlyAProvenImpostorIsRecognizedByItsAddress(String first, String then, long afterMs) {
    f.disconnect(own);
    f.report("b", "receiver=0");
    expel(f.connect("b", first, 1));

    assertThat(msUntilDisconnected(f.connect("b", then, 2))).isEqualTo(afterMs);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # report                             | trust
          lsn=500                              | VERIFIED
          lsn=499                              | DISPUTED
          receiver=0                           | DISPUTED
          receiver=                            | VERIFIED
          receiver= streaming=0                | DISPUTED
          # The position of a server that is starting proves nothing either way.
          state=starting lsn=499               | UNCONFIRMED
          state=starting receiver= streaming=0 | UNCONFIRMED
          """)
  void p05ReceiverBehindAProxyIsTrustedIfTheStandbyHasWhatItHasAcknowledged(
      String report, Trust trust) {
    f.report("b", report);
    useProxy();
    assertThat(trustAfter(0)).isEqualTo(Trust.UNCONFIRMED);

    assertThat(trustAfter(3000)).isEqualTo(trust);
    assertThat(trustAfter(100)).isEqualTo(trust);
  }

  @ParameterizedTest
  @CsvSource({"receiver=4001", "streaming=0"})
  void p05NewReportIsMatchedOnlyWithALaterPoll(String change) {
    useProxy();
    stepAfter(0);
    f.report("b", change);

    assertThat(stepAfter(3000).pollsSoon()).isTrue();
    assertThat(trustAfter(0)).isEqualTo(Trust.UNCONFIRMED);
    assertThat(trustAfter(1)).isEqualTo(Trust.VERIFIED);
  }

  @ParameterizedTest
  @CsvSource({"4000, 4000, DISPUTED", "4000, 4001, VERIFIED", "'', '', VERIFIED"})
  void p05OneReportedPortVouchesForOneConnection(String first, String then, Trust trust) {
    f.report("b", "receiver=" + first);
    Receiver confirmed = useProxy();
    stepAfter(0);
    assertThat(trustAfter(3000)).isEqualTo(Trust.VERIFIED);
    f.disconnect(confirmed);
    f.report("b", "receiver=" + then);
    useProxy();
    stepAfter(100);

    assertThat(trustAfter(3000)).isEqualTo(trust);
  }

  @Test
  void p05ConfirmationWithoutAPortEndsWithTheStream() {
    f.report("b", "receiver=");
    stepAfter(0);
    assertThat(trustAfter(3000)).isEqualTo(Trust.VERIFIED);

    f.report("b", "streaming=0");

    assertThat(trustAfter(100)).isEqualTo(Trust.UNCONFIRMED);
  }

  @Test
  void p05OnlyOneOfTwoReceiversBehindAProxyIsTrusted() {
    f.report("b", "receiver=");
    useProxy();
    f.connect("b", ELSEWHERE, 2);
    stepAfter(0);

    assertThat(trustAfter(3000)).isEqualTo(Trust.DISPUTED);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # from,   after the direct connection, trust
          10.9.9.9, 29999,                       DISPUTED
          10.9.9.9, 30000,                       VERIFIED
          10.0.0.2, 5000,                        VERIFIED
          """)
  void p05StandbyThatConnectsDirectlyIsNotTakenToUseAProxy(String host, long ms, Trust trust) {
    stepAfter(0);
    f.disconnect(own);
    f.report("b", "receiver=4001");
    f.connect("b", host, 1);
    stepAfter(ms - 3000);

    assertThat(trustAfter(3000)).isEqualTo(trust);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # report,    polled without a receiver after, trusted after
          lsn=500,     1,                               10000
          lsn=500,     0,                               3000
          streaming=0, 1,                               3000
          receiver=,   1,                               3000
          """)
  void p05ReportOfAReceiverThatHasEndedCountsOnlyOnceItsAgentHasOutlivedItsLease(
      String report, long polledAfterMs, long trustedAfterMs) {
    f.standby("c", "");
    f.report("b", report);
    f.disconnect(own);
    stepAfter(0);
    stepAfter(polledAfterMs);
    useProxy();

    assertThat(f.msUntil(15_000, () -> trustAfter(0) == Trust.VERIFIED)).isEqualTo(trustedAfterMs);
  }

  @Test
  void p05ReportOfANewAgentIsNotOutdated() {
    f.disconnect(own);
    stepAfter(0);
    stepAfter(100);
    f.put("node/b");
    stepAfter(100);
    f.report("b", "");
    useProxy();
    stepAfter(100);

    assertThat(trustAfter(3000)).isEqualTo(Trust.VERIFIED);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # earlier receiver, rival, trusted
          10.0.0.2,           b,     false
          10.0.0.2,           c,     true
          # A proven impostor is recognized by its address instead.
          10.9.9.9,           b,     true
          """)
  void p05ReportFitsNeitherOfTwoReceiversIfOneMayBeAnOverdueOne(
      String earlier, String rival, boolean trusted) {
    f.disconnect(own);
    f.report("b", "receiver=0");
    f.report("c", "state=replica");
    expel(f.connect("b", earlier, 1));
    f.report("b", "receiver=4000");
    f.connect("b", HOME, 2);
    Receiver other = f.connect(rival, earlier, 3);
    stepAfter(100);
    stepAfter(3000);
    f.disconnect(other);
    f.put("node/b");
    stepAfter(100);

    assertThat(receivers.isConnected(f.seen(), "b")).isEqualTo(trusted);
  }

  private Receiver useProxy() {
    f.disconnect(own);
    return f.connect("b", ELSEWHERE, 1);
  }

  private void expel(Receiver receiver) {
    assertThat(msUntilDisconnected(receiver)).isNotNull();
    f.disconnect(receiver);
  }

  private @Nullable Long msUntilDisconnected(Receiver receiver) {
    Command disconnect = new Command.Disconnect(receiver.client);
    return f.msUntil(21_000, () -> stepAfter(0).commands().contains(disconnect));
  }

  private Trust trustAfter(long ms) {
    stepAfter(ms);
    Observation seen = f.seen();
    boolean connected = receivers.isConnected(seen, "b");
    if (receivers.isVerified(seen, "b")) {
      return Trust.VERIFIED;
    } else if (receivers.isDisputed(seen, "b")) {
      return connected ? Trust.SHARED : Trust.DISPUTED;
    }
    return connected ? Trust.CONNECTED : Trust.UNCONFIRMED;
  }

  private List<String> warningsAfter(long ms) {
    f.now += ms;
    return receivers.warnings(f.seen()).stream().map(Problem::text).toList();
  }

  private Outcome stepAfter(long ms) {
    f.now += ms;
    return f.decide(seen -> receivers.step(seen, f.primary()));
  }
}
