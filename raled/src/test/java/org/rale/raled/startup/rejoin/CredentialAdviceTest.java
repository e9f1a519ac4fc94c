package org.rale.raled.startup.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.util.Optional;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.TestCertificates;
import org.rale.raled.startup.rejoin.NotAgreedException.Obstacle;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;

class CredentialAdviceTest {
  @Test
  void refusedNodeIsToldOnlyWhatItLacks(@TempDir Path directory) throws IOException {
    TestCertificates files = TestCertificates.make(directory.resolve("ca"), "n=127.0.0.1");
    SecuritySettings both =
        files.security("n", "shared_secret = a secret that is long enough for all");
    assertThat(CredentialAdvice.afterRefusal(files.security("n")))
        .contains("copy a member's secret")
        .doesNotContain("enable_tls");
    assertThat(
            CredentialAdvice.afterRefusal(
                new SecuritySettings(Optional.empty(), both.secrets(), true, false)))
        .contains("enable_tls")
        .doesNotContain("secret", "REMOVE");
    assertThat(CredentialAdvice.afterRefusal(both)).doesNotContain("copy", "enable_tls", "REMOVE");
    assertThat(CredentialAdvice.afterRefusal(SecuritySettings.OFF))
        .contains("copy a member's secret", "enable_tls");
  }

  @Test
  void joinIsAdvisedOnlyForTheKeysOfInitOrJoin() {
    assertThat(CredentialAdvice.afterHandshake(true)).contains("Run LIST", "ralectrl JOIN");
    assertThat(CredentialAdvice.afterHandshake(false)).doesNotContain("JOIN", "away");
  }

  private static Obstacle obstacleOf(Throwable cause) {
    return Obstacle.of(new IOException("failed", cause));
  }

  @Test
  void failedHandshakeIsAnAnswerUnlessItHasTimedOut() {
    assertThat(obstacleOf(new DecoderException(new SSLHandshakeException("alert"))))
        .isEqualTo(Obstacle.HANDSHAKE);
    assertThat(obstacleOf(new SslHandshakeTimeoutException("late"))).isEqualTo(Obstacle.SILENCE);
    assertThat(obstacleOf(new ConnectException())).isEqualTo(Obstacle.SILENCE);
  }

  @Test
  void hintForClientsIsNotPassedOn() {
    assertThat(NotAgreedException.ofStatus(Failed.of(ErrorCode.FORBIDDEN, "no user", "USER ADD")))
        .hasMessage("no user");
  }
}
