package org.rale.owner;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OutputLinksTest {
  @TempDir Path directory;

  private Path link(String name, String target) throws IOException {
    return Files.createSymbolicLink(directory.resolve(name), Path.of(target));
  }

  @Test
  void ownLinksAreFollowedToAFile() throws IOException {
    Path file = directory.resolve("file");
    link("second", "file");
    Path first = link("first", "second");
    assertThat(OutputLinks.toReplace(file)).isEqualTo(file);
    assertThat(OutputLinks.target(first)).isEqualTo(file);
    assertThatThrownBy(() -> OutputLinks.toReplace(first)).hasMessageContaining("lead to a file");
    Files.createFile(file);
    assertThat(OutputLinks.toReplace(first)).isEqualTo(file);
  }

  @Test
  void loopIsRefused() throws IOException {
    Path loop = link("loop", "loop");
    assertThatThrownBy(() -> OutputLinks.target(loop)).hasMessageContaining("too many");
  }

  @Test
  void anotherUsersLinkIsRefusedAnywhereInTheChain() throws IOException {
    assumeTrue(Root.isCurrentUser(), "needs root");
    Files.setAttribute(link("theirs", "file"), "unix:uid", 65534, NOFOLLOW_LINKS);
    Path own = link("own", "theirs");
    assertThatThrownBy(() -> OutputLinks.target(own))
        .hasMessageContaining("theirs\" is a symbolic link that belongs to another user");
  }
}
