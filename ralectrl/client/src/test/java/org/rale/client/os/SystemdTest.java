package org.rale.client.os;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.client.output.Failure;

class SystemdTest {
  private final List<String> commands = new ArrayList<>();

  @Test
  void unitThatIsEnabledOnlyUntilTheNextBootIsNotEnabled() throws Failure {
    assertThat(answering(0, "enabled\n").isEnabled("a")).isTrue();
    assertThat(answering(0, "enabled-runtime\n").isEnabled("a")).isFalse();
  }

  @Test
  void unitsNameIsNeverTakenForAnOption() throws Failure {
    assertThat(answering(0, "42\n").property("-a.service", "MainPID")).isEqualTo("42");
    assertThat(commands).containsExactly("systemctl show --value -p MainPID -- -a.service");
  }

  @Test
  void failureQuotesTheCommandAndItsComplaint() {
    assertThatThrownBy(() -> answering(1, "", "Unit is masked.").changeLinks("enable", "a"))
        .isInstanceOfSatisfying(
            Failure.class,
            failure ->
                assertThat(failure.sentence())
                    .startsWith("systemctl enable a failed: Unit is masked. Correct that"));
  }

  private Systemd answering(int code, String out, String... errors) {
    return new Systemd(command -> {
      commands.add(String.join(" ", command));
      return new Subprocess.Result(code, out, List.of(errors));
    });
  }
}
