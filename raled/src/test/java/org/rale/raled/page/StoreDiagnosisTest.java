package org.rale.raled.page;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.rale.raled.page.Finding.Level;
import org.rale.raled.postgres.PostgresKeys.Extent;

class StoreDiagnosisTest {
  private static final long MAX = 1 << 20;

  @Test
  void fullStoreIsReportedAsBrokenAndNearlyFullStoreAsAWarning() {
    assertThat(StoreDiagnosis.of(MAX - 100, MAX, Extent.ALL))
        .extracting(Finding::level)
        .containsExactly(Level.BROKEN);
    assertThat(StoreDiagnosis.of(MAX / 10 * 9, MAX, Extent.ALL))
        .extracting(Finding::level)
        .containsExactly(Level.WARNING);
    assertThat(StoreDiagnosis.of(MAX / 2, MAX, Extent.ALL)).isEmpty();
    assertThat(StoreDiagnosis.of(MAX, /* maxBytes= */ 0, Extent.ALL)).isEmpty();
  }

  @Test
  void incompleteSearchForPostgresClustersIsAWarningOrAHint() {
    assertThat(StoreDiagnosis.of(0, 0, Extent.PART))
        .extracting(Finding::level)
        .containsExactly(Level.WARNING);
    assertThat(StoreDiagnosis.of(0, 0, Extent.USUAL_PLACES))
        .extracting(Finding::level)
        .containsExactly(Level.HINT);
  }
}
