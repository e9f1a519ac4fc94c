package org.rale.raled.startup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;

/** The advice for the file of node 2, in a cluster of the nodes 1 to 3 on the hosts h1 to h3. */
final class ForeignFileTest {
  private static Optional<String> advice(int nodeId, String host) {
    Membership members =
        new Membership(
            IntStream.rangeClosed(1, 3)
                .mapToObj(id -> new Member(id, "n" + id, "h" + id, 7400, 7401, id, true))
                .toList());
    return ForeignFile.advice(members, 2, nodeId, new Location(host, 7400, 7401));
  }

  @ParameterizedTest
  @CsvSource({
    "3, h3, address, . Move the copy away",
    "3, h9, node_id, . Move the copy away",
    "9, h3, address, 'Set node_id to 3, move the copy away'",
    "1, h3, address, 'Set node_id to 3, move the copy away'"
  })
  void configurationOfAnotherMemberShowsACopy(int nodeId, String host, String proof, String step) {
    assertThat(advice(nodeId, host).orElseThrow())
        .contains(proof + " is that of member 3", "a copy of node 2's file", step, "--rejoin");
  }

  @ParameterizedTest
  @CsvSource({"3, h2", "9, h2", "9, h9"})
  void fileIsKeptAtItsOwnersAddressOrIfNoOtherMemberIsConfigured(int nodeId, String host) {
    assertThat(advice(nodeId, host)).isEmpty();
  }

  /** The configuration has the rale port of one member, and the dstore port of another. */
  @ParameterizedTest
  @CsvSource({"1, 1", "3, 3", "9, 1"})
  void configuredIdDecidesBetweenTwoMembersAtTheAddress(int nodeId, int named) {
    Membership members =
        new Membership(
            IntStream.rangeClosed(1, 3)
                .mapToObj(id -> new Member(id, "n" + id, "h", 7400 + id, 7500 + id, id, true))
                .toList());
    assertThat(ForeignFile.advice(members, 2, nodeId, new Location("h", 7401, 7503)).orElseThrow())
        .contains("address is that of member " + named);
  }
}
