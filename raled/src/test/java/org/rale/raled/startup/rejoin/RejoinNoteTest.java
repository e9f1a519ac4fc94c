package org.rale.raled.startup.rejoin;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.clusterdb.FileStorage;
import org.rale.raled.Frozen;
import org.rale.raled.members.MemberAddress;

class RejoinNoteTest {
  @TempDir Path home;

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("org.rale.raled.Frozen#releases")
  void frozenNoteNamesItsClusterAndTheOtherMembers(int release) throws Exception {
    Frozen.unpack(release, "members", home);
    Frozen.unpack(release, "rejoin", home);

    try (ClusterDbFile member = ClusterDbFile.open(home.resolve("n1/data/cluster.db"));
        FileStorage storage = FileStorage.openForRepair(home.resolve("n3/data"))) {
      RejoinNote note = RejoinNote.read(storage).orElseThrow();
      assertThat(note.clusterId()).isEqualTo(member.identity().clusterId());
      assertThat(note.servers())
          .containsExactlyInAnyOrderElementsOf(
              MemberAddress.parse("127.0.0.1:7411,127.0.0.2:7421"));
    }
  }
}
