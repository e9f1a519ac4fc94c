package org.rale.ralectrl;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import org.rale.pg.cli.Subcommand;
import org.rale.pg.config.LocalZone;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.sites.DrillSwitch;
import org.rale.pg.rules.sites.DrillTrial;
import org.rale.pg.rules.sites.SecondOpinion;
import org.rale.pg.rules.sites.SiteAdvice;
import org.rale.pg.rules.sites.SitePairing;
import org.rale.pg.rules.sites.SiteReplies;
import org.rale.pg.rules.sites.SiteSwitch;
import org.rale.pg.rules.sync.StandbyChoice;
import org.rale.pg.server.session.PgDriver;

/**
 * Which package of the client library, ralectrl and rale-pg may use which. Each package-info.java
 * says what its package does.
 */
@AnalyzeClasses(
    packages = {"org.rale.client", "org.rale.ralectrl", "org.rale.pg"},
    importOptions = ImportOption.DoNotIncludeTests.class)
final class ArchitectureTest {
  /** From the bottom up. A package may use only those of earlier lines, so there is no cycle. */
  private static final List<List<String>> LAYERS =
      List.of(
          List.of("pg.rules.model"),
          List.of("pg.rules.cycle"),
          List.of("pg.rules.lock"),
          List.of("pg.rules.health"),
          List.of("pg.rules.sync", "pg.rules.sites"),
          List.of("pg.rules.repair", "pg.rules.switchover", "pg.rules.history"),
          List.of("pg.rules.failover"),
          List.of("pg.rules", "client.output"),
          List.of("client.os", "client.tls", "client.syntax"),
          List.of("client.connection"),
          List.of("client.config"),
          List.of("pg.config"),
          List.of("pg.host", "pg.store"),
          List.of("pg.server.session", "pg.managers"),
          List.of("pg.server.configuration", "pg.server.fencing", "pg.server.poolers"),
          List.of("pg.server.data", "pg.server.slots", "pg.server.reload"),
          List.of("pg.archive"),
          List.of("pg.backup", "pg.site"),
          List.of("pg.rejoin", "pg.upgrade"),
          List.of("pg.jobs"),
          List.of("pg.supervisor"),
          List.of("pg.admin", "pg.clients"),
          List.of("pg.setup", "ralectrl.setup"),
          List.of(
              "ralectrl.doctor",
              "ralectrl.lock",
              "ralectrl.keys",
              "ralectrl.backup",
              "ralectrl.bench",
              "ralectrl.db"),
          List.of("ralectrl.commands", "pg.cli", "pg.health"),
          List.of("pg.loop"),
          List.of("ralectrl", "pg", "ralectrl.manual"));

  @ArchTest
  static void packagesUseOnlyLowerLayers(JavaClasses classes) {
    List<String> lower = new ArrayList<>();
    for (List<String> layer : LAYERS) {
      List<String> names = layer.stream().map(name -> "org.rale." + name).toList();
      for (String name : names) {
        classes()
            .that()
            .resideInAPackage(name)
            .should()
            .onlyDependOnClassesThat(
                resideOutsideOfPackages("org.rale.client..", "org.rale.ralectrl..", "org.rale.pg..")
                    .or(resideInAnyPackage(name))
                    .or(resideInAnyPackage(lower.toArray(String[]::new))))
            .check(classes);
      }
      lower.addAll(names);
    }
    classes()
        .should()
        .resideInAnyPackage(lower.toArray(String[]::new))
        .because("a new package needs a layer")
        .check(classes);
  }

  @ArchTest
  static final ArchRule rulesUseNoInputOutputClockOrThread =
      noClasses()
          .that()
          .resideInAPackage("org.rale.pg.rules..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "java.io..",
              "java.nio..",
              "java.net..",
              "java.sql..",
              "java.time..",
              "java.security..",
              "java.util.concurrent..")
          .orShould()
          .dependOnClassesThat()
          .haveNameMatching(
              "java\\.(lang\\.(System|Runtime|Thread.*|Process.*)|util\\.(.*Random.*|Timer.*|Date))")
          .because("the simulator can only test decisions that depend on their inputs alone");

  /** Java can't restrict a public class to the packages of the rules. */
  @ArchTest
  static final ArchRule proceduresOfTheRulesStayInternal =
      noClasses()
          .that()
          .resideOutsideOfPackage("org.rale.pg.rules..")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("org.rale.pg.rules.*")
                  .and(resideOutsideOfPackages("org.rale.pg.rules.model"))
                  .and(
                      not(
                          belongToAnyOf(
                              LockUpdates.class,
                              StandbyChoice.class,
                              SiteSwitch.class,
                              DrillSwitch.class,
                              DrillTrial.class,
                              SitePairing.class,
                              SiteAdvice.class,
                              SecondOpinion.class,
                              SiteReplies.class))));

  @ArchTest
  static final ArchRule agentDoesNotUseRalectrl =
      noClasses()
          .that()
          .resideInAnyPackage("org.rale.pg..", "org.rale.client..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("org.rale.ralectrl..");

  @ArchTest
  static void agentsMainClassRunsEveryKindOfCommand(JavaClasses classes) {
    assertThat(classes.get(org.rale.pg.Main.class).getInstanceofChecks())
        .<Class<?>>extracting(check -> check.getRawType().reflect())
        .contains(Subcommand.class.getPermittedSubclasses());
  }

  @ArchTest
  static final ArchRule agentTakesItsTimeZoneFromLocalZone =
      noClasses()
          .that()
          .resideOutsideOfPackage("org.rale.ralectrl..")
          .and()
          .doNotBelongToAnyOf(LocalZone.class)
          .should()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "Java's default zone is used",
                  access ->
                      access
                          .getTarget()
                          .getFullName()
                          .matches(
                              "java\\.time\\.(.*\\.systemDefault.*|(?!Instant).*\\.now\\(\\))"
                                  + "|java\\.(util\\.(TimeZone|Calendar)|text\\..*DateFormat)\\..*")))
          .because("a login to PostgreSQL makes GMT the default");

  @ArchTest
  static final ArchRule loginsGoThroughPgDriver =
      noClasses()
          .that()
          .doNotBelongToAnyOf(PgDriver.class)
          .should()
          .dependOnClassesThat()
          .haveNameMatching("org\\.postgresql\\.Driver|java\\.sql\\.DriverManager")
          .because("PostgreSQL may not know the local time zone");

  @ArchTest
  static final ArchRule operationsDoNotPrint =
      noClasses()
          .that()
          .resideInAnyPackage("org.rale.pg.admin", "org.rale.pg.setup", "org.rale.ralectrl.doctor")
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(PrintStream.class);

  @ArchTest
  static final ArchRule jobsRenameAndDeleteOnlyThroughDisk =
      noClasses()
          .that()
          .resideInAnyPackage(
              "org.rale.pg.server.data",
              "org.rale.pg.rejoin",
              "org.rale.pg.backup",
              "org.rale.pg.upgrade")
          .or()
          .haveNameMatching(".*\\.(JobRun|CutoverJob|UnarchivedWal)")
          .should()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "a file is renamed or deleted",
                  access ->
                      access
                          .getTarget()
                          .getFullName()
                          .matches("java\\..*\\.Files?\\.(delete|move|rename).*")))
          .because("the crash tests interrupt only the steps that Disk announces");
}
