package org.rale.sim;

import java.util.PriorityQueue;

/** Virtual time, in a unit that the caller chooses. Simultaneous events keep their order. */
public final class Schedule {
  private record Event(long at, long number, Runnable action) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      int byTime = Long.compare(at, other.at);
      return byTime == 0 ? Long.compare(number, other.number) : byTime;
    }
  }

  private final PriorityQueue<Event> events = new PriorityQueue<>();

  private long now;
  private long numbers;

  public long now() {
    return now;
  }

  public void after(long delay, Runnable action) {
    events.add(new Event(now + Math.max(0, delay), numbers++, action));
  }

  /** Runs all events that are due by the given time. */
  public void runUntil(long time) {
    while (!events.isEmpty() && events.peek().at() <= time) {
      Event next = events.remove();
      now = next.at();
      next.action().run();
    }
    now = time;
  }
}
