package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteState;

/** Each failover of the model takes the next timeline, and so passes to the other site. */
class SiteBackupsTest {
  /**
   * @param pairedOn the timeline of the pairing
   */
  static Site site(String side, long pairedOn) {
    SiteState state = new SiteState(SiteState.Role.WRITING, 1);
    return side.equals("none")
        ? Site.NONE
        : new Site(
            state, 1, new Pairing("p", side.equals("first"), pairedOn, "s"), null, 0, 0, false);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # the hours,                 side, paired on, needed
          full work,                   first,  1, false
          work failover,               second, 1, true
          work failover full,          second, 1, false
          full failover failover,      first,  1, true
          full failover failover full, first,  1, false
          full failover failover,      first,  2, false
          full failover failover,      none,   0, false
          work,                        none,   0, false
          """)
  void backupIsNeededAfterTheOtherSiteHasWritten(
      String events, String side, long pairedOn, boolean needed) {
    assertThat(SiteBackups.isNeeded(site(side, pairedOn), ArchiveModel.of(events).lineage()))
        .isEqualTo(needed);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # the hours,        side, paired on, of the other site
          full,               second, 1, true
          full,               first,  1, false
          work,               second, 1, false
          work failover full, second, 1, false
          work failover full, second, 2, true
          work failover full, first,  1, true
          work failover full, none,   0, false
          """)
  void timelinesOfTheBackupsShowWhoseStanzaItIs(
      String events, String side, long pairedOn, boolean other) {
    assertThat(SiteBackups.isOfOtherSite(site(side, pairedOn), ArchiveModel.of(events).catalog()))
        .isEqualTo(other);
  }
}
