package org.rale.raled;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLSocket;
import org.rale.raled.auth.Authorizer;

/** Which package of raled may use which. Each package-info.java says what its package does. */
@AnalyzeClasses(
    packages = "org.rale.raled",
    importOptions = {ImportOption.DoNotIncludeTests.class, ArchitectureTest.NotGenerated.class})
final class ArchitectureTest {
  private static final String ROOT = "org.rale.raled";

  /**
   * The packages, from the bottom up. Each may use those of earlier lines only, so there is no
   * cycle. The root package wires them together, and no package uses it.
   */
  private static final List<List<String>> LAYERS =
      List.of(
          List.of("io", "etcd.proto"),
          List.of("limits", "security.seal"),
          List.of("security"),
          List.of("config", "auth", "members", "peer.udp"),
          List.of("log", "hooks", "process", "session", "authority"),
          List.of("text", "http", "peer"),
          List.of("postgres"),
          List.of("etcd.service", "monitoring", "page", "listen"),
          List.of("etcd.grpc", "etcd.json", "startup.rejoin"),
          List.of("etcd", "startup"));

  static final class NotGenerated implements ImportOption {
    @Override
    public boolean includes(Location location) {
      return !location.contains("/etcd/proto/");
    }
  }

  @ArchTest
  static void packagesUseOnlyLowerLayers(JavaClasses classes) {
    List<String> lower = new ArrayList<>();
    for (List<String> layer : LAYERS) {
      List<String> names = layer.stream().map(name -> ROOT + "." + name).toList();
      for (String name : names) {
        classes()
            .that()
            .resideInAPackage(name)
            .should()
            .onlyDependOnClassesThat(
                resideOutsideOfPackage(ROOT + "..")
                    .or(resideInAnyPackage(name))
                    .or(resideInAnyPackage(lower.toArray(String[]::new))))
            .allowEmptyShould(name.endsWith(".proto"))
            .check(classes);
      }
      lower.addAll(names);
    }
    lower.add(ROOT);
    classes()
        .should()
        .resideInAnyPackage(lower.toArray(String[]::new))
        .because("a new package needs a layer")
        .check(classes);
  }

  @ArchTest
  static final ArchRule clientsReachTheNodeThroughTheirSession =
      noClasses()
          .that()
          .resideOutsideOfPackages(ROOT + ".session", ROOT + ".auth")
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(Authorizer.class);

  @ArchTest
  static final ArchRule grpcStaysInEtcd =
      noClasses()
          .that()
          .resideOutsideOfPackage(ROOT + ".etcd..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.grpc..", "com.google.protobuf..");

  @ArchTest
  static final ArchRule noBlockingTcp =
      noClasses()
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(Socket.class, SSLSocket.class)
          .because("TLS and the sealed channel exist once, in Netty's pipeline");
}
