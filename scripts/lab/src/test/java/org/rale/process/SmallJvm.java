package org.rale.process;

/** JVM options for a fast start and a small footprint, because tests run many processes at once. */
final class SmallJvm {
  static final int HEAP_MB = 128;

  private SmallJvm() {}

  static void environment(ProcessBuilder builder) {
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("RALE_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Xmx" + HEAP_MB + "m");
    builder.environment().remove("JAVA_OPTS");
    builder.environment().keySet().removeIf(SmallJvm::overridesConfiguration);
  }

  private static boolean overridesConfiguration(String name) {
    return name.startsWith("RALE_") && !name.equals("RALE_JAVA_OPTS");
  }
}
