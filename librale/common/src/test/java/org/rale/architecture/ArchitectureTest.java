package org.rale.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.net.InetAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.Timer;
import java.util.TimerTask;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Which package of librale, rale-agent-keys and rale-common may use which, and what each may use of
 * the JDK and of libraries. docs/dev/ARCHITECTURE.md says why. A new package needs a row in {@link
 * #LAYERS}.
 */
@AnalyzeClasses(packages = "org.rale", importOptions = ImportOption.DoNotIncludeTests.class)
final class ArchitectureTest {

  /**
   * What every package may use of the JDK: values and collections. No input or output, channels,
   * clocks, threads or loggers; time and randomness are passed as arguments.
   */
  private static final DescribedPredicate<JavaClass> PURE =
      resideInAnyPackage(
              "java.lang",
              "java.lang.annotation..",
              "java.lang.invoke..",
              "java.lang.runtime..",
              "java.nio",
              "java.nio.charset..",
              "java.util",
              "java.util.function..",
              "java.util.random..",
              "java.util.stream..",
              "java.util.zip..",
              "org.jspecify..")
          .and(
              not(
                  belongToAnyOf(
                      Process.class,
                      ProcessBuilder.class,
                      Runtime.class,
                      Thread.class,
                      ThreadGroup.class,
                      ThreadLocal.class,
                      Timer.class,
                      TimerTask.class)));

  /** For packages that read or write files. */
  private static final DescribedPredicate<JavaClass> PURE_AND_FILES =
      PURE.or(resideInAnyPackage("java.io..", "java.nio.."));

  /** Configuration names certificates, keys and addresses. */
  private static final DescribedPredicate<JavaClass> PURE_AND_FILES_AND_PATTERNS =
      PURE_AND_FILES
          .or(resideInAnyPackage("java.util.regex..", "java.security..", "java.math.."))
          .or(belongToAnyOf(InetAddress.class, UnknownHostException.class));

  private static final DescribedPredicate<JavaClass> PURE_AND_JSON =
      PURE.or(resideInAnyPackage("tools.jackson.."));

  /** For the schedule of backups. See {@link #clusterStateReadsNoClock}. */
  private static final DescribedPredicate<JavaClass> TIME_VALUES =
      belongToAnyOf(
          DateTimeException.class,
          Duration.class,
          Instant.class,
          LocalTime.class,
          OffsetDateTime.class,
          ZoneOffset.class);

  private static final DescribedPredicate<JavaClass> ANYTHING =
      resideOutsideOfPackage("org.rale..").as("anything outside RALE");

  /** From the bottom up: a package, and what it may use inside and outside RALE. */
  private static final List<Layer> LAYERS =
      List.of(
          new Layer("org.rale.bytes", Set.of(), PURE),
          new Layer("org.rale.text", Set.of(), PURE),
          new Layer("org.rale.owner", Set.of("text"), ANYTHING),
          new Layer(
              "org.rale.proc",
              Set.of(),
              PURE_AND_FILES_AND_PATTERNS.or(resideInAnyPackage("java.lang.reflect"))),
          new Layer("org.rale.settings", Set.of("owner"), PURE_AND_FILES_AND_PATTERNS),
          new Layer("org.rale.tls", Set.of("settings"), ANYTHING),
          new Layer(
              "org.rale.fairness",
              Set.of(),
              PURE.or(resideInAnyPackage("java.util.concurrent.atomic"))),
          new Layer("org.rale.typo", Set.of(), PURE),
          new Layer(
              "org.rale.agentkeys",
              Set.of("protocol", "request", "text", "bytes"),
              PURE_AND_JSON
                  .or(resideInAnyPackage("java.util.regex"))
                  .or(TIME_VALUES)
                  // These only convert text.
                  .or(belongToAnyOf(URLEncoder.class, URLDecoder.class))),
          new Layer(
              "org.rale.diagnosis",
              Set.of("agentkeys", "request"),
              PURE.or(resideInAnyPackage("java.util.regex"))),
          new Layer("org.rale.dstore", Set.of("bytes"), PURE),
          new Layer("org.rale.raft", Set.of("bytes"), PURE),
          new Layer("org.rale.request", Set.of("dstore", "raft", "bytes"), PURE),
          new Layer("org.rale.wire", Set.of("raft", "dstore", "request", "bytes"), PURE),
          new Layer(
              "org.rale.clusterdb",
              Set.of("wire", "raft", "dstore", "owner", "bytes"),
              PURE_AND_FILES.or(resideInAnyPackage("java.security"))),
          new Layer(
              "org.rale.replica",
              Set.of("clusterdb", "fairness", "wire", "request", "raft", "dstore", "bytes"),
              PURE),
          new Layer(
              "org.rale.protocol",
              Set.of("request", "dstore", "raft", "typo", "bytes"),
              PURE_AND_JSON),
          new Layer(
              "org.rale.access",
              Set.of("protocol", "request", "dstore", "raft", "bytes"),
              PURE.or(resideInAnyPackage("java.security..", "javax.crypto.."))),
          new Layer(
              "org.rale.loop",
              Set.of("replica", "clusterdb", "wire", "request", "raft", "dstore", "bytes"),
              ANYTHING));

  private record Layer(
      String name, Set<String> mayUse, DescribedPredicate<JavaClass> mayUseOutside) {
    ArchRule rule() {
      String[] packages =
          Stream.concat(Stream.of(name), mayUse.stream().sorted().map(layer -> "org.rale." + layer))
              .map(layer -> layer + "..")
              .toArray(String[]::new);
      return classes()
          .that()
          .resideInAPackage(name + "..")
          .should()
          .onlyDependOnClassesThat(resideInAnyPackage(packages).or(mayUseOutside))
          .allowEmptyShould(true);
    }
  }

  @ArchTest
  static void packagesUseOnlyTheirDeclaredDependencies(JavaClasses classes) {
    for (Layer layer : LAYERS) {
      layer.rule().check(classes);
    }
  }

  /** The root package may use all others, and none may use it. */
  @ArchTest
  static void everyPackageHasALayer(JavaClasses classes) {
    String[] declared =
        Stream.concat(Stream.of("org.rale"), LAYERS.stream().map(layer -> layer.name() + ".."))
            .toArray(String[]::new);
    classes()
        .should()
        .resideInAnyPackage(declared)
        .because("a new package needs a row in LAYERS")
        .allowEmptyShould(true)
        .check(classes);
  }

  @ArchTest
  static final ArchRule noCycles =
      slices().matching("org.rale.(*)..").should().beFreeOfCycles().allowEmptyShould(true);

  @ArchTest
  static final ArchRule noCyclesInTheReplica =
      slices().matching("org.rale.replica.(*)..").should().beFreeOfCycles();

  @ArchTest
  static final ArchRule keysDoNotUseTheirDiagnosis =
      noClasses()
          .that()
          .resideInAPackage("org.rale.agentkeys")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.rale.agentkeys.diagnosis");

  @ArchTest
  static final ArchRule noMutableStatics =
      fields()
          .that()
          .areStatic()
          .should()
          .beFinal()
          .because("two nodes of one test live in one JVM")
          .allowEmptyShould(true);

  @ArchTest
  static final ArchRule clusterStateReadsNoClock =
      noClasses()
          .that()
          .resideInAPackage("org.rale.agentkeys..")
          .should()
          .callMethod(Instant.class, "now")
          .orShould()
          .callMethod(LocalTime.class, "now")
          .orShould()
          .callMethod(OffsetDateTime.class, "now");

  /** Clocks and sources of randomness in classes that the layers otherwise allow. */
  @ArchTest
  static final ArchRule noHiddenTimeOrRandomness =
      noClasses()
          .that(
              resideInAnyPackage(
                  "org.rale.bytes..",
                  "org.rale.dstore..",
                  "org.rale.fairness..",
                  "org.rale.raft..",
                  "org.rale.request..",
                  "org.rale.wire..",
                  "org.rale.replica..",
                  "org.rale.protocol.."))
          .should()
          .callMethod(System.class, "currentTimeMillis")
          .orShould()
          .callMethod(System.class, "nanoTime")
          .orShould()
          .callMethod(System.class, "identityHashCode", Object.class)
          .orShould()
          .callMethod(Math.class, "random")
          .orShould()
          .callMethod(UUID.class, "randomUUID")
          .orShould()
          .callMethod(RandomGenerator.class, "getDefault")
          .orShould()
          .callConstructor(Random.class)
          .because("the same inputs give the same effects, in every process")
          .allowEmptyShould(true);
}
