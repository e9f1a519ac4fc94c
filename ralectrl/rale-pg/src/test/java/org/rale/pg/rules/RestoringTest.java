package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.States;
import org.rale.pg.admin.SiteStates;
import org.rale.pg.rules.model.Wal;

/** The second site, which owns the even timelines from 4 on, after a restore of its store. */
final class RestoringTest {
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # name,                               site,      own, parent, the other server, strayed
          it would win with foreign WAL,        writing,   5,   3,      node/pg1 4,       true
          the other server is down,             writing,   5,   3,      server/pg1 4,     true
          it only lags,                         writing,   3,   2,      node/pg1 4,       false
          it is on this site's timeline,        writing,   6,   3,      node/pg1 4,       false
          its history has this site's timeline, writing,   5,   4,      node/pg1 4,       false
          no server has this site's timeline,   writing,   5,   3,      node/pg1 3,       false
          this site follows,                    following, 5,   3,      node/pg1 4,       false
          """)
  void standbyAbstainsOnlyIfForeignWalWouldWin(
      String name, String role, long own, long parent, String other, boolean strayed) {
    ClusterState cluster =
        States.of(
            SiteStates.site(role, 2),
            other.replace(" ", "=conn=db1:5432 state=replica lsn=90 acknowledged=90 tl="));
    Wal wal = new Wal(new Position(own, 100), List.of(new Position(parent, 50)));

    assertThat(Restoring.hasFollowedOtherSite(cluster, wal)).as(name).isEqualTo(strayed);
  }
}
