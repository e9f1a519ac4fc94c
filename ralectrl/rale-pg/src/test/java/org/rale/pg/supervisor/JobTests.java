package org.rale.pg.supervisor;

import java.io.IOException;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Marks a class, named {@code *JobIT}, whose tests run the agent's jobs on real PostgreSQL and
 * pgBackRest. scripts/lab/jobs runs them, and Maven reports them as skipped.
 *
 * <p>A test takes a {@link TestCluster} as its parameter. It plays the part of the rules and of the
 * store: it gives each {@link TestServer} its commands, jobs and orders, and nothing happens in
 * between. No lease can expire, so a busy machine only makes it slower.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("jobs")
@EnabledIfSystemProperty(
    named = "rale.jobs.postgresql",
    matches = ".+",
    disabledReason = "it needs PostgreSQL and pgBackRest: run scripts/lab/jobs")
@ExtendWith(JobTests.Clusters.class)
public @interface JobTests {
  /** Gives each test its own cluster, and prints the logs if the test fails. */
  final class Clusters implements ParameterResolver, AfterEachCallback {
    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext test) {
      return parameter.getParameter().getType() == TestCluster.class;
    }

    @Override
    public TestCluster resolveParameter(ParameterContext parameter, ExtensionContext test) {
      return store(test).computeIfAbsent(TestCluster.class);
    }

    @Override
    public void afterEach(ExtensionContext test) throws IOException {
      TestCluster cluster = store(test).remove(TestCluster.class, TestCluster.class);
      if (cluster != null) {
        if (test.getExecutionException().isPresent()) {
          System.out.print(cluster.logs());
        }
        cluster.close();
      }
    }

    private static ExtensionContext.Store store(ExtensionContext test) {
      return test.getStore(ExtensionContext.Namespace.create(Clusters.class));
    }
  }
}
