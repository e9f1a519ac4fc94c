package org.rale.pg.server.fencing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;

class HookResultsTest {
  @Test
  void failureOfTheRolesHookAndALostAddressAreReported(@TempDir Path home) throws Exception {
    Host host = PlainFiles.host(home);
    Files.createDirectories(host.settings().stateDirectory());
    HookResults results = new HookResults(host);
    results.record(HookResults.PROMOTE, 1);
    assertThat(results.warning(true)).as("once the hook is removed").isEmpty();

    Files.writeString(
        host.settings().file(), "\non_promote = up\non_demote = down\n", StandardOpenOption.APPEND);
    host.configure(Settings.read(host.settings().file()));
    assertThat(results.warning(true)).map(Problem::code).hasValue(ProblemCode.HOOK_FAILED);
    assertThat(results.warning(false)).isEmpty();

    results.record(HookResults.PROMOTE, 0);
    results.recordAddresses(Set.of("192.0.2.77"));
    assertThat(results.warning(true)).as("while all new addresses are there").isEmpty();
    Files.writeString(host.state("on_promote.addresses"), "192.0.2.77\n");
    assertThat(results.warning(true))
        .map(Problem::code)
        .hasValue(ProblemCode.VIRTUAL_ADDRESS_MISSING);
  }
}
