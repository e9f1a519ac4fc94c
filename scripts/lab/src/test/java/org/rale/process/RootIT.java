package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.owner.Owner;
import org.rale.owner.Root;

/** Commands that root runs on the directories of a service, which has planted a link there. */
class RootIT {
  @TempDir Path home;
  @TempDir Path forbidden;
  private Path service;
  private Path link;
  private int postgres;

  @BeforeEach
  void plantLink() throws Exception {
    assumeTrue(Root.isCurrentUser(), "needs root");
    Process id = new ProcessBuilder("id", "-u", "postgres").start();
    assumeTrue(id.waitFor() == 0, "needs the user postgres");
    postgres = Integer.parseInt(new String(id.getInputStream().readAllBytes(), UTF_8).strip());
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
    service = give(Files.createDirectory(home.resolve("service")));
    link = give(Files.createSymbolicLink(service.resolve("link"), forbidden));
  }

  @AfterEach
  void nothingWasWrittenThroughTheLink() {
    assertThat(forbidden).isEmptyDirectory();
  }

  private Path give(Path path) throws IOException {
    return Files.setAttribute(path, "unix:uid", postgres, NOFOLLOW_LINKS);
  }

  private void assertGiven(Path path) throws IOException {
    assertThat(Files.getAttribute(path, "unix:uid")).isEqualTo(postgres);
  }

  private static void found(Daemon raled) throws Exception {
    raled.set("cluster_members", raled.founder()).start();
    Until.holds("a leader", () -> raled.says("role", "leader"));
  }

  @Test
  void ownerLookupFollowsOnlySymlinksOwnedByRoot() throws Exception {
    Path trusted = Files.createSymbolicLink(home.resolve("trusted"), Path.of("service"));

    assertThat(Owner.of(home.resolve("missing"))).isEmpty();
    assertThat(Owner.of(trusted.resolve("a/b")).map(Owner::entry)).contains(service);
    assertThat(Owner.of(trusted.resolve("link/../a")).map(Owner::entry)).contains(link);
  }

  @Test
  void reinitAndBackupRunByRootWriteAsDirectoryOwner() throws Exception {
    try (Daemon raled = new Daemon(home, 1)) {
      found(raled);
      String settings =
          "node = a\nrale = unix:%s\nstate_directory = %s\ndata_directory = "
              .formatted(raled.socket(), service);

      assertThat(RalePg.start(home, settings + link + "/data", "", "reinit").end().err())
          .contains("as user postgres");
      assertThat(Cli.to(raled, "BACKUP", link + "/backup").err()).contains("root acts as");
      assertThat(RalePg.start(home, settings + service + "/data", "", "reinit").end().exitCode())
          .isZero();
      assertThat(Cli.to(raled, "BACKUP", service + "/backup").exitCode()).isZero();
      Path planted = give(Files.createSymbolicLink(service.resolve("planted"), Path.of("backup")));
      assertThat(Cli.to(raled, "BACKUP", "--force", planted.toString()).err())
          .contains("belongs to another user");

      assertGiven(service.resolve("data.reinit"));
      assertGiven(service.resolve("backup"));
    }
  }

  @Test
  void raledStartedByRootRestoresBackupAndRunsAsDirectoryOwner() throws Exception {
    Path backup = home.resolve("backup");
    try (Daemon raled = new Daemon(home, 1)) {
      found(raled);
      Cli.to(raled, "PUT", "key", "kept");
      Cli.to(raled, "BACKUP", backup.toString());
    }
    try (Daemon raled = new Daemon(service, 1)) {
      give(raled.config().getParent());
      assertThat(raled.launch("--restore", backup.toString(), "--exit-when-done").exitCode())
          .as(raled.log())
          .isZero();
      raled.start();

      assertThat(Cli.to(raled, "GET", "key").out()).contains("kept");
      assertGiven(raled.clusterDb());
      assertGiven(Path.of("/proc/" + raled.pid()));
    }
  }

  @Test
  void configurationOwnedByServiceUserGainsNoRootPrivileges() throws Exception {
    Path atStart = service.resolve("at start");
    Path atReload = service.resolve("at reload");
    try (Daemon raled = new Daemon(home, 1).set("on_role_change", "touch '" + atStart + "'")) {
      give(raled.config());
      found(raled);
      raled.set("on_membership_change", "touch '" + atReload + "'").signal("HUP");
      Until.holds("both hooks", () -> Files.exists(atStart) && Files.exists(atReload));

      assertGiven(atStart);
      assertGiven(atReload);
      assertThat(Files.getAttribute(raled.clusterDb(), "unix:uid")).isEqualTo(0);

      raled
          .set("comm_log_destination", "file")
          .set("comm_log_file", forbidden + "/profile")
          .signal("HUP");
      Until.holds("the warning", () -> raled.log().contains("root does not use"));
      raled.kill9();
      raled.start();
      assertThat(raled.clusterDb().resolveSibling("comm.log")).exists();
    }
  }

  @Test
  void rejoinAsRootRefusesHooksIfConfigurationAndDataHaveDifferentOwners() throws Exception {
    Path data = Files.setAttribute(Files.createDirectory(home.resolve("other")), "unix:uid", 65534);
    try (Daemon raled =
        new Daemon(home, 1).set("path", data.toString()).set("on_role_change", "true")) {
      give(raled.config());
      assertThat(raled.launch("--rejoin").exitCode()).isOne();
      assertThat(raled.log()).contains("its hooks must not run as the owner of the data");
    }
  }

  @Test
  @Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void configurationFileDeletedWhileRootReadsItIsRefused() throws Exception {
    try (Daemon raled = new Daemon(home, 1)) {
      Path fifo = raled.config();
      Files.delete(fifo);
      assertThat(new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor()).isZero();
      assertThat(Owner.authorOf(give(fifo)).map(Owner::uid)).contains(postgres);

      raled.launch("--validate");
      try (Writer writer = Files.newBufferedWriter(fifo)) {
        writer.write("node_id = 1\n");
        Files.delete(fifo);
      }
      assertThat(raled.exitCode()).isEqualTo(2);
      assertThat(raled.log()).contains("while it was read");
    }
  }

  @Test
  void nodeIsNotSetUpThroughAnUntrustedSymlink() throws Exception {
    try (Daemon raled = new Daemon(home, 1).set("path", link + "/data")) {
      assertThat(raled.launch().exitCode()).isOne();
      assertThat(
              Cli.run("START", "--config", raled.config().toString(), "--stdout", link + "/out")
                  .err())
          .contains("root acts as");
    }
    assertThat(Cli.run("INIT", "--config", link + "/raled.conf").err()).contains("root acts as");
  }

  @Test
  void certificatesToolRunByRootWritesAsDirectoryOwner() throws Exception {
    assertThat(
            new ProcessBuilder(Checkout.ROOT + "/scripts/certificates", "secret", link + "/secret")
                .start()
                .waitFor())
        .isNotZero();
    Certificates.run("authority", service + "/tls");
    assertGiven(service.resolve("tls/ca.key"));
  }

  @Test
  void rootsFilesAreNotReadThroughAnUntrustedSymlink() throws Exception {
    Path secret = Files.writeString(forbidden.resolve("secret"), "root:password\n");
    Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));
    String settings = "rale = unix:%s/none\nrale_login_file = %s/secret\n".formatted(home, link);

    assertThat(RalePg.start(home, settings, "", "status").end().err())
        .contains("postgres can change this path");
    assertThat(Cli.run("DB", "check", link + "/secret").err())
        .contains("postgres can change this path");

    try (var own = Root.read(Files.move(secret, service.resolve("own")))) {
      assertThat(own).hasContent("root:password\n");
    }
  }
}
