package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.pg.host.Signal.Delivery;
import org.rale.process.Until;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class SignalTest {
  /** Prints a line, and then waits for the end of its input. */
  private static final String IDLE = "echo; while read -r -t 0.05 || (($? > 128)); do :; done";

  private static final int KILLED = 128 + 9;

  private final List<Process> children = new ArrayList<>();

  private Process start(String... command) throws IOException {
    Process child = new ProcessBuilder(command).start();
    children.add(child);
    return child;
  }

  private Process idle(String preparation) throws IOException {
    Process child = start("env", "--default-signal", "bash", "-c", preparation + "\n" + IDLE);
    assertThat(child.inputReader().readLine()).isEmpty();
    return child;
  }

  @AfterEach
  void stop() {
    children.forEach(Process::destroyForcibly);
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"NONE", "KILL", "STOP"})
  void childReceivesTheSignalOfThatName(Signal signal) throws Exception {
    Process child = idle("trap 'echo caught' " + signal);

    assertThat(signal.send(child.pid())).isEqualTo(Delivery.SENT);

    assertThat(child.inputReader().readLine()).isEqualTo("caught");
  }

  @Test
  void childIsStoppedContinuedAndKilled() throws Exception {
    Process child = idle("");

    Signal.STOP.send(child.pid());
    Until.holds("the child is stopped", () -> Processes.status(child.pid()).state() == 'T');
    Signal.CONT.send(child.pid());
    Until.holds("the child runs", () -> Processes.status(child.pid()).state() != 'T');
    assertThat(Signal.NONE.sendEvenToInit(child.pid())).isEqualTo(Delivery.SENT);
    Signal.KILL.send(child.pid());

    assertThat(child.waitFor()).isEqualTo(KILLED);
  }

  @Test
  void signalToAGroupReachesItsMembersAndNobodyElse() throws Exception {
    Process bystander = idle("");
    Process leader = start("setsid", "bash", "-c", "sleep 60 & echo $!; wait");
    long member = Long.parseLong(leader.inputReader().readLine());

    assertThat(Signal.KILL.sendToGroup(leader.pid())).isEqualTo(Delivery.SENT);

    assertThat(leader.waitFor()).isEqualTo(KILLED);
    Until.holds("the member has ended", () -> !Processes.status(member).alive());
    assertThat(bystander.isAlive()).isTrue();
  }

  @Test
  void processThatHasEndedIsNoFailure() throws Exception {
    Process ended = start("true");
    ended.waitFor();

    assertThat(Signal.NONE.send(ended.pid())).isEqualTo(Delivery.NO_SUCH_PROCESS);
    assertThat(Signal.NONE.sendToGroup(ended.pid())).isEqualTo(Delivery.NO_SUCH_PROCESS);
    assertThat(Signal.NONE.send(List.of(ended.pid()))).isTrue();
  }

  @Test
  void failureIsReportedAndDoesNotSpareTheOtherProcesses() throws Exception {
    Process child = idle("");

    // Even cut to 32 bits, the first ID would be the child's.
    assertThat(Signal.KILL.send(List.of((1L << 32) + child.pid(), child.pid()))).isFalse();

    assertThat(child.waitFor()).isEqualTo(KILLED);
  }

  /** The null signal would do no harm if the check were missing. */
  @ParameterizedTest
  @ValueSource(longs = {0, 1, -1, -2, 1L << 31, (1L << 32) - 1, 1L << 32, Long.MIN_VALUE})
  void idThatCouldAddressOtherProcessesIsRefused(long id) {
    assertThat(Signal.NONE.send(id)).isEqualTo(Delivery.INVALID_ID);
    assertThat(Signal.NONE.sendToGroup(id)).isEqualTo(Delivery.INVALID_ID);
    if (id != 1) {
      assertThat(Signal.NONE.sendEvenToInit(id)).isEqualTo(Delivery.INVALID_ID);
    }
  }

  @Test
  void processOfAnotherUserIsAFailure() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "only root can change the user");
    Process other = start("setpriv", "--reuid=65534", "--bounding-set=-kill", "bash", "-c", IDLE);
    assertThat(other.inputReader().readLine()).isNotNull();

    Process sender =
        start(
            "setpriv",
            "--bounding-set=-kill",
            "--inh-caps=-kill",
            System.getProperty("java.home") + "/bin/java",
            "--enable-native-access=ALL-UNNAMED",
            "-cp",
            System.getProperty("java.class.path"),
            getClass().getName(),
            Long.toString(other.pid()));

    assertThat(sender.inputReader().readLine()).isEqualTo("NOT_PERMITTED true");
    assertThat(other.isAlive()).isTrue();
  }

  /** Runs without the capability to signal other users' processes. */
  public static void main(String[] arguments) {
    Delivery delivery = Signal.KILL.send(Long.parseLong(arguments[0]));
    System.out.println(delivery + " " + delivery.failed());
  }
}
