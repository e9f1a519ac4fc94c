package org.rale.process.lab;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives a test a judged {@link PgCluster}, and chooses its parameters. The annotation of a method
 * replaces that of its class. What it leaves open comes from the system property {@code
 * rale.lab.NAME}, or else is what {@code rale-pg setup} chooses.
 */
@Target({ElementType.METHOD, ElementType.TYPE})
@Retention(RetentionPolicy.RUNTIME)
@Tag("laboratory")
@ExtendWith(ClusterExtension.class)
public @interface WithCluster {
  /** The number of database servers, by default two. Two get a witness. */
  int servers() default 0;

  /** The setting synchronous_mode: on, strict or off. */
  String mode() default "";

  /** The setting failover: fast or lease. Mode off implies lease. */
  String failover() default "";

  /**
   * The machines that are set up and started with the checkout in {@code rale.lab.older}: "all", or
   * numbers such as "2,3". The test is skipped without that property.
   */
  String olderMachines() default "";

  /** Lines for postgresql.conf of every server. */
  String[] settings() default {};

  /** Lines for rale-pg.conf of every server. */
  String[] agentSettings() default {};

  /** Whether {@code rale.lab.seed} and {@code rale.lab.with} choose a {@link Database}. */
  boolean randomDatabase() default false;

  /**
   * Whether the test runs once for each seed although its database is not random. It finds the seed
   * in {@link ClusterSpec#database}.
   */
  boolean seeded() default false;

  /** Whether {@link TwoSites} begin with the second following the first, which saves the clones. */
  boolean paired() default false;

  /**
   * Whether the disks are on loop devices, so that a loss of power discards what was not synced,
   * including a test's own changes of files. On a host without such devices the test says so, and
   * runs on ordinary disks unless {@code rale.lab.needLoopDevices} is true.
   */
  boolean loopDevices() default false;

  /** The time limit of the test and its verdict, without the start of the cluster. */
  int limitSeconds() default 300;
}
