package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.TypedReply.Choice;
import org.rale.agentkeys.TypedReply.DamagedBackups;
import org.rale.agentkeys.TypedReply.ExpiryPlan;
import org.rale.agentkeys.TypedReply.History;
import org.rale.agentkeys.TypedReply.PreparedRestore;
import org.rale.agentkeys.TypedReply.Recovery;
import org.rale.agentkeys.TypedReply.Rehearsal;
import org.rale.agentkeys.TypedReply.RepositoryCheck;
import org.rale.agentkeys.TypedReply.RepositoryCheck.OtherOwner;
import org.rale.agentkeys.TypedReply.RestoreCheck;
import org.rale.agentkeys.TypedReply.StanzaCheck;
import org.rale.agentkeys.TypedReply.TakenBackup;
import org.rale.agentkeys.TypedReply.Verification;
import org.rale.bytes.MalformedException;

/** Pins the stored text of each reply, which the agents and commands of other releases share. */
final class TypedReplyTest {
  private static final BackupPolicy POLICY =
      new BackupPolicy(BackupPolicy.Location.DIRECTORY, "/backup", "main", null, 2);
  private static final TypedOrder.CheckRestore RESTORE =
      new TypedOrder.CheckRestore(
          "leader",
          POLICY,
          Optional.empty(),
          0,
          "",
          false,
          false,
          Optional.empty(),
          TypedOrder.Source.STORED);
  private static final TypedOrder.CheckUpgrade UPGRADE =
      new TypedOrder.CheckUpgrade("leader", Optional.empty(), "18", false);
  private static final TypedOrder.VerifyBackup VERIFY =
      new TypedOrder.VerifyBackup(POLICY, "", false);

  private static final Optional<Instant> BEGAN = Optional.of(Instant.parse("2027-01-01T02:00:00Z"));
  private static final Optional<Instant> COMMIT =
      Optional.of(Instant.parse("2027-01-01T03:04:05.678901Z"));
  private static final Recovery PLANNED = Recovery.planned("1F", 9);
  private static final History HISTORY = new History(2, "timeline 2", Optional.empty());
  private static final Optional<Choice> CHOICE =
      Optional.of(new Choice("71", 3, new History(2, "timeline 2", Optional.of("noon"))));

  @Test
  void repositoryCheck() throws MalformedException {
    var order = new TypedOrder.CheckRepository(POLICY);

    pin(
        order,
        "leader",
        new RepositoryCheck(true, false, 4, Optional.empty()),
        "'backups':'4','replaces':'true','timeout':'false'");
    pin(
        order,
        "leader",
        new RepositoryCheck(false, true, 0, Optional.of(new OtherOwner("timeline 1", true))),
        "'backups':'0','idle':'true','original':'timeline 1','replaces':'false','timeout':'true'");
  }

  @Test
  void ownerThatRelease09ReportsIsNotIdle() {
    Order.Reply reply =
        reply("'backups':'1','original':'timeline 1','replaces':'false','timeout':'false'");

    assertThat(RepositoryCheck.read(reply).otherOwner())
        .contains(new OtherOwner("timeline 1", false));
  }

  @Test
  void stanzaCheck() throws MalformedException {
    var order = new TypedOrder.CheckStanza(POLICY);

    pin(order, "leader", new StanzaCheck(Optional.of("off")), "'archive-mode':'off'");
    pin(order, "leader", new StanzaCheck(Optional.empty()), "");
  }

  @Test
  void expiryPlan() throws MalformedException {
    var order = new TypedOrder.PlanExpiry(POLICY, TypedOrder.PlanExpiry.After.NO_BACKUP);

    pin(
        order,
        "leader",
        new ExpiryPlan(List.of("Keep 2.", "Delete 1F.")),
        "'plan':'Keep 2.\\nDelete 1F.'");
    pin(order, "leader", new ExpiryPlan(List.of()), "'plan':''");
    // Release 0.9 adds a fact for the commands of 0.8.
    assertThat(order.read(reply("'keeps-way-back':'true','plan':'Keep 2.'"), "leader").steps())
        .containsExactly("Keep 2.");
  }

  @Test
  void takenBackup() throws MalformedException {
    var taken = new TakenBackup("1F", 1798768800);
    String facts = "'backup':'1F','ended':'1798768800'";
    var finish = new TypedOrder.FinishUpgrade(Optional.empty());

    pin(new TypedOrder.TakeBackup(POLICY, true), "leader", taken, facts);
    assertThat(finish.read(reply(facts), "leader")).contains(taken);
    assertThat(finish.read(reply(""), "leader")).isEmpty();
  }

  @Test
  void verification() throws MalformedException {
    pin(
        VERIFY,
        "leader",
        new Verification(PLANNED, HISTORY),
        "'backup':'1F','bytes':'9','history':'timeline 2','timeline':'2'");
    pin(
        VERIFY,
        "leader",
        new Verification(new Recovery("1F", 9, "0/5000000", Optional.empty(), BEGAN), HISTORY),
        "'backup':'1F','began':'2027-01-01T02:00:00Z','bytes':'9','history':'timeline 2',"
            + "'last-commit':'','lsn':'0/5000000','timeline':'2'");
  }

  @Test
  void unreadableCommitIsNotTakenForNone() {
    Order.Reply reply = reply("'began':'2027-01-01T02:00:00Z','last-commit':'soon','lsn':'0/1'");

    assertThat(VERIFY.read(reply, "leader").recovery())
        .isEqualTo(new Recovery("", Text.UNKNOWN, "0/1", Optional.empty(), Optional.empty()));
  }

  @Test
  void restoreCheck() throws MalformedException {
    pin(
        RESTORE,
        "leader",
        new RestoreCheck(PLANNED, CHOICE, Optional.of(false), List.of("a", "b")),
        "'archived':'false','backup':'1F','bytes':'9','highest':'3','history':'timeline 2',"
            + "'last-archived':'noon','slots':'a,b','system':'71','timeline':'2'");
    pin(
        RESTORE,
        "standby",
        new RestoreCheck(PLANNED, Optional.empty(), Optional.empty(), List.of()),
        "'backup':'1F','bytes':'9','slots':''");
  }

  @ParameterizedTest
  @ValueSource(strings = {"backup", "bytes", "system", "timeline", "highest", "history"})
  void restoreNeedsThisFactOfItsLeader(String name) {
    Map<String, String> facts =
        new RestoreCheck(PLANNED, CHOICE, Optional.empty(), List.of()).toFacts();
    facts.remove(name);

    assertThatThrownBy(() -> RESTORE.read(done(facts), "leader"))
        .isInstanceOf(MalformedException.class)
        .hasMessage("no valid value for \"%s\"", name);
  }

  @Test
  void preparedRestore() throws MalformedException {
    var order = new TypedOrder.PrepareRestore(RESTORE, 4);

    pin(
        order,
        "leader",
        new PreparedRestore(new Recovery("1F", 9, "0/5000000", COMMIT, BEGAN), CHOICE),
        "'backup':'1F','began':'2027-01-01T02:00:00Z','bytes':'9','highest':'3',"
            + "'history':'timeline 2','last-archived':'noon',"
            + "'last-commit':'2027-01-01T03:04:05.678901Z','lsn':'0/5000000','system':'71',"
            + "'timeline':'2'");
    pin(
        order,
        "standby",
        new PreparedRestore(PLANNED, Optional.empty()),
        "'backup':'1F','bytes':'9'");
  }

  @Test
  void upgrade() throws MalformedException {
    pin(
        UPGRADE,
        "leader",
        new Rehearsal(15, 18, false, OptionalLong.of(7)),
        "'from':'15','overwrites':'false','seconds':'7','to':'18'");
    pin(
        UPGRADE,
        "standby",
        new Rehearsal(15, 18, true, OptionalLong.empty()),
        "'from':'15','overwrites':'true','to':'18'");
    pin(
        UPGRADE,
        "leader",
        new Rehearsal(18, 18, false, OptionalLong.empty()),
        "'from':'18','to':'18'");
    pin(new TypedOrder.PrepareUpgrade(UPGRADE), "leader", new TypedReply.Nothing(), "");
  }

  @Test
  void damagedBackups() {
    var damaged = new DamagedBackups(List.of("2F", "1F"));

    assertThat(done(damaged.toFacts()).encode()).isEqualTo(stored("'unrestorable':'2F 1F'"));
    assertThat(DamagedBackups.read(reply("'unrestorable':'2F 1F'"))).isEqualTo(damaged);
    assertThat(new DamagedBackups(List.of()).toFacts()).isEmpty();
  }

  private static <R extends TypedReply> void pin(
      TypedOrder.WithReply<R> order, String server, R found, String facts)
      throws MalformedException {
    assertThat(done(found.toFacts()).encode()).isEqualTo(stored(facts));
    assertThat(order.read(reply(facts), server)).isEqualTo(found);
  }

  private static Order.Reply done(Map<String, String> facts) {
    return new Order.Reply(4, Order.Reply.State.DONE, "", facts, List.of());
  }

  private static Order.Reply reply(String facts) {
    return Order.Reply.parse(stored(facts));
  }

  private static String stored(String facts) {
    return "{'version':1,'order':4,'state':'done','message':'','warnings':[],'facts':{%s}}"
        .formatted(facts)
        .replace('\'', '"');
  }
}
