package org.rale.pg.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteState;
import org.rale.pg.rules.model.SiteMark;

final class SiteDirectoryTest {
  private static final SiteMark MARK =
      new SiteMark(
          new Site(
              new SiteState(SiteState.Role.FOLLOWING, 2),
              1,
              new Pairing("p", false, 1, "s"),
              null,
              0,
              0,
              false),
          new OtherSite(
              new SiteState(SiteState.Role.WRITING, 1), Map.of("pg1", new Address("::1", 5432))));

  @TempDir private Path home;

  @Test
  void markAndPasswordArePrivateAndFollowAMovedDirectory() throws Exception {
    SiteDirectory former = new SiteDirectory(home.resolve("old"));
    SiteDirectory moved = new SiteDirectory(home.resolve("new"));
    SiteDirectory.Password password = new SiteDirectory.Password("s", "0123abcd");
    former.writeMark(MARK);
    former.writePassword(password);
    assertThat(moved.readMark()).isEqualTo(SiteMark.NONE);

    moved.copyFrom(former);

    assertThat(moved.readMark()).isEqualTo(MARK);
    assertThat(moved.readPassword()).contains(password);
    assertThat(Files.getPosixFilePermissions(moved.passfile()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    assertThat(password.toString()).doesNotContain(password.text());
  }

  @Test
  void markThatCannotBeUnderstoodIsNeverTakenForNone() throws Exception {
    SiteDirectory directory = new SiteDirectory(home.resolve("data"));
    directory.writeMark(MARK);
    for (String text : List.of("", "\0\0\0", MARK.site().encode())) {
      Files.writeString(directory.markFile(), text);
      assertThatThrownBy(directory::readMark).hasMessageContaining("is damaged");
    }
    Files.writeString(directory.markFile(), MARK.encode().replace("version=1", "version=2"));
    assertThatThrownBy(directory::readMark).hasMessageContaining("later release");
    Files.delete(directory.markFile());
    Files.createDirectory(directory.markFile());
    assertThatThrownBy(directory::readMark).hasMessageContaining("could not read");
  }

  @Test
  void onlyAWellFormedNameAndAddressMakeACaller() {
    assertThat(SiteLink.callerOf("pg1/10.0.0.1:5432", "")).containsOnlyKeys("pg1");
    for (String name : List.of("clone.pg1", "rale-pg site", "pg1/a b:1", "a/h:1,b/h:2", "'/h:1")) {
      assertThat(SiteLink.callerOf(name, "/*  */ select")).isEmpty();
    }
  }
}
