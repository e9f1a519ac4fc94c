package org.rale.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.FileStorage;
import org.rale.dstore.KeyRange;
import org.rale.request.AccessRight;
import org.rale.request.AccessRight.Kind;

/** Reads the users in the files of earlier releases, which librale's FormatVersionTest keeps. */
final class UsersFormatTest {
  private static final Path FILES = Path.of("../src/test/resources/clusterdb");
  private static final int NODE_ID = 7;
  private static final AccessRight READ_PREFIX = new AccessRight(Kind.READ, Bytes.utf8("k"));

  @TempDir Path directory;

  @Test
  void readsRightsOnPrefixesFromTableFormat4() throws Exception {
    assertThat(users("table-4.db").roles().get("app").rights()).containsExactly(READ_PREFIX);
  }

  @Test
  void readsInvitationsAndRightsOnRangesFromTableFormat5() throws Exception {
    Users users = users("table-5.db");
    assertThat(users.invitations().lastNodeId()).isEqualTo(4);
    assertThat(users.roles().get("app").rights())
        .containsExactly(
            READ_PREFIX,
            new AccessRight(Kind.WRITE, KeyRange.of(Bytes.utf8("k0"))),
            new AccessRight(Kind.WRITE, new KeyRange(Bytes.utf8("m"), Bytes.utf8("p"))));
  }

  /** Also checks that the document is written again as it was, in the same version. */
  private Users users(String file) throws Exception {
    Files.copy(FILES.resolve(file), directory.resolve("cluster.db"));
    try (FileStorage storage = FileStorage.open(directory)) {
      ClusterDb.Opened opened = ClusterDb.open(storage, NODE_ID, new Random(2));
      opened.db().close();
      Bytes document = opened.recovered().store().get(UsersKey.KEY).value();
      Users users = UsersFormat.read(document);
      assertThat(UsersFormat.write(users)).isEqualTo(document);
      return users;
    }
  }
}
