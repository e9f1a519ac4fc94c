package org.rale.pg.rules.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Quorum;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;

/** The primary is on timeline 2, which began at 1500, and has flushed up to 9000. */
final class AcknowledgedWalTest {
  private final Situation pg2 = new Situation();

  @BeforeEach
  void write() {
    pg2.data = Situation.data("1:1500 2:9000", Data.Role.PRIMARY);
  }

  @ParameterizedTest
  @CsvSource({"2 8000, 2:9000", "2 9100, 2:9100", "1 9100, 2:9000", "3 100, 2:9000"})
  void p06ReportedPositionNeverFallsOnItsTimeline(String stored, String expected) {
    pg2.store("position=" + stored);
    Update other = Update.NONE.put(Key.TIMELINE, 2);
    pg2.apply(AcknowledgedWal.withPosition(pg2.seen(), other, 7000));

    assertThat(pg2.cluster().position()).isEqualTo(Situation.position(expected));
    assertThat(pg2.cluster().reporter())
        .isEqualTo(new KnownServer("pg2", new Address("db2", 5432), "east", new Position(2, 7000)));
    assertThat(pg2.cluster().has(Key.TIMELINE)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "server/pg2=tl=2 acknowledged=7000, 1:1500 2:9000, 7000",
    "server/pg2=tl=1 acknowledged=700, 1:1500 2:9000, 1500",
    "server/pg1=tl=3 acknowledged=7000, 1:1500 2:2500 3:9000, 2500",
    ", 1:9000, 0"
  })
  void p06SilentServerVouchesForItsRecordOrElseForItsFork(
      @Nullable String keys, String wal, long end) {
    pg2.store(keys).data = Situation.data(wal, Data.Role.PRIMARY);

    assertThat(AcknowledgedWal.end(pg2.seen())).isEqualTo(end);
  }

  @ParameterizedTest
  @CsvSource({"9000, 9000", "9216, 1500", "8704, 8704"})
  void p06LonePrimaryHasAcknowledgedAllItsWholeRecords(long flushed, long end) {
    pg2.data = Situation.data("1:1500 2:" + flushed, Data.Role.PRIMARY);
    pg2.store("sync=pg2 -").server = primary("a:2000:2000");

    assertThat(AcknowledgedWal.end(pg2.seen())).isEqualTo(end);
  }

  /** Each sender is NAME:FLUSHED:REPLAYED. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # name                 | quorum      | senders                    | flushed | acknowledged
          one standby            | a           | a:5000:4000 b:8000:8000    | 5000    | 5000
          a page boundary        | a           | a:5120:4000                | 5120    | 4000
          behind the record      | a           | a:2500:2500                | 2500    | 3000
          no sender              | a           | b:8000:8000                | 0       | 3000
          the quickest of two    | any1(a,b)   | a:6000:0 b:5000:0          | 6000    | 6000
          the second of three    | any2(a,b,c) | a:7000:0 b:5000:0 c:6000:0 | 6000    | 6000
          too few senders        | any2(a,b,c) | b:5000:0                   | 0       | 3000
          """)
  void p06CommitIsAcknowledgedOnceTheRequiredStandbysHaveIt(
      String name, String quorum, String senders, long flushed, long acknowledged) {
    Server.Primary primary = primary(senders);
    pg2.store("server/pg2=tl=2 acknowledged=3000;sync=pg2 " + quorum).server = primary;

    assertThat(AcknowledgedWal.flushedBy(primary, pg2.cluster().quorum()))
        .as(name)
        .isEqualTo(flushed);
    assertThat(AcknowledgedWal.end(pg2.seen())).as(name).isEqualTo(acknowledged);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                               recorded, barrier, sender,      acknowledged
          the standby is ahead,                 3000,     4000,    a:5000:0,    5000
          only the barrier ends a record,       3000,     4000,    a:5120:0,    4000
          only the record does,                 3000,     4096,    a:5120:0,    3000
          the standby has just the record,      5120,     4096,    a:5120:0,    5120
          the record is not asked of it,        6000,     4000,    a:5000:0,    5000
          """)
  void p05NewQuorumIsAskedOnlyForWholeRecordsThatItHas(
      String name, long recorded, long barrier, String sender, long acknowledged) {
    pg2.store("server/pg2=tl=2 acknowledged=" + recorded);
    Quorum quorum = Quorum.of(List.of("a"));

    assertThat(AcknowledgedWal.endAtBarrier(pg2.seen(), primary(sender), quorum, barrier))
        .as(name)
        .isEqualTo(acknowledged);
  }

  private static Server.Primary primary(String senders) {
    return Situation.primary(
        "",
        Stream.of(senders.split(" "))
            .map(sender -> sender.split(":"))
            .map(parts ->
                new Server.Sender(
                    parts[0],
                    new Server.Client(1, parts[0], 1),
                    true,
                    Long.parseLong(parts[1]),
                    Long.parseLong(parts[2]),
                    true))
            .toList());
  }
}
