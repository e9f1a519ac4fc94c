package org.rale.pg.admin;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.rale.pg.rules.sites.DrillTrial.Callers;

final class DrillSessionsTest {
  @Test
  void sessionsOfBothSitesAreToldApartDespiteEqualNames() {
    List<String> sessions =
        List.of(
            "pg1/db1:5432\nselect",
            "rale-pg site\n/* pg2/a-long-name:5432 */ select",
            "rale-pg drill pg1\nselect",
            "rale-pg site\n/* rale-pg drill a-long-name */ select",
            "rale-pg site\n/*  */ select",
            "pg3.site\n");

    assertThat(DrillPorts.callersOf(sessions))
        .isEqualTo(new Callers(Set.of("pg1", "pg2"), Set.of("pg1", "a-long-name")));
  }
}
