package org.rale.pg.server.session;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ServerErrorTest {
  /** The classes of PostgreSQL's appendix A, without 58 and XX. */
  private static final String CLASSES =
      "03 08 09 0A 0B 0F 0L 0P 0Z 10 20 21 22 23 24 25 26 27 28 2B 2D 2F 34 38 39 3B 3D 3F 40 42 44"
          + " 53 54 55 57 72 F0 HV P0";

  @Test
  void errorOfAnyOtherClassIsAnAnswer() {
    for (String errorClass : CLASSES.split(" ")) {
      ServerError error = new ServerError(errorClass + "000", "postinit.c", "InitPostgres", false);
      assertThat(error.showsFailure() || error.showsRestart()).as(errorClass).isFalse();
    }
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "an I/O error,             58030, md.c,        mdread,                 true",
    "an unreadable library,    58030, dfmgr.c,     file_exists,            true",
    "a read-only disk,         42501, md.c,        mdopenfork,             true",
    "lost shared memory,       58P01, dsm_impl.c,  dsm_impl_posix,         true",
    "a bad page,               XX001, bufmgr.c,    ReadBuffer_common,      true",
    "a damaged catalog,        XX000, relcache.c,  load_critical_index,    true",
    "a lost PG_VERSION,        22023, miscinit.c,  ValidatePgVersion,      true",
    "too many open files,      53000, miscinit.c,  ValidatePgVersion,      false",
    "a missing library,        58P01, dfmgr.c,     internal_load_library,  false",
    "an extension that says no, XX000, gate.c,     check_client,           false",
    "a missing locale,         XX000, postinit.c,  CheckMyDatabase,        false",
    "an unknown time zone,     22023, guc.c,       call_string_check_hook, false",
    "a missing privilege,      42501, guc.c,       set_config_option,      false",
    "a conflict with recovery, 40001, postgres.c,  ProcessInterrupts,      false",
    "an error in the driver,   99999, '',          '',                     false"
  })
  void onlyTheDiskAndSharedMemoryCountAsFailures(
      String what, String state, String file, String routine, boolean failure) {
    assertThat(new ServerError(state, file, routine, false).showsFailure()).isEqualTo(failure);
  }

  @ParameterizedTest
  @CsvSource({"57P01, true", "57P02, true", "57P03, true", "57014, false", "57P05, false"})
  void canceledStatementIsNoRestart(String state, boolean restart) {
    assertThat(new ServerError(state, "postgres.c", "", false).showsRestart()).isEqualTo(restart);
  }
}
