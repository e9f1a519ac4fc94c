package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.server.configuration.RulesUpdate.Consent;
import org.rale.pg.server.configuration.RulesUpdate.Result;

class RulesUpdateTest {
  private static final String REPLICATION = "host replication replicator all scram-sha-256";
  private static final String LOCAL = "local all all peer";
  private static final String APP = "host app app all md5";
  private static final String GUEST = "host app g\u00e4st all md5";
  private static final String TEMPLATE = "# Ansible managed\n" + LOCAL + "\nhost all all all md5\n";

  private final Result first =
      update(REPLICATION + "\n", RulesRecord.NONE, Consent.NONE, LOCAL, APP);

  /** The record goes through its stored form, as after a restart of the agent. */
  private static Result update(String file, RulesRecord record, Consent consent, String... rules) {
    return new RulesUpdate(file, RulesRecord.parse(record.encode()), "pg1", "replicator")
        .to(SharedConfiguration.NONE.with(Map.of(), List.of(rules)), consent);
  }

  private static String[] imported(String file) {
    return SharedBlock.rulesToShare(file, "replicator").toArray(String[]::new);
  }

  @Test
  void intactBlockFollowsTheVersionsAndSparesTheLinesAroundIt() {
    String file = "local all dba trust\n" + first.file() + "# mine\nhost x x all md5\n";
    Result second = update(file, first.record(), Consent.NONE, LOCAL, GUEST);
    Result third = update(second.file(), second.record(), Consent.NONE, LOCAL, APP);
    assertThat(second.file()).contains(SharedBlock.latin1(GUEST)).doesNotContain(APP);
    assertThat(third).isEqualTo(new Result(file, third.record(), false, false));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"md5>trust", "(?m)^host app.*\\n>", "# END>#", "(?m)^#.*>", "(?s).+>" + TEMPLATE})
  void editedOrRemovedBlockIsLeftAloneUnderEveryVersion(String edit) {
    String[] parts = edit.split(">", -1);
    String file = first.file().replaceAll(parts[0], parts[1]);
    Result alone = new Result(file, first.record(), true, false);
    assertThat(update(file, first.record(), Consent.NONE, LOCAL, APP)).isEqualTo(alone);
    assertThat(update(file, first.record(), Consent.SHARE, LOCAL, GUEST)).isEqualTo(alone);
  }

  @Test
  void commentsAndLineEndingsAreNoEditAndStay() {
    String file = first.file().replace(APP, "# the shop\n" + APP).replace("\n", "\r\n");
    assertThat(update(file, first.record(), Consent.NONE, LOCAL, APP))
        .isEqualTo(new Result(file, first.record(), false, false));
  }

  @Test
  void earlierBlockIsAnEditUnlessAnotherServerWroteTheRecord() {
    RulesRecord later = update(first.file(), first.record(), Consent.NONE, LOCAL, GUEST).record();
    assertThat(update(first.file(), later, Consent.NONE, LOCAL, GUEST).edited()).isTrue();

    RulesRecord copied =
        new RulesRecord("pg2", later.blocks(), List.of(), later.above(), later.below());
    assertThat(update(first.file(), copied, Consent.NONE, LOCAL, GUEST).edited()).isFalse();
    assertThat(update(TEMPLATE, copied, Consent.NONE, LOCAL, GUEST).edited()).isTrue();
  }

  @Test
  void crashBetweenTheFileAndItsRecordIsNoEdit() {
    Result second = update(first.file(), first.record(), Consent.NONE, LOCAL, GUEST);
    assertThat(update(second.file(), first.record(), Consent.NONE, LOCAL, GUEST)).isEqualTo(second);
  }

  @Test
  void discardingATemplateBringsBackTheRulesForReplicationAndKeepsADrillsRule() {
    Result own =
        update(first.file() + "host x x all md5\n", first.record(), Consent.NONE, LOCAL, APP);
    String drill = SiteHbaLine.forRun("", true);
    Result result = update(drill + TEMPLATE, own.record(), Consent.DISCARD, LOCAL, APP);
    assertThat(SharedBlock.rules(result.file()))
        .containsExactly(drill.strip(), REPLICATION, LOCAL, APP, "host x x all md5");
    assertThat(result.dropsLines()).isTrue();
  }

  @Test
  void discardingATemplateWithTheSharedRulesBringsBackThoseForReplication() {
    Result result = update(LOCAL + "\n" + APP + "\n", first.record(), Consent.DISCARD, LOCAL, APP);
    assertThat(result).isEqualTo(new Result(first.file(), first.record(), false, true));
  }

  @Test
  void importTakesAnEditedFileOnEveryServerThatHasTheSameRules() {
    String file = REPLICATION + "\n" + TEMPLATE;
    Result result =
        update(file.replace(" all ", "\tall  "), first.record(), Consent.NONE, imported(file));
    assertThat(result.edited()).isFalse();
    assertThat(SharedBlock.rulesIn(result.file())).contains(List.of(LOCAL, "host all all all md5"));
    assertThat(SharedBlock.localRules(result.file(), "replicator")).isEmpty();
  }

  @Test
  void importThatChangesNoRuleRestoresOnlyRemovedMarkers() {
    String bare = SharedBlock.withoutMarkers(first.file());
    assertThat(update(bare, first.record(), Consent.DISCARD_EQUIVALENT, LOCAL, APP).file())
        .isEqualTo(first.file());
    assertThat(update(TEMPLATE, first.record(), Consent.DISCARD_EQUIVALENT, LOCAL, APP).edited())
        .isTrue();
  }

  @Test
  void ruleThatWasAppendedAndImportedCanBeRemoved() {
    String file = first.file() + "host x x all md5\n";
    Result shared = update(file, first.record(), Consent.NONE, imported(file));
    assertThat(update(shared.file(), shared.record(), Consent.NONE, LOCAL, APP).file())
        .isEqualTo(first.file());
  }

  @Test
  void endOfSharingKeepsAnEditAndForgetsTheBlock() {
    assertThat(update(TEMPLATE, first.record(), Consent.NONE))
        .isEqualTo(new Result(TEMPLATE, RulesRecord.NONE, false, false));
  }

  @Test
  void fileOfRelease09StaysAsItIsAndFollowsAMissedVersion() {
    String file =
        """
        host replication replicator all scram-sha-256

        # BEGIN rale-pg config: edits here are overwritten. Rules above this block take precedence.
        local all all peer
        host app app all md5
        # END rale-pg config
        """;
    assertThat(update(file, RulesRecord.NONE, Consent.NONE, LOCAL, APP))
        .isEqualTo(new Result(file, first.record(), false, false));
    assertThat(SharedBlock.rulesIn(update(file, RulesRecord.NONE, Consent.NONE, LOCAL).file()))
        .contains(List.of(LOCAL));
  }

  @Test
  void rulesOfTheSetUpReplaceThoseOfARestoredDatabaseOnlyOnRequest() {
    String[] initial = imported(InitialRules.text(/* tls= */ true, /* shared= */ true));
    String file = REPLICATION + "\n" + TEMPLATE;
    Result kept = update(file, RulesRecord.NONE, Consent.NONE, initial);
    assertThat(kept).isEqualTo(new Result(file, kept.record(), true, false));
    assertThat(update(file, kept.record(), Consent.SHARE, LOCAL, APP).edited()).isTrue();
    assertThat(SharedBlock.rules(update(file, kept.record(), Consent.DISCARD, initial).file()))
        .containsExactly(REPLICATION, initial[0], initial[1]);
    assertThat(update(file, RulesRecord.NONE, Consent.SHARE, initial).edited()).isFalse();
  }

  @Test
  void rulesOfAnUnrelatedStoreReplaceABlockOnlyOnRequest() {
    SharedConfiguration other = SharedConfiguration.NONE.with(Map.of(), List.of(LOCAL, GUEST));
    for (RulesRecord record : List.of(first.record(), RulesRecord.NONE)) {
      RulesUpdate update = new RulesUpdate(first.file(), record, "pg1", "replicator");
      Result kept = update.toUnrelated(other, Consent.NONE);
      assertThat(kept).isEqualTo(new Result(first.file(), kept.record(), true, false));
      assertThat(update(kept.file(), kept.record(), Consent.NONE, LOCAL, GUEST)).isEqualTo(kept);
      assertThat(update.toUnrelated(other, Consent.SHARE).edited()).isFalse();
      assertThat(update.toUnrelated(other, Consent.DISCARD).edited()).isFalse();
      for (List<String> harmless : List.of(List.of(LOCAL, APP), List.<String>of())) {
        assertThat(update.toUnrelated(other.with(Map.of(), harmless), Consent.NONE).edited())
            .isFalse();
      }
    }
  }

  @Test
  void upgradeByHandKeepsTheRecord() {
    assertThat(Path.of("../../docs/operate/UPGRADE.md"))
        .content()
        .contains("cp " + RulesRecord.path(Path.of("data.old/pg_hba.conf")) + " data.upgraded/");
  }

  @Test
  void recordOfVersion1Opens() {
    String stored =
        """
        # rale-pg's record of the access rules, version 1. PostgreSQL does not read this file.
        # node pg1
        # block f3e48f750e6be1387269b6e13fdf304b7601ca6d51514f10c2f0b3046538b883
        # above host replication replicator all scram-sha-256
        """;
    assertThat(RulesRecord.parse(stored)).isEqualTo(first.record());
  }
}
