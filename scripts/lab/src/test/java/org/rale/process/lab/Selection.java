package org.rale.process.lab;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Finds the tests that a command line names as CLASS, CLASS#METHOD or METHOD. */
final class Selection {
  private Selection() {}

  /**
   * Returns the named tests, or all, among those of a package that match a tag expression. Exits if
   * a name matches none.
   */
  static TestPlan discover(
      String packageName, String tags, String[] names, Map<String, String> configuration) {
    Set<String> unknown = new TreeSet<>(List.of(names));
    PostDiscoveryFilter byName =
        test -> {
          if (!(test.getSource().orElse(null) instanceof MethodSource source)) {
            return FilterResult.included("a container");
          }
          List<String> own =
              List.of(
                  Report.name(source),
                  source.getJavaClass().getSimpleName(),
                  source.getMethodName());
          unknown.removeAll(own);
          return FilterResult.includedIf(
              names.length == 0 || !Collections.disjoint(own, List.of(names)));
        };

    TestPlan plan =
        LauncherFactory.create()
            .discover(
                LauncherDiscoveryRequestBuilder.request()
                    .selectors(DiscoverySelectors.selectPackage(packageName))
                    .filters(TagFilter.includeTags(tags), byName)
                    .configurationParameters(configuration)
                    .build());
    if (!unknown.isEmpty() || !plan.containsTests()) {
      refuse("no test matches " + (unknown.isEmpty() ? "the tags" : String.join(", ", unknown)));
    }
    return plan;
  }

  static void refuse(String message) {
    System.err.println("test: " + message);
    System.exit(2);
  }
}
