package org.rale.process.lab;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The versions of PostgreSQL for a test, or for all tests of a class. Without it, {@code --spread}
 * runs a test on any one version.
 */
@Target({ElementType.METHOD, ElementType.TYPE})
@Retention(RetentionPolicy.RUNTIME)
public @interface Versions {
  /** The first major version on which the test can run. It is skipped on earlier ones. */
  int since() default 0;

  /** Whether it needs {@link ClusterSpec#upgradeTarget}. It is skipped without one. */
  boolean upgrades() default false;

  /** Whether it runs on both the oldest and the newest version that suit it. */
  boolean oldestAndNewest() default false;
}
