package org.rale.ralectrl.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.proc.ProcessStatus;

/** Detecting and killing the remaining processes of a command. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ProcessSessionTest {
  @TempDir Path home;
  private final CountDownLatch ended = new CountDownLatch(1);

  private static ProcessSession prepared(String... command) throws IOException {
    return ProcessSession.withGuardian(CommandStarter.of(List.of(command), warning -> {}));
  }

  private ProcessSession begun(String script) throws IOException {
    ProcessSession group = prepared("sh", "-c", script);
    group.start(Map.of("HOME_OF_TEST", home.toString()), ended::countDown);
    return group;
  }

  /** Each process forks a successor and exits, so none lives for more than a moment. */
  @Test
  void groupThatKeepsForkingIsNotReportedAsGone() throws Exception {
    Path script =
        Files.writeString(
            home.resolve("s"),
            """
            n=$1
            [ $n -gt 0 ] || { echo >"$HOME_OF_TEST/done"; exit 0; }
            sh "$0" $((n - 1)) & exit 0
            """);
    ProcessSession group = begun("exec sh '" + script + "' 500");
    ended.await();
    while (!group.isGone()) {
      Thread.onSpinWait();
    }
    assertThat(home.resolve("done")).exists();
    assertThat(group.end()).isTrue();
  }

  @Test
  void endKillsRemainingChildren() throws Exception {
    ProcessSession group =
        begun("trap '' TERM HUP INT; sleep 1000 & echo $! >\"$HOME_OF_TEST/pid\"; exit 4");
    ended.await();
    assertThat(group.exitCode()).isEqualTo(4);
    assertThat(group.isGone()).isFalse();
    assertThat(group.end()).isTrue();
    long child = Long.parseLong(Files.readString(home.resolve("pid")).strip());
    Path stat = Path.of("/proc/" + child + "/stat");
    assertThat(!Files.exists(stat) || Files.readString(stat).contains(") Z ")).isTrue();
  }

  @Test
  void otherGroupCountsAfterASignalAlthoughTheCommandWasGone() throws Exception {
    ProcessSession group =
        begun(
            """
            cd "$HOME_OF_TEST" && mkfifo ready || exit 1
            timeout 1000 sh -c 'echo >ready; exec sleep 1000' &
            read -r nothing <ready
            """);
    ended.await();
    while (!group.isGone()) {
      Thread.onSpinWait();
    }
    // HUP goes only to the command's own group.
    group.forward("HUP");
    boolean goneEarly = group.isGone();
    assertThat(group.kill()).isTrue();
    assertThat(group.end()).isTrue();
    assertThat(goneEarly).isFalse();
  }

  /** Linux shows such a process with the state Z. */
  @Test
  void workerWhoseFirstThreadHasEndedIsNotGone() throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/gcc")), "needs gcc");
    Files.writeString(
        home.resolve("worker.c"),
        """
        #include <pthread.h>
        #include <unistd.h>
        static void *work(void *unused) { sleep(1000); return unused; }
        int main(void) { pthread_t other; pthread_create(&other, 0, work, 0); pthread_exit(0); }
        """);
    ProcessSession group =
        begun(
            """
            cd "$HOME_OF_TEST" && gcc -pthread -o worker worker.c || exit 1
            ./worker & echo $! >pid
            until grep -q ') Z ' /proc/$!/stat; do sleep 0.05; done
            """);
    ended.await();
    assertThat(group.exitCode()).isZero();
    boolean goneEarly = group.isGone();
    assertThat(group.kill()).isTrue();
    assertThat(group.end()).isTrue();
    assertThat(goneEarly).isFalse();
    long worker = Long.parseLong(Files.readString(home.resolve("pid")).strip());
    assertThat(ProcessStatus.read(worker).threads()).isLessThan(2);
  }

  @Test
  void groupThatFailedToStartIsGone() throws Exception {
    ProcessSession group = prepared("a\0b");
    assertThat(group.isGone()).isTrue();
    assertThatThrownBy(() -> group.start(Map.of(), ended::countDown))
        .isInstanceOf(IOException.class);
    assertThat(group.isGone()).isTrue();
    assertThat(group.end()).isTrue();
  }
}
