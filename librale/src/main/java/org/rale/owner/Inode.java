package org.rale.owner;

import com.sun.jna.Native;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The identity and length of a file, for which statx(2) need not read the file's times. */
public record Inode(long device, long number, long size) {
  /** An embedding program need not have JNA, and a node does not load native code on its behalf. */
  private static final String JNA_LOADED = "jna.loaded";

  /** Follows no link. Returns null if statx fails or is not available. */
  public static @Nullable Inode of(Path path) {
    return Boolean.getBoolean(JNA_LOADED) ? Linux.inodeOf(path) : null;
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
    private static final boolean AVAILABLE = register();

    private static native int statx(int directory, byte[] path, int flags, int mask, byte[] found);

    private static boolean register() {
      try {
        Native.register(Linux.class, "c");
        return true;
      } catch (LinkageError e) {
        return false;
      }
    }

    static @Nullable Inode inodeOf(Path path) {
      byte[] name = (path.toAbsolutePath() + "\0").getBytes(StandardCharsets.UTF_8);
      byte[] struct = new byte[STRUCT_BYTES];
      if (!AVAILABLE
          || statx(AT_FDCWD, name, AT_SYMLINK_NOFOLLOW, STATX_INO_AND_SIZE, struct) != 0) {
        return null;
      }
      ByteBuffer found = ByteBuffer.wrap(struct).order(ByteOrder.nativeOrder());
      if ((found.getInt(MASK_OFFSET) & STATX_INO_AND_SIZE) != STATX_INO_AND_SIZE) {
        return null;
      }
      return new Inode(
          found.getLong(DEV_OFFSET), found.getLong(INO_OFFSET), found.getLong(SIZE_OFFSET));
    }
  }
}
