package org.rale.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The compiler can't tell that a chain of {@code instanceof} leaves out a kind. */
class DispatchTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "raft.Input, raft.Raft",
    "raft.Message, raft.MessageHandler",
    "raft.Effect, replica.RaftEffects replica.snapshot.Snapshots",
    "replica.ReplicaInput, replica.Replica replica.PeerInputs",
    "wire.PeerMessage, replica.PeerInputs",
    "clusterdb.DiskTask, clusterdb.ClusterDb"
  })
  void dispatchersHandleEverySubtypeOfTheirSealedType(String sealed, String dispatchers)
      throws ClassNotFoundException {
    List<String> handled = new ArrayList<>();
    for (String name : dispatchers.split(" ")) {
      new ClassFileImporter()
          .importClass(Class.forName("org.rale." + name))
          .getInstanceofChecks()
          .forEach(check -> handled.add(check.getRawType().getName()));
    }
    assertThat(
            Stream.of(Class.forName("org.rale." + sealed).getPermittedSubclasses())
                .map(Class::getName))
        .isNotEmpty()
        .isSubsetOf(handled);
  }
}
