package org.rale.owner;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The identity and length of a file, for which statx(2) need not read the file's times. */
public record Inode(long device, long number, long size) {
  /** Follows no link. Returns null if statx fails or is not available. */
  public static @Nullable Inode of(Path path) {
    // An embedding program that has not enabled native access would get a warning from Java.
    return Inode.class.getModule().isNativeAccessEnabled() ? Linux.inodeOf(path) : null;
  }

  /** The numbers and the layout of {@code struct statx} are the same on all processors. */
  private static final class Linux {
    private static final int AT_FDCWD = -100;
    private static final int AT_SYMLINK_NOFOLLOW = 0x100;
    private static final int STATX_INO_AND_SIZE = 0x100 | 0x200;
    private static final int STRUCT_BYTES = 256;
    private static final int MASK_OFFSET = 0;
    private static final int INO_OFFSET = 32;
    private static final int SIZE_OFFSET = 40;
    private static final int DEV_OFFSET = 136;
    private static final @Nullable CFunction STATX = find();

    private static @Nullable CFunction find() {
      try {
        return CFunction.find("statx").orElse(null);
      } catch (LinkageError _) {
        // A node can be embedded on a system whose C library it can't call.
        return null;
      }
    }

    static @Nullable Inode inodeOf(Path path) {
      if (STATX == null) {
        return null;
      }
      try (Arena arena = Arena.ofConfined()) {
        long name = arena.allocateFrom(path.toAbsolutePath().toString()).address();
        MemorySegment found = arena.allocate(STRUCT_BYTES, Long.BYTES);
        CFunction.Result result =
            STATX.call(AT_FDCWD, name, AT_SYMLINK_NOFOLLOW, STATX_INO_AND_SIZE, found.address());
        if (result.value() != 0
            || (found.get(JAVA_INT, MASK_OFFSET) & STATX_INO_AND_SIZE) != STATX_INO_AND_SIZE) {
          return null;
        }
        return new Inode(
            found.get(JAVA_LONG, DEV_OFFSET),
            found.get(JAVA_LONG, INO_OFFSET),
            found.get(JAVA_LONG, SIZE_OFFSET));
      }
    }
  }
}
