package org.rale.pg.sim;

import java.util.List;
import java.util.stream.Stream;
import org.rale.agentkeys.ChangeCause;
import org.rale.client.output.Failure;

/** The condition {@code recorded KIND [CODE [LEAST MOST [WORD]]]} of a {@link Scenario}. */
record Recorded(World world, List<String> words) {
  boolean holds() {
    try {
      return Stream.concat(
              world.store.client.history().stream()
                  .map(each -> matches("promotion", each.cause(), each.outageMs())),
              world.store.client.incidents().stream()
                  .map(each -> matches(each.kind().word(), each.cause(), each.durationMs())))
          .anyMatch(found -> found);
    } catch (Failure e) {
      throw new IllegalStateException(e);
    }
  }

  private boolean matches(String kind, ChangeCause cause, long ms) {
    return kind.equals(words.get(0))
        && (words.size() < 2 || cause.code().word().equals(words.get(1)))
        && (words.size() < 5 || cause.message().contains(words.get(4)))
        && (words.size() < 4
            || (ms >= Long.parseLong(words.get(2)) * 1000
                && ms <= Long.parseLong(words.get(3)) * 1000));
  }
}
