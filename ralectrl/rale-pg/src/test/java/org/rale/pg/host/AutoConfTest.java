package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AutoConfTest {
  @TempDir Path data;

  @Test
  void replacesEverySpellingOfASettingAndKeepsAllOtherBytes() throws IOException {
    Path file = data.resolve("postgresql.auto.conf");
    String others = "# caf\u00e9\u0085\nwal_log_hints_too = 1\n";
    Files.writeString(
        file,
        "wal_log_hints=off\n" + others + "  WAL_LOG_HINTS 'off'\nwork_mem = '4MB'",
        StandardCharsets.ISO_8859_1);

    new AutoConf(data).set("wal_log_hints", "on");

    assertThat(Files.readString(file, StandardCharsets.ISO_8859_1))
        .isEqualTo(others + "work_mem = '4MB'\nwal_log_hints = 'on'\n");
  }

  @Test
  void commentIsNoPartOfAValue() throws IOException {
    Files.writeString(data.resolve("postgresql.auto.conf"), "a = on # why\nb = '' # it's off\r\n");

    assertThat(new AutoConf(data).get("a")).isEqualTo("on");
    assertThat(new AutoConf(data).get("b")).isEmpty();
  }

  @Test
  void clearingAgentsSettingsKeepsValuesSetByTheUser() throws IOException {
    AutoConf conf = new AutoConf(data);
    conf.set("emptied", "");
    assertThat(conf.manage(Map.of("emptied", "a", "unset", "b", "overridden", "c"))).isTrue();
    assertThat(conf.manage(Map.of("emptied", "a", "unset", "b", "absent", ""))).isFalse();
    conf.manage(Map.of("emptied", "d"));
    conf.set("overridden", "mine");
    assertThat(conf.usersValue("unset")).isNull();
    assertThat(conf.usersValue("overridden")).isEqualTo("mine");

    conf.manage(Map.of("emptied", "", "unset", "", "overridden", ""));

    assertThat(Files.readAllLines(data.resolve("postgresql.auto.conf")))
        .containsExactlyInAnyOrder("emptied = ''", "overridden = 'mine'");
  }

  @Test
  void quotesAndBackslashesAreEscapedOnWriteAndUnescapedOnRead() throws IOException {
    AutoConf conf = new AutoConf(data);
    assertThat(conf.get("restore_command")).isNull();

    conf.set("restore_command", "cp 'a\\b' %p");

    assertThat(data.resolve("postgresql.auto.conf"))
        .hasContent("restore_command = 'cp ''a\\\\b'' %p'");
    assertThat(conf.get("restore_command")).isEqualTo("cp 'a\\b' %p");
  }

  @Test
  void doesNotRewriteTheFileForTheSameValue() throws IOException {
    AutoConf conf = new AutoConf(data);
    conf.set("primary_conninfo", "");
    Object inode = Files.getAttribute(data.resolve("postgresql.auto.conf"), "unix:ino");

    conf.set("primary_conninfo", "");

    assertThat(Files.getAttribute(data.resolve("postgresql.auto.conf"), "unix:ino"))
        .isEqualTo(inode);
  }

  @Test
  void p05StatementThatHasReadTheEarlierTextDoesNotUndoAWrite() throws IOException {
    AutoConf conf = new AutoConf(data);
    conf.set("synchronous_standby_names", "earlier");
    String altered = Files.readString(conf.file()) + "work_mem = '5MB'\n";
    DiskStep.LISTENER.set(step -> {
      if (step.path().equals(data)) {
        DiskStep.LISTENER.remove();
        Files.writeString(conf.file(), altered);
      }
    });

    conf.set("synchronous_standby_names", "later");

    assertThat(conf.get("synchronous_standby_names")).isEqualTo("later");
    assertThat(conf.get("work_mem")).isEqualTo("5MB");
  }

  @Test
  void p05StatementThatHangsLosesItsFileAndHoldsUpNoWrite() throws IOException {
    AutoConf conf = new AutoConf(data);
    Path unfinished = Files.writeString(data.resolve("postgresql.auto.conf.tmp"), "earlier");

    conf.set("synchronous_standby_names", "later");

    assertThat(conf.file()).hasContent("synchronous_standby_names = 'later'");
    assertThat(Disk.list(data)).containsExactly(conf.file()).doesNotContain(unfinished);
  }

  @Test
  void agentsLinesAreNeitherCopiedNorReplacedWithTheUsers() throws IOException {
    AutoConf conf = new AutoConf(data);
    List<String> own =
        List.of(
            "primary_conninfo",
            "synchronous_standby_names",
            "wal_log_hints",
            "full_page_writes",
            "rale.term");
    for (String name : own) {
      conf.set(name, "own");
    }
    conf.manage(Map.of("primary_slot_name", "rale_a"));
    conf.set("work_mem", "5MB");
    assertThat(conf.usersLines()).isEqualTo("work_mem = '5MB'\n");
    assertThat(conf.replaceUsersLines("work_mem = '4MB'\n", "")).isEmpty();
    assertThat(conf.get("work_mem")).as("what ALTER SYSTEM has set meanwhile").isEqualTo("5MB");
    assertThat(conf.replaceUsersLines(conf.usersLines(), "synchronous_standby_names = ''\n"))
        .contains(conf.usersLines());
    assertThat(own).map(conf::get).containsOnly("own");
    assertThat(conf.get("work_mem")).isNull();
  }
}
