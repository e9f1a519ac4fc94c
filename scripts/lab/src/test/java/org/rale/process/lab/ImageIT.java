package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Disks on loop devices have their effects, and no other file system is ever shut down. */
@WithCluster(loopDevices = true)
class ImageIT {
  @Test
  void powerCutDiscardsUnsyncedWritesOfOneMachineWhoseDiskCanStillBeFilled(PgCluster cluster) {
    assumeTrue(cluster.hasLoopDevices(), "it needs loop devices");
    Server standby = cluster.standby();
    List<String> directories = List.of(Machine.HOME, Server.VOLUME);
    for (Server server : cluster.servers()) {
      for (String directory : directories) {
        server.shell("cd " + directory + "; echo kept >synced; sync synced .; echo lost >unsynced");
      }
    }

    standby.powerOff().heal();
    for (String directory : directories) {
      assertThat(standby.read(directory + "/synced")).isEqualTo("kept\n");
      assertThat(Unchecked.textOf(standby.path(directory + "/unsynced"))).isEmpty();
      assertThat(cluster.primary().read(directory + "/unsynced")).isEqualTo("lost\n");
    }

    cluster.awaitHealthy();
    String[] write = {"fallocate", "-l", "100M", Server.VOLUME + "/large"};
    Fault full = standby.disk().fill();
    assertThat(standby.run(write).output()).contains("No space left");
    full.heal();
    standby.run(write).require();
  }

  /** Each file system here is the test's own, so even a broken check does no harm. */
  @Test
  void onlyTheFileSystemOfTheNamedImageIsShutDown(PgCluster cluster) {
    assumeTrue(cluster.hasLoopDevices(), "it needs loop devices");
    Namespace hub = cluster.site.hub;
    String mount = Site.ROOT + "/own";
    String otherMount = Site.ROOT + "/other";
    Image own = Image.create(cluster.site, mount, "16m");
    Image other = Image.create(cluster.site, otherMount, "16m");

    String command = Site.ROOT + "/shutdown %s %s %s";
    assertThat(hub.evaluate(command.formatted(otherMount, own.device(), own.file())).requireExit(1))
        .contains("is not on /dev/loop");
    assertThat(
            hub.evaluate(command.formatted(otherMount, other.device(), own.file())).requireExit(1))
        .contains("is not on the image");
    assertThat(hub.evaluate(command.formatted(mount, own.file(), own.file())).requireExit(1))
        .contains("is not a loop device");

    hub.script("umount %1$s; mount --bind %2$s %1$s".formatted(mount, otherMount));
    assertThatThrownBy(own::shutDown).hasMessageContaining("is not on the image");
    hub.script("touch " + otherMount + "/before");

    other.shutDown();
    assertThat(hub.evaluate("touch " + otherMount + "/after").succeeded()).isFalse();
  }
}
