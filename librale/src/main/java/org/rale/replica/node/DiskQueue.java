package org.rale.replica.node;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.Lack;
import org.rale.replica.NodeOutbox;

/** Hands tasks to the disk, and runs what has to follow when each one is done. */
public final class DiskQueue {
  /** How many messages may wait for one task. */
  private static final int MAX_WAITING = 256;

  private final NodeOutbox out;
  private final Map<Long, Runnable> consequences = new HashMap<>();
  private long sequence;

  /** What the disk lacks to carry out its tasks; null: nothing. */
  private @Nullable Lack lack;

  /** The number of the last task that makes something durable. */
  private long lastWrite;

  /** The actions that wait for each task besides its own callback, in order, by task number. */
  private final Map<Long, List<Runnable>> waiting = new HashMap<>();

  DiskQueue(NodeOutbox out) {
    this.out = out;
  }

  public void order(LongFunction<DiskTask> task, Runnable whenDone) {
    sequence++;
    consequences.put(sequence, whenDone);
    DiskTask ordered = task.apply(sequence);
    if (!(ordered instanceof DiskTask.Compact)) {
      lastWrite = sequence;
    }
    out.disk(ordered);
  }

  /**
   * Runs something that sends a message when everything ordered so far is durable, or at once if it
   * already is. If too many wait, the message is lost, as any message may be (S-16).
   */
  public void whenDurable(Runnable consequence) {
    if (consequences.containsKey(lastWrite)) {
      List<Runnable> others = waiting.computeIfAbsent(lastWrite, _ -> new ArrayList<>());
      if (others.size() < MAX_WAITING) {
        others.add(consequence);
      }
    } else {
      consequence.run();
    }
  }

  /** The compaction with this number was given up, so nothing follows it. */
  public void drop(long number) {
    if (consequences.remove(number) == null) {
      throw new IllegalStateException("the disk abandoned unknown task " + number);
    }
  }

  /** Records that the disk lacks a resource. Returns whether that is a change. */
  public boolean full(Lack missing) {
    boolean news = missing != lack;
    lack = missing;
    return news;
  }

  /** Whether all tasks are done. */
  public boolean isIdle() {
    return consequences.isEmpty();
  }

  /** What keeps the node from writing; empty: nothing. */
  public Optional<Lack> lack() {
    return Optional.ofNullable(lack);
  }

  public void done(long number) {
    lack = null;
    Runnable consequence = consequences.remove(number);
    if (consequence == null) {
      throw new IllegalStateException("the disk completed unknown task " + number);
    }
    consequence.run();
    List<Runnable> others = waiting.remove(number);
    if (others != null) {
      others.forEach(Runnable::run);
    }
  }
}
