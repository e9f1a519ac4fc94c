package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.pg.host.CrashingDisk;
import org.rale.pg.host.DiskImage;

class PlainServerTest {
  @Test
  void deletionOfASlotIsDurableAndNeverLeavesItWithoutItsFile(@TempDir Path directory)
      throws Exception {
    Path root = directory.toRealPath();
    Path slot = Files.createDirectories(root.resolve("slots/rale_b"));
    Files.writeString(slot.resolve("state"), "whole");
    DiskImage.Store images = new DiskImage.Store();

    CrashingDisk.Recording recording =
        new CrashingDisk(root, images).record(() -> PlainServer.deleteSlot(slot));

    for (Map.Entry<DiskImage, String> crash : recording.crashes().entrySet()) {
      images.load(crash.getKey());
      assertThat(Files.exists(slot.resolve("state")))
          .as(crash.getValue())
          .isEqualTo(Files.exists(slot));
    }
    images.load(recording.durable());
    assertThat(slot.getParent()).isEmptyDirectory();
  }
}
