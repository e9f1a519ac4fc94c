package org.rale.raled.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.Frozen;
import org.rale.raled.peer.TestNode;
import org.rale.replica.ClusterView;
import org.rale.settings.IpNetwork;
import org.rale.wire.Identity;

class ClusterAddressesTest {
  private static final Identity SELF = new Identity(7, 1, 11);
  private static final Identity PEER = new Identity(7, 2, 22);
  private static final Member ONE = member(SELF, "203.0.113.1");
  private static final Member TWO = member(PEER, "203.0.113.2");
  private static final InetAddress NAT = address("198.51.100.1");
  private static final InetAddress OTHER = address("2001:db8::1");

  /** As release 0.9 writes it. */
  private static final String VERSION_1 =
      "version 1\n2 0000000000000016 in 198.51.100.1\n2 0000000000000016 out 2001:db8::1\n";

  @TempDir Path directory;
  private final AtomicLong nanos = new AtomicLong();
  private final ClusterAddresses cluster = new ClusterAddresses(nanos::get);

  @AfterEach
  void close() {
    cluster.close();
  }

  private static InetAddress address(String text) {
    return IpNetwork.parseAddress(text).orElseThrow();
  }

  private static Member member(Identity node, String host) {
    return new Member(
        node.nodeId(), "n" + node.nodeId(), host, 7400, 7401, node.incarnation(), true);
  }

  private void members(Member... members) {
    cluster.viewChanged(TestNode.view(SELF, members));
  }

  private Path file() {
    return directory.resolve(LinkAddressFile.NAME);
  }

  @Test
  void membersFoundersAndCandidatesCountButRemovedNodesDoNot() {
    cluster.start(directory, List.of("203.0.113.9"));
    Member added = member(new Identity(0, 3, 0), "203.0.113.3");
    cluster.viewChanged(
        new ClusterView(SELF, new Membership(List.of(ONE)), List.of(TWO, added), 1, 1));
    assertThat(cluster.addresses())
        .contains(address("203.0.113.1"), address("203.0.113.3"), address("203.0.113.9"))
        .doesNotContain(address("203.0.113.2"));
  }

  static Stream<Integer> since09() throws IOException {
    return Frozen.releases().filter(release -> release >= 9);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since09")
  void addressesThatAReleaseHasRecordedAreRead(int release) throws Exception {
    Frozen.unpack(release, "linked", directory);

    assertThat(new LinkAddressFile(directory.resolve("n1/data")).read())
        .containsValue(address("192.0.2.2"))
        .allSatisfy((end, _) -> assertThat(end.nodeId()).isEqualTo(2));
  }

  @Test
  void hostNameIsResolvedInTheBackground() {
    members(ONE, member(PEER, "localhost"));
    TestNode.until(
        "the name is resolved",
        () -> cluster.addresses().contains(InetAddress.getLoopbackAddress()));
  }

  @Test
  void onlyTheLatestLinkOfAMembersOwnDiskCounts() {
    members(ONE, TWO);
    cluster.linked(new Identity(7, 2, 23), false, NAT);
    cluster.linked(new Identity(7, 3, 22), false, NAT);
    assertThat(cluster.addresses()).doesNotContain(NAT);
    cluster.linked(PEER, false, NAT);
    assertThat(cluster.addresses()).contains(NAT);
    cluster.linked(PEER, false, OTHER);
    assertThat(cluster.addresses()).contains(OTHER).doesNotContain(NAT);
    members(ONE);
    assertThat(cluster.addresses()).containsExactly(address("203.0.113.1"));
  }

  @Test
  void linksAreStored() {
    cluster.start(directory, List.of());
    members(ONE, TWO);
    cluster.linked(PEER, false, NAT);
    cluster.linked(PEER, true, OTHER);
    TestNode.until("both are stored", () -> new LinkAddressFile(directory).read().size() == 2);
    assertThat(file()).hasContent(VERSION_1);
  }

  @Test
  void storedLinksCountOnceTheMembershipIsKnown() throws IOException {
    Files.writeString(file(), VERSION_1);
    cluster.start(directory, List.of());
    assertThat(cluster.addresses()).doesNotContain(NAT);
    assertThat(cluster.isSettled()).isFalse();
    members(ONE, TWO);
    assertThat(cluster.addresses()).contains(NAT, OTHER);
    assertThat(cluster.isSettled()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "\0\0",
        "version 2\n2 0000000000000016 in 198.51.100.1\n",
        "version 1\n2 16 in\n"
      })
  void unreadableFileIsIgnored(String content) throws IOException {
    Files.writeString(file(), content);
    assertThat(new LinkAddressFile(directory).read()).isEmpty();
  }

  @Test
  void startWaitsOnlyBrieflyForAMembersFirstLink() {
    members(ONE, TWO);
    assertThat(cluster.isSettled()).isFalse();
    nanos.addAndGet(ClusterAddresses.SETTLE_NANOS);
    assertThat(cluster.isSettled()).isTrue();
  }

  @Test
  void memberThatRemovesItselfHasTimeToReturn() {
    members(ONE, TWO);
    cluster.linked(PEER, false, NAT);
    cluster.removes(2, 22, NAT);
    members(ONE);
    assertThat(cluster.addresses()).contains(NAT);
    nanos.addAndGet(ClusterAddresses.RETURN_NANOS + 1);
    cluster.refresh();
    assertThat(cluster.addresses()).doesNotContain(NAT);
  }

  @Test
  void memberThatAnotherMachineRemovesIsNotTrustedAnyMore() {
    members(ONE, TWO);
    cluster.removes(2, 22, OTHER);
    members(ONE);
    assertThat(cluster.addresses()).containsExactly(address("203.0.113.1"));
  }

  @Test
  void S_26_onlyTheRemovalOfItsOwnDiskLetsAMemberReturn() {
    InetAddress two = address(TWO.host());
    members(ONE, TWO);
    cluster.linked(PEER, false, NAT);
    cluster.removes(2, 23, two);
    cluster.removes(1, 11, two);
    cluster.removes(1, 11, NAT);
    members(ONE);
    assertThat(cluster.addresses()).containsExactly(address(ONE.host()));

    members(ONE, TWO);
    cluster.removes(2, 22, two);
    nanos.addAndGet(ClusterAddresses.RETURN_NANOS);
    members(ONE);
    assertThat(cluster.addresses()).contains(two);
  }

  @Test
  void timeToReturnEndsWithTheFirstLinkOfTheNewDisk() {
    Identity newDisk = new Identity(7, 2, 23);
    nanos.set(ClusterAddresses.RETURN_NANOS);
    members(ONE, TWO);
    cluster.linked(PEER, false, NAT);
    cluster.removes(2, 22, NAT);
    cluster.linked(PEER, false, OTHER);
    members(ONE, member(newDisk, TWO.host()));
    assertThat(cluster.addresses()).contains(NAT);
    cluster.linked(newDisk, false, OTHER);
    assertThat(cluster.addresses()).doesNotContain(NAT);
  }

  @Test
  void startIsSettledOnceEveryMemberWithADiskHasLinked() {
    nanos.set(ClusterAddresses.SETTLE_NANOS);
    members(ONE, TWO, member(new Identity(7, 3, 0), "203.0.113.3"));
    assertThat(cluster.isSettled()).isFalse();
    cluster.linked(PEER, false, NAT);
    assertThat(cluster.isSettled()).isTrue();
  }

  @Test
  void onlyAMemberWithACurrentViewKnowsTheMembers() {
    assertThat(cluster.knowsMembers()).isFalse();
    members(TWO);
    assertThat(cluster.knowsMembers()).isFalse();
    members(ONE, TWO);
    assertThat(cluster.knowsMembers()).isTrue();
    cluster.viewChanged(
        new ClusterView(
            SELF, new Membership(List.of(ONE, TWO)), List.of(), 1, 1, /* outdated= */ true));
    assertThat(cluster.knowsMembers()).isFalse();
  }

  @Test
  void linkOfARemovedMemberLeavesTheFile() throws IOException {
    Files.writeString(file(), VERSION_1);
    cluster.start(directory, List.of());
    members(ONE);
    TestNode.until("the links are gone", () -> new LinkAddressFile(directory).read().isEmpty());
  }

  @Test
  void startTrustsTheConfiguredHostsAndThisMachinesRoutableAddresses() throws IOException {
    cluster.start(directory, List.of("203.0.113.9"));
    Set<InetAddress> expected = new HashSet<>(Set.of(address("203.0.113.9")));
    NetworkInterface.networkInterfaces()
        .flatMap(NetworkInterface::inetAddresses)
        .filter(own -> !own.isLoopbackAddress() && !own.isLinkLocalAddress())
        .forEach(expected::add);
    assertThat(cluster.addresses()).isEqualTo(expected);
  }

  @Test
  void loopbackLinkIsNotStored() {
    new LinkAddressFile(directory)
        .write(
            Map.of(
                new LinkAddressFile.End(2, 22, false),
                NAT,
                new LinkAddressFile.End(2, 22, true),
                address("127.0.0.1")));
    assertThat(new LinkAddressFile(directory).read().values()).containsExactly(NAT);
  }
}
