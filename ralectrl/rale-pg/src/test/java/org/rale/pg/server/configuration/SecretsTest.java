package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.SharedConfiguration;

class SecretsTest {
  private static final SecretCipher CIPHER = cipher("a");

  private static SecretCipher cipher(String digit) {
    return SecretCipher.of("Mock authentication nonce:   " + digit.repeat(64)).orElseThrow();
  }

  private static SharedConfiguration of(String line) {
    String[] setting = line.split(" = ", 2);
    return setting.length == 2
        ? SharedConfiguration.NONE.with(Map.of(setting[0], setting[1]), List.of())
        : SharedConfiguration.NONE.with(Map.of(), List.of(line));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "host all all all ldap ldapserver=a ldapbindpasswd=hunter2",
        "host all all all ldap \"ldapbindpasswd=a # $1 hunter2\" ldapserver=a",
        "host all all all radius radiussecrets=\"\"\"a b\"\",\"\"hunter2\"\"\"",
        "host all all all md5 # password: hunter2",
        "ssl_passphrase_command = echo hunter2",
        "host all all all ldap \"ldapbindpasswd=no hunter2\"",
        "archive_command = push -o StrictHostKeyChecking=no --token=12hunter2",
        "app.jwt_secret = hunter2",
        "archive_command = AWS_SECRET_ACCESS_KEY=hunter2 wal-g wal-push %p",
        "archive_command = curl -T %p ftp://a:hunter2@backup/",
        "archive_command = curl -u a:hunter2 -T %p backup",
        "archive_command = gpg --passphrase hunter2 -c %p",
        "restore_command = sshpass -p hunter2 scp backup:%f %p",
        "archive_command = push hunter2 %p",
        "archive_command = /opt/hunter2",
        "restore_command = fetch hunter2 %f %p",
        "archive_cleanup_command = clean hunter2 %r",
        "recovery_end_command = notify hunter2",
        "basebackup_to_shell.command = upload hunter2 %f",
        "app.notify_cmd = notify hunter2",
        "app.connection_string = scott/hunter2@db",
        "pglogical.extra_connection_options = hunter2",
        "app.upstream = host=db options=hunter2",
        "app.hook = https://example.org/hunter2",
        "archive_command = pgbackrest --config=/a --stanza=main --pg1-path=\"$(pwd -P)\""
            + " archive-push %p && ping hunter2",
        "archive_command = pgbackrest --config=/a;hunter2 --stanza=main --pg1-path=\"$(pwd -P)\""
            + " archive-push %p"
      })
  void secretsAreEncryptedDeterministicallyAndDecryptOnlyWithTheSameKey(String line) {
    SharedConfiguration stored = CIPHER.encrypt(of(line));
    assertThat(stored.encode()).doesNotContain("hunter2");
    assertThat(stored)
        .isEqualTo(CIPHER.encrypt(stored))
        .isEqualTo(CIPHER.encrypt(of(line)))
        .isEqualTo(cipher("b").decrypt(stored));
    assertThat(CIPHER.decrypt(stored)).isEqualTo(of(line));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "credcheck.password_min_length = 12",
        "credcheck.password_ignore_case = ON",
        "archive_command = ",
        "archive_command = true",
        "log_replication_commands = on",
        "log_line_prefix = %m user=%u,db=%d,host=%h ",
        "citus.max_client_connections = 1000",
        "app.command_timeout = 30000",
        "app.security = strict",
        "cron.database_name = postgres",
        "password_encryption = md5",
        "host all all all password # with a password",
        "hostssl all all all cert map=staff"
      })
  void linesWithoutSecretsAreNotEncrypted(String line) {
    assertThat(CIPHER.encrypt(of(line))).isEqualTo(of(line));
  }

  @ParameterizedTest
  @EnumSource(BackupPolicy.Location.class)
  void commandsThatRaleComposesStayReadable(BackupPolicy.Location location) {
    BackupPolicy policy = new BackupPolicy(location, "/srv/keys:1", "my-keys", null, 2);
    SharedConfiguration own =
        SharedConfiguration.NONE.with(
            Map.of(
                "archive_command", policy.archiveCommand(),
                "restore_command", policy.restoreCommand()),
            List.of());
    assertThat(CIPHER.encrypt(own)).isEqualTo(own);
  }

  @Test
  void storedFormat2CiphertextStillDecryptsAndInvalidCiphertextStaysEncrypted() {
    assertThat(
            CIPHER.decrypt(
                of(
                    "a.key ="
                        + " rale-encrypted:843a72f8435a28776e7aeaad4eec3d83e55cf8ab1bbc3de83c8bf8479a")))
        .isEqualTo(of("a.key = x"));
    assertThat(CIPHER.decrypt(of("a.key = rale-encrypted:00")).isEncrypted()).isTrue();
  }

  @Test
  void controlFileWithAllZeroNonceYieldsNoEncryptionKey() {
    assertThat(SecretCipher.of("Mock authentication nonce: " + "0".repeat(64))).isEmpty();
  }

  @Test
  void secretsOfAnHbaRuleAreRedactedFromErrorMessages() {
    assertThat(
            Secrets.redact(
                "bad list \"one\" in \"pg_hba.conf\"\nbad option: two\n",
                of("host all all all radius radiussecrets=one two")))
        .isEqualTo("bad list \"...\" in \"pg_hba.conf\"\nbad option: ...\n");
  }
}
