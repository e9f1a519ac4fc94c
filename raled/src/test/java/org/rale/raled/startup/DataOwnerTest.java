package org.rale.raled.startup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataOwnerTest {
  @TempDir Path dir;
  private Path service;

  @BeforeEach
  void createDirectoryOfService() throws IOException {
    assumeTrue(System.getProperty("user.name").equals("root"), "only root can give files away");
    service = ownedBy(4001, Files.createDirectory(dir.resolve("service")));
  }

  private static Path ownedBy(int user, Path path) throws IOException {
    Files.setAttribute(path, "unix:uid", user, NOFOLLOW_LINKS);
    return Files.setAttribute(path, "unix:gid", user + 1000, NOFOLLOW_LINKS);
  }

  @Test
  void aMissingDirectoryBelongsToTheOwnerOfTheOneAbove() throws IOException {
    assertThat(DataOwner.of(service)).isEqualTo("4001:5001");
    assertThat(DataOwner.of(service.resolve("a/b"))).isEqualTo("4001:5001");
  }

  @Test
  void onlyLinksOfRootAreFollowed() throws IOException {
    Path other = ownedBy(4002, Files.createDirectories(dir.resolve("other/data")));
    Path planted =
        ownedBy(4001, Files.createSymbolicLink(service.resolve("link"), other.getParent()));
    assertThat(DataOwner.of(planted.resolve("data"))).isEqualTo("4001:5001");
    Path roots = Files.createSymbolicLink(dir.resolve("link"), Path.of("other"));
    assertThat(DataOwner.of(roots.resolve("data"))).isEqualTo("4002:5002");
  }
}
