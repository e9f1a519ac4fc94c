package org.rale.pg.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.client.output.Failure;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.configuration.HiddenRules;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.server.data.Staging;

/**
 * Text that rale-pg reads from users, files and programs. Every parser gets the whole input and may
 * fail only as it declares. Where there is a writer, the result must survive a round trip.
 */
final class AgentTextFuzzTest {
  private static final List<String> ZONES = List.of("Europe/Berlin");
  private static final Instant FAR_FUTURE = Instant.parse("9999-01-01T00:00:00Z");

  private static final SecretCipher CIPHER =
      SecretCipher.of("Mock authentication nonce: " + "a".repeat(64)).orElseThrow();

  private static Staging staging;
  private static ReinitRequest reinit;
  private static Path reinitFile;

  @BeforeAll
  static void prepareFiles(@TempDir Path home) throws Exception {
    Host host = PlainFiles.host(home);
    reinit = new ReinitRequest(host.settings());
    reinitFile = host.data().beside(Sibling.REINIT);
    staging = new Staging(host);
    staging.begin(17);
  }

  static Stream<byte[]> seeds() {
    return Stream.of(
            "2026-03-01 14:30:00.123456+01",
            "2026-03-01T14:30 Europe/Berlin",
            "2026-10-25 02:30 CEST",
            "host all all all ldap ldapbindpasswd=$1",
            SharedConfiguration.ENCRYPTED_PREFIX + "00".repeat(30),
            "version=1 lock=7 discards=true",
            "1\t0/3000000\tno recovery target specified\n2\t1/A0\tbefore 2026\n"
                + new TimelineHistory.Restore(2, Instant.EPOCH, 9).comment(),
            "version=1 id=o kind=upgrade programs=/usr/bin timeline=2 own=true in-place=true",
            "version=1 programs=/a\0",
            "host all all 10.0.0.0/8 md5\nhostssl a,\"b c\" +r 10.1.0.0 255.255.0.0 reject # c\n",
            "local replication all peer map=m\nhost all @f \\\n ::1/128 trust\n")
        .map(text -> text.getBytes(UTF_8));
  }

  @MethodSource("seeds")
  @FuzzTest
  void text(byte[] input) throws Exception {
    String text = new String(input, UTF_8);
    checkTarget(text);
    checkHistory(text);
    checkSecrets(text);
    List<AccessRule> rules = AccessRule.in(text);
    assertThat(HiddenRules.among(rules, "r")).hasSizeLessThan(Math.max(1, rules.size()));
    // Files are slow, so only what has a version goes to disk.
    if (text.contains("version=")) {
      Files.write(staging.file("plan"), input);
      Staging.Plan plan = staging.plan();
      if (plan != null) {
        staging.complete(plan);
        assertThat(staging.plan()).isEqualTo(plan);
      }
      Files.write(reinitFile, input);
      if (reinit.consent() instanceof Consent.ToReinit consent) {
        reinit.submit(
            consent,
            new ReinitRequest.Terms(
                ReinitRequest.Terms.PRIMARY, reinit.terms().orElseThrow().force()));
        assertThat(reinit.consent()).isEqualTo(consent);
      }
    }
  }

  private static void checkTarget(String text) throws Failure {
    Instant time;
    try {
      time = RestoreTarget.parse(text, ZONES, ZONES);
    } catch (Failure e) {
      assertThat(e.getMessage()).isNotEmpty();
      return;
    }
    // An offset can push the year beyond four digits; the command refuses such times anyway.
    if (time.isAfter(Instant.EPOCH) && time.isBefore(FAR_FUTURE)) {
      assertThat(RestoreTarget.parse(RestoreTarget.format(time), ZONES, ZONES)).isEqualTo(time);
    }
  }

  private static void checkSecrets(String text) {
    SharedConfiguration plain =
        SharedConfiguration.NONE.with(Map.of("archive_command", text), List.of(text));
    assertThat(CIPHER.decrypt(CIPHER.encrypt(plain))).isEqualTo(plain);
  }

  private static void checkHistory(String text) {
    List<Position> forks = TimelineHistory.parse(text);
    assertThat(forks.stream().map(Position::lsn).toList()).isSorted();
    if (!forks.isEmpty()) {
      long last = forks.get(forks.size() - 1).timeline();
      assertThat(TimelineHistory.parse(TimelineHistory.derive(text, last)))
          .noneMatch(fork -> fork.timeline() == last);
    }
    TimelineHistory.restore(text)
        .ifPresent(
            restore -> assertThat(TimelineHistory.restore(restore.comment())).contains(restore));
  }
}
