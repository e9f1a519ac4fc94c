package org.rale.pg.host;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/**
 * Interrupts the {@link DiskStep}s that the calling thread takes below a directory.
 *
 * <p>A loss of power undoes each write to a file that was not synced since, and each change of a
 * directory that was not. A rename is atomic, and lasts once its new directory is synced. What
 * other programs write is taken to be durable, since syncing it is their job.
 */
public final class CrashingDisk {
  /** A database has a thousand such files, and only every so many steps on them are interrupted. */
  private static final int TABLE_STRIDE = 400;

  private static final Pattern INSIDE_DATABASE =
      Pattern.compile(".*/(base|global|pg_(?!wal|tblspc)[a-z_]+)(/(?!pg_control).*)?");

  /** It throws an IOException if it fails. */
  public interface Work {
    void run() throws Exception;
  }

  /** What a path has again after a loss of power, unless {@code synced} is synced first. */
  private record Undo(DiskStep step, Path path, DiskImage before, Path synced) {}

  /**
   * @param steps those that can be interrupted
   * @param crashes each different state that a crash can leave, with its first cause
   * @param durable what a loss of power leaves after the work has ended
   */
  public record Recording(List<String> steps, Map<DiskImage, String> crashes, DiskImage durable) {}

  private final Path root;
  private final DiskImage.Store images;
  private final List<Undo> unsynced = new ArrayList<>();
  private int tableSteps;

  public CrashingDisk(Path root, DiskImage.Store images) {
    this.root = root;
    this.images = images;
  }

  /** Runs the work once, and notes before each step what a kill and a loss of power would leave. */
  public Recording record(Work work) throws Exception {
    List<String> steps = new ArrayList<>();
    Map<DiskImage, String> crashes = new LinkedHashMap<>();
    unsynced.clear();
    watch(
        work,
        step -> {
          if (isInterrupted(step)) {
            DiskImage present = images.take(root);
            crashes.putIfAbsent(present, "a kill before " + step);
            crashes.putIfAbsent(withoutUnsynced(present), "a loss of power before " + step);
            steps.add(step.toString());
          }
          track(step);
        });
    DiskImage durable = withoutUnsynced(images.take(root));
    crashes.putIfAbsent(durable, "a loss of power at the end");
    return new Recording(steps, crashes, durable);
  }

  /** Runs the work with an error in place of one of the {@link Recording#steps}. */
  public void fail(int index, Work work) throws Exception {
    AtomicInteger taken = new AtomicInteger();
    try {
      watch(
          work,
          step -> {
            if (isInterrupted(step) && taken.getAndIncrement() == index) {
              throw new IOException("Input/output error");
            }
          });
    } catch (IOException e) {
      if (taken.get() <= index) {
        throw e;
      }
    }
  }

  private void watch(Work work, DiskStep.Listener listener) throws Exception {
    tableSteps = 0;
    DiskStep.LISTENER.set(step -> {
      if (step.path().startsWith(root)
          && (step.kind() != DiskStep.Kind.DELETE || Disk.exists(step.path()))) {
        listener.before(new DiskStep(step.kind(), resolved(step.path()), resolved(step.target())));
      }
    });
    try {
      work.run();
    } finally {
      DiskStep.LISTENER.remove();
    }
  }

  private static Path resolved(Path path) {
    return Disk.real(path.getParent()).resolve(path.getFileName());
  }

  private boolean isInterrupted(DiskStep step) {
    return step.kind() != DiskStep.Kind.DELETE
        || !INSIDE_DATABASE.matcher(root.relativize(step.path()).toString()).matches()
        || ++tableSteps % TABLE_STRIDE == 0;
  }

  private void track(DiskStep step) throws IOException {
    Path path = step.path();
    if (step.kind() == DiskStep.Kind.SYNC) {
      sync(Disk.real(path));
      return;
    }
    boolean exists = Disk.exists(path);
    if (!exists || step.kind() == DiskStep.Kind.DELETE || step.kind() == DiskStep.Kind.RENAME) {
      for (Path name : new LinkedHashSet<>(List.of(step.target(), path))) {
        unsynced.add(new Undo(step, name, images.take(name), step.target().getParent()));
      }
    }
    if (step.kind() == DiskStep.Kind.WRITE) {
      unsynced.add(
          new Undo(step, path, exists ? images.take(path) : DiskImage.ofEmptyFile(), path));
    }
  }

  private void sync(Path synced) {
    List<Undo> left = new ArrayList<>();
    for (Undo undo : unsynced) {
      if (!undo.synced().equals(synced)) {
        left.add(undo);
      } else if (undo.step().kind() == DiskStep.Kind.RENAME
          && undo.path().equals(undo.step().path())) {
        // What was not synced inside the source of a rename is now at risk under the new name.
        left.removeIf(
            earlier -> earlier.path().equals(undo.path()) && !earlier.synced().equals(undo.path()));
        left.replaceAll(earlier ->
            new Undo(
                earlier.step(),
                renamed(earlier.path(), undo.step()),
                earlier.before(),
                renamed(earlier.synced(), undo.step())));
      } else if (undo.step().kind() != DiskStep.Kind.WRITE) {
        left.removeIf(earlier -> earlier.path().startsWith(undo.path()));
      }
    }
    unsynced.clear();
    unsynced.addAll(left);
  }

  private static Path renamed(Path path, DiskStep rename) {
    return path.startsWith(rename.path())
        ? rename.target().resolve(rename.path().relativize(path))
        : path;
  }

  private DiskImage withoutUnsynced(DiskImage present) {
    DiskImage image = present.copy();
    for (int index = unsynced.size() - 1; index >= 0; index--) {
      image.replace(unsynced.get(index).path(), unsynced.get(index).before());
    }
    return image;
  }
}
