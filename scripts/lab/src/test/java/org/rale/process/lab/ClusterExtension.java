package org.rale.process.lab;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.opentest4j.TestAbortedException;

/** Starts a test's cluster, limits its time, judges it, and keeps its logs if it fails. */
final class ClusterExtension
    implements BeforeEachCallback, ParameterResolver, InvocationInterceptor {

  /**
   * Skips a test whose cluster can't be had. While resolving a parameter, that would be an error.
   */
  @Override
  public void beforeEach(ExtensionContext context) {
    ClusterSpec spec = spec(context);
    Versions needs = test(context).versions();
    Assumptions.assumeTrue(
        spec.majorVersion() >= needs.since(), "it needs PostgreSQL " + needs.since() + " or later");
    Assumptions.assumeTrue(
        !needs.upgrades() || spec.newer() != null,
        "it needs a later version of PostgreSQL to upgrade to");
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return Set.of(PgCluster.class, TwoSites.class, ClusterSpec.class)
            .contains(parameter.getParameter().getType())
        && context.getTestMethod().equals(Optional.of(parameter.getDeclaringExecutable()));
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    ClusterSpec spec = spec(context);
    Class<?> type = parameter.getParameter().getType();
    if (type == ClusterSpec.class) {
      return spec;
    }
    return type == TwoSites.class
        ? new TwoSites(spec, test(context).cluster().paired())
        : new PgCluster(spec);
  }

  private static TestMethod test(ExtensionContext context) {
    return new TestMethod(context.getRequiredTestMethod());
  }

  private static ClusterSpec spec(ExtensionContext context) {
    return ClusterSpec.of(test(context).cluster(), context::getConfigurationParameter);
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
      throws Throwable {
    interceptTestMethod(test, call, context);
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
      throws Throwable {
    if (call.getArguments().stream().anyMatch(ClusterSpec.class::isInstance)) {
      // The test starts and judges its cluster itself.
      test.proceed();
      return;
    }
    String name = call.getTargetClass().getSimpleName() + "." + call.getExecutable().getName();
    Fixture cluster =
        (Fixture)
            call.getArguments().stream()
                .filter(Fixture.class::isInstance)
                .findFirst()
                .orElseThrow(
                    () -> new IllegalArgumentException(name + " has no PgCluster parameter"));

    try (cluster) {
      try {
        if (test(context).cluster().loopDevices()) {
          ((PgCluster) cluster).useLoopDevices();
        }
        cluster.start();
        org.junit.jupiter.api.Assertions.assertTimeoutPreemptively(
            Duration.ofSeconds(test(context).cluster().limitSeconds()),
            () -> {
              test.proceed();
              context.publishReportEntry(cluster.judge());
            });
      } catch (TestAbortedException skipped) {
        throw skipped;
      } catch (Throwable failure) {
        // A broken guarantee matters more than the step that happened to fail.
        throw new AssertionError(
            cluster.violations()
                + failure.getMessage()
                + "\nThe logs are in "
                + cluster.keepLogs(name),
            failure);
      }
      if (Boolean.getBoolean("rale.lab.keep")) {
        context.publishReportEntry("logs in " + cluster.keepLogs(name));
      }
    }
  }
}
