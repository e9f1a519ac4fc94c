package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/**
 * A table of cases for one decision. Each case changes a {@link SiteFixture} in which the decision
 * would otherwise be another, and names a part of the outcome.
 */
public final class Guarded {
  private final Consumer<SiteFixture> setUp;
  private final Function<SiteFixture, Object> decision;
  private final Stream.Builder<DynamicTest> tests = Stream.builder();
  private final String usual;

  /**
   * @param usual a part of the outcome without any change
   */
  public Guarded(
      String usual, Consumer<SiteFixture> setUp, Function<SiteFixture, Object> decision) {
    this.usual = usual;
    this.setUp = setUp;
    this.decision = decision;
    add("usually", fixture -> {}, usual, true);
  }

  /** The change prevents the usual outcome. */
  public Guarded unless(String name, Consumer<SiteFixture> change) {
    return add("not if " + name, change, usual, false);
  }

  /** The change does not affect the usual outcome. */
  public Guarded evenIf(String name, Consumer<SiteFixture> change) {
    return add("even if " + name, change, usual, true);
  }

  /** The change leads to another outcome. */
  public Guarded but(String outcome, String name, Consumer<SiteFixture> change) {
    return add(outcome + " if " + name, change, outcome, true);
  }

  private Guarded add(String name, Consumer<SiteFixture> change, String part, boolean expected) {
    tests.add(
        DynamicTest.dynamicTest(
            name,
            () -> {
              SiteFixture fixture = new SiteFixture();
              setUp.accept(fixture);
              change.accept(fixture);
              String outcome = String.valueOf(decision.apply(fixture));
              assertThat(outcome.contains(part)).as("%s in: %s", part, outcome).isEqualTo(expected);
            }));
    return this;
  }

  public Stream<DynamicTest> tests() {
    return tests.build();
  }
}
