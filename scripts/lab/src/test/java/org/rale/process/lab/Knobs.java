package org.rale.process.lab;

import static org.rale.process.lab.Unchecked.unchecked;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;

/** A file of numbers that a program of scripts/lab/shapes has mapped into its memory. */
record Knobs(Site site, String file) {
  Knobs {
    unchecked(() ->
        Files.setPosixFilePermissions(
            Files.write(site.path(file), new byte[4096]),
            PosixFilePermissions.fromString("rw-rw-rw-")));
  }

  /** Sets a number, and returns the action that clears it. */
  Runnable set(Enum<?> knob, long value) {
    unchecked(() -> {
      try (FileChannel channel = FileChannel.open(site.path(file), StandardOpenOption.WRITE)) {
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
        return channel.write(bytes.putLong(0, value), (long) Long.BYTES * knob.ordinal());
      }
    });
    return () -> set(knob, 0);
  }
}
