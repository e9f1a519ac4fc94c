package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Provokes the refusals of ADD and REMOVE, and does what each advises. {@code MembershipHintsTest}
 * has those that need ten nodes or a race, and {@code JoinIT} the one after a rotation.
 */
@Tag("release")
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AddRemoveHintsIT {
  @TempDir static Path shared;
  private static Cluster cluster;

  @TempDir Path home;

  /** A running node in no cluster. */
  private Daemon guest;

  @BeforeAll
  static void form() throws Exception {
    cluster = Cluster.formed(shared);
    cluster.put("k", "v");
  }

  @AfterAll
  static void end() {
    cluster.close();
  }

  @BeforeEach
  void startGuest() throws Exception {
    cluster.whole();
    guest = new Daemon(home, 4).start();
  }

  @AfterEach
  void removeGuest() throws Exception {
    cluster.leader().ask("REMOVE 4");
    guest.close();
  }

  private static String refused(Daemon server, String command) throws Exception {
    Cli.Ended ended = Cli.to(server, command.split(" "));
    assertThat(ended.exitCode()).as(ended.out()).isEqualTo(1);
    return ended.err();
  }

  private static String done(Daemon server, String command) throws Exception {
    Cli.Ended ended = Cli.to(server, command.split(" "));
    assertThat(ended.exitCode()).as(ended.err()).isZero();
    return ended.err();
  }

  /** Returns the part of a message that the pattern's group matches. */
  private static String advice(String message, String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(message);
    assertThat(found.find()).as("%s in %s", pattern, message).isTrue();
    return found.group(1);
  }

  private static String add(Daemon node) {
    return "ADD " + node.words();
  }

  private static void hasJoined(Daemon node) throws Exception {
    done(node, "STATUS --wait");
    Until.holds("it votes", () -> node.says("role", "follower") || node.says("role", "leader"));
    assertThat(node.ask("GET k")).isEqualTo("OK: v");
  }

  private void restartGuest(String options) throws Exception {
    guest.signal("TERM");
    assertThat(guest.exitCode()).isZero();
    String member = "127.0.0.1:" + cluster.node(1).dstorePort;
    guest.launch(options.replace("HOST:PORT", member).split(" ")).awaitReady();
  }

  @Test
  void nodeThatAddedItselfJoinsTheIntendedClusterByFollowingTheHint() throws Exception {
    restartGuest(advice(done(guest, add(guest)), "with the options (.* HOST:PORT)"));
    hasJoined(guest);
  }

  @Test
  void addOfNodeWithItsOwnClusterIsRefusedWithAWorkingRejoinHint() throws Exception {
    done(guest, add(guest));
    assertThat(cluster.leader().ask(add(guest))).contains("--rejoin --replace --server HOST:PORT");
    String refusal = refused(cluster.follower(), add(guest));
    assertThat(refusal).doesNotContain("REMOVE", "Only if");
    guest.ask("PUT own key");
    assertThat(refused(cluster.follower(), add(guest)))
        .contains("Only if those keys are not needed");
    restartGuest(advice(refusal, "raled --config FILE (.*)"));
    hasJoined(guest);
  }

  @Test
  void memberOfAnotherClusterJoinsAfterRemovalAndWipe() throws Exception {
    try (Daemon other = new Daemon(home, 5).start()) {
      done(other, add(other));
      done(other, add(guest));
      assertThat(refused(cluster.leader(), add(guest)))
          .contains("Keep its data", "REMOVE it there")
          .doesNotContain("empty");
      done(other, "REMOVE 4");
    }
    guest.kill9();
    Files.delete(guest.clusterDb());
    guest.start();
    done(cluster.leader(), add(guest));
    hasJoined(guest);
  }

  @Test
  void hintRedirectsAddFromTheNewNodeToAMember() throws Exception {
    String refusal = refused(guest, "ADD " + guest.config());
    done(cluster.follower(), advice(refusal, "--server HOST:PORT (ADD .*)"));
    hasJoined(guest);
  }

  @Test
  void removingTheLastMemberIsRefusedWithAWorkingHintToDeleteItsData() throws Exception {
    String option = advice(refused(guest, "ADD " + guest.config()), "add (--new-cluster)");
    done(guest, "ADD " + option + " " + guest.config());
    assertThat(refused(guest, "REMOVE 4")).contains("stop the node and delete its data directory");
    guest.kill9();
    Files.move(guest.data(), home.resolve("deleted"));
    assertThat(guest.start().says("state", "no_cluster")).isTrue();
  }

  @Test
  void removeSentToANodeInNoClusterIsRefusedWithAWorkingRejoinHint() throws Exception {
    guest.set("cluster_members", guest.founder() + "," + cluster.node(1).founder());
    restartGuest(advice(refused(guest, "REMOVE 1"), "start it with raled (--rejoin)"));
    hasJoined(guest);
  }

  @Test
  void addOfWipedMemberIsRefusedWithAWorkingHintToRemoveItFirst() throws Exception {
    Daemon leader = cluster.leader();
    done(leader, add(guest));
    guest.kill9();
    Files.delete(guest.clusterDb());
    guest.start();
    Until.holds("it is refused", () -> leader.ask(add(guest)).contains("its disk was emptied"));
    assertThat(refused(guest, add(guest))).contains("send the ADD to node", "raled --rejoin");
    done(leader, advice(refused(leader, add(guest)), "(REMOVE 4) first, then ADD it again"));
    done(leader, add(guest));
    hasJoined(guest);
  }

  @Test
  void replacementAtAnotherAddressIsAddedAfterRemove() throws Exception {
    Daemon leader = cluster.leader();
    try (Daemon former = new Daemon(home.resolve("former"), 4).start()) {
      done(leader, add(former));
    }
    Until.holds("it is offline", () -> leader.ask("LIST").contains("offline"));
    done(leader, advice(refused(leader, add(guest)), "(REMOVE 4) first"));
    done(leader, add(guest));
    hasJoined(guest);
  }

  @Test
  void nodeWithAMembersIdJoinsUnderTheSuggestedOneAndNoMemberIsRemoved() throws Exception {
    Daemon leader = cluster.leader();
    Host other = new Host("127.0.0.4", Host.LOOPBACK.entry());
    try (Daemon copy = new Daemon(home.resolve("copy"), 2, other).start()) {
      String refusal = refused(leader, "ADD " + copy.config());
      assertThat(refusal).doesNotContain("REMOVE", "MOVE");
      copy.kill9();
      assertThat(refused(leader, "ADD --node-name other " + copy.config())).doesNotContain("MOVE");
      String id = advice(refusal, "node_id, such as (\\d+), and an empty data directory");
      Files.move(copy.data(), home.resolve("emptied"));
      copy.set("node_id", id).launch();
      Until.holds("it runs", () -> copy.says("state", "no_cluster"));
      done(leader, "ADD " + copy.config());
      Until.holds("it has the data", () -> copy.ask("GET k LOCAL").equals("OK: v"));
      assertThat(leader.status()).containsEntry("voters_online", "4");
    }
  }

  @Test
  void repeatedAddUnderAWrongNameAdvisesNoRemove() throws Exception {
    assertThat(done(cluster.leader(), add(cluster.node(2)).replace("node2", "typo")))
        .contains("changed nothing")
        .doesNotContain("REMOVE");
  }

  @Test
  void nodeThatAnotherClusterHasRemovedJoinsByFollowingTheHint() throws Exception {
    try (Daemon other = new Daemon(home, 5).start()) {
      done(other, add(other));
      done(other, add(guest));
      done(other, "REMOVE 4");
      Until.holds("it knows", () -> guest.says("state", "removed"));
    }
    restartGuest(
        advice(refused(cluster.leader(), add(guest)), "with raled (--rejoin .* HOST:PORT)"));
    hasJoined(guest);
  }

  @Test
  void addUnderAWrongNameGivesAWorkingHintToRemoveAndAddAgain() throws Exception {
    Daemon leader = cluster.leader();
    assertThat(done(leader, add(guest).replace("node4", "typo"))).contains("REMOVE it and ADD it");
    done(leader, "REMOVE typo");
    Until.holds("it knows", () -> guest.says("state", "removed"));
    assertThat(refused(guest, "REMOVE 1")).contains("ADD this one again");
    assertThat(done(leader, add(guest))).isEmpty();
    hasJoined(guest);
  }

  @Test
  void removalThatWouldLoseQuorumSuggestsTheOfflineMember() throws Exception {
    Daemon leader = cluster.leader();
    Daemon dead = cluster.follower();
    dead.kill9();
    Until.holds("it is missed", () -> leader.says("voters_online", "2"));
    int other = 6 - leader.id - dead.id;
    assertThat(refused(leader, "REMOVE " + other)).contains("REMOVE a member that is offline");
    assertThat(done(leader, "REMOVE " + dead.id)).contains("only two voters", "use ADD");
    done(leader, advice(refused(leader, "REMOVE " + dead.id), "(LIST) shows the members"));
    dead.start();
    done(leader, add(dead));
    hasJoined(dead);
  }

  @Test
  void addOfNodeWithTooSmallAHeapIsRefusedAndSuggestsASufficientSize() throws Exception {
    Daemon leader = cluster.leader();
    List<String> keys = new ArrayList<>();
    while (keys.size() < 14) {
      keys.add("large" + keys.size());
      cluster.put(keys.get(keys.size() - 1), "x".repeat(400_000));
    }
    guest.kill9();
    guest.heap(32).start();
    String refusal = refused(leader, add(guest));
    guest.kill9();
    guest.option(advice(refusal, "(-Xmx\\d+[mg])")).start();
    done(leader, add(guest));
    hasJoined(guest);
    for (String key : keys) {
      leader.ask("DELETE " + key);
    }
  }

  @Test
  void newIdAtTheAddressOfADeadMemberIsToldToRemoveIt() throws Exception {
    Daemon leader = cluster.leader();
    done(leader, "ADD " + guest.words());
    String add = "ADD 5" + guest.words().substring(1);
    assertThat(refused(leader, add)).doesNotContain("REMOVE");
    guest.kill9();
    Until.holds("it is offline", () -> leader.ask("LIST").contains("offline"));
    assertThat(leader.ask(add)).endsWith("give the new node ports of its own");
    done(leader, advice(refused(leader, add), "ralectrl (REMOVE 4)"));
  }
}
