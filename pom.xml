<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <groupId>org.rale</groupId>
  <artifactId>rale-parent</artifactId>
  <version>0.10.0</version>
  <packaging>pom</packaging>

  <name>RALE</name>
  <description>A replicated, fault-tolerant key-value store with resilient adaptive leader election.</description>
  <licenses>
    <license>
      <name>MIT</name>
      <url>https://opensource.org/license/mit</url>
      <distribution>repo</distribution>
    </license>
  </licenses>

  <modules>
    <module>librale</module>
    <module>librale/agent-keys</module>
    <module>librale/common</module>
    <module>raled</module>
    <module>ralectrl/client</module>
    <module>ralectrl/rale-pg</module>
    <module>ralectrl</module>
    <module>scripts/lab</module>
  </modules>

  <!-- All versions are here, except those in scripts/bench/peers. -->
  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.reporting.outputEncoding>UTF-8</project.reporting.outputEncoding>
    <!-- Makes the jars reproducible. -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>

    <!-- libraries -->
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <jackson.version>3.3.1</jackson.version>
    <jspecify.version>1.0.1</jspecify.version>
    <snakeyaml.version>3.2</snakeyaml.version>
    <logback.version>1.6.10</logback.version>
    <netty.version>4.2.22.Final</netty.version>
    <pgjdbc.version>42.7.15</pgjdbc.version>
    <checker-qual.version>4.5.0</checker-qual.version>
    <picocli.version>4.7.7</picocli.version>
    <slf4j.version>2.0.20</slf4j.version>

    <!-- For the etcd API. -->
    <grpc.version>1.86.0</grpc.version>
    <protobuf.version>4.37.1</protobuf.version>
    <!-- gRPC and protobuf depend on different versions of this, and of Error Prone's annotations. -->
    <gson.version>2.15.0</gson.version>
    <prometheus.version>1.10.0</prometheus.version>

    <!-- libraries for tests -->
    <archunit.version>1.5.1</archunit.version>
    <assertj.version>3.27.7</assertj.version>
    <byte-buddy.version>1.18.18</byte-buddy.version>
    <!-- An etcd client. Its dependencies are raised to the server's versions. -->
    <jetcd.version>0.8.7</jetcd.version>
    <hikaricp.version>7.1.0</hikaricp.version>
    <jazzer.version>0.30.0</jazzer.version>
    <junit.version>6.1.3</junit.version>

    <!-- tools -->
    <errorprone.version>2.54.0</errorprone.version>
    <google-java-format.version>2.0.0</google-java-format.version>
    <nullaway.version>0.14.4</nullaway.version>

    <!-- Maven plugins -->
    <antrun-plugin.version>3.2.0</antrun-plugin.version>
    <clean-plugin.version>3.5.0</clean-plugin.version>
    <compiler-plugin.version>3.16.0</compiler-plugin.version>
    <cyclonedx-plugin.version>2.9.3</cyclonedx-plugin.version>
    <dependency-plugin.version>3.11.0</dependency-plugin.version>
    <deploy-plugin.version>3.2.0</deploy-plugin.version>
    <enforcer-plugin.version>3.8.0</enforcer-plugin.version>
    <install-plugin.version>3.2.0</install-plugin.version>
    <jacoco-plugin.version>0.8.16</jacoco-plugin.version>
    <jar-plugin.version>3.5.1</jar-plugin.version>
    <javadoc-plugin.version>3.12.0</javadoc-plugin.version>
    <license-plugin.version>2.11.1</license-plugin.version>
    <protobuf-plugin.version>5.1.14</protobuf-plugin.version>
    <resources-plugin.version>3.5.0</resources-plugin.version>
    <site-plugin.version>3.22.0</site-plugin.version>
    <source-plugin.version>3.4.0</source-plugin.version>
    <spotless-plugin.version>3.12.0</spotless-plugin.version>
    <surefire-plugin.version>3.7.0</surefire-plugin.version>

    <!-- The checks of Error Prone that are off, and why.
         AnnotateFormatMethod, DoNotCallSuggester: they ask for Error Prone's own annotations, which are not on our class path.
         InlineFormatString: a long query or file reads better as a named constant.
         MissingSummary: a record's Javadoc often needs only @param tags.
         MixedMutabilityReturnType: it objects to returning List.of() early, and asks for Guava's collections.
         StringSplitter: it asks for Guava's Splitter or a redundant limit. -->
    <errorprone.args>-Xep:AnnotateFormatMethod:OFF -Xep:DoNotCallSuggester:OFF -Xep:IfChainToSwitch:ERROR -Xep:InlineFormatString:OFF -Xep:MissingSummary:OFF -Xep:MixedMutabilityReturnType:OFF -Xep:StringSplitter:OFF</errorprone.args>

    <!-- Any warning stops the build; see the profile newer-javac. -->
    <maven.compiler.failOnWarning>true</maven.compiler.failOnWarning>
    <!-- -DskipTests leaves out all tests, -DskipITs those with real daemons. -->
    <skipTests>false</skipTests>
    <skipITs>${skipTests}</skipITs>
    <!-- JUnit's tag expressions for the tests that run. See the first five profiles. -->
    <test.unit.tags>!slow &amp; !release</test.unit.tags>
    <test.it.tags>smoke</test.it.tags>
    <test.unit.groups />
    <test.it.groups />
    <test.hint.skip>${skipTests}</test.hint.skip>
    <!-- Unit tests run in two JVMs, each class in one of them. A JVM ends before the optimizing compiler
         would pay off, and has about one core, so its collector needs no threads. -->
    <test.forks>2</test.forks>
    <test.jit.args>-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=400m</test.jit.args>
    <test.heap.args>-XX:+UseSerialGC -Xms1g -XX:+UseTransparentHugePages -Xlog:pagesize=off</test.heap.args>
    <test.agent>${settings.localRepository}/net/bytebuddy/byte-buddy-agent/${byte-buddy.version}/byte-buddy-agent-${byte-buddy.version}.jar</test.agent>
    <!-- Tests with real daemons that run at a time, per core. More would starve each other. -->
    <test.processes.per.core>2</test.processes.per.core>
    <!-- Extra options that a module gives Error Prone, and that a profile gives the test JVM. -->
    <errorprone.module.args />
    <coverage.args />
    <build.directory.name>target</build.directory.name>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>org.rale</groupId>
        <artifactId>librale</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.rale</groupId>
        <artifactId>librale</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
      <dependency>
        <groupId>org.rale</groupId>
        <artifactId>rale-agent-keys</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.rale</groupId>
        <artifactId>rale-common</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.rale</groupId>
        <artifactId>rale-agent-keys</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
      <dependency>
        <groupId>org.rale</groupId>
        <artifactId>rale-common</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
      <dependency>
        <groupId>org.rale</groupId>
        <artifactId>rale-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.rale</groupId>
        <artifactId>rale-client</artifactId>
        <version>${project.version}</version>
        <type>test-jar</type>
      </dependency>
      <dependency>
        <groupId>org.rale</groupId>
        <artifactId>rale-pg</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.rale</groupId>
        <artifactId>ralectrl</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>org.rale</groupId>
        <artifactId>raled</artifactId>
        <version>${project.version}</version>
        <type>pom</type>
      </dependency>
      <dependency>
        <groupId>tools.jackson</groupId>
        <artifactId>jackson-bom</artifactId>
        <version>${jackson.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.netty</groupId>
        <artifactId>netty-bom</artifactId>
        <version>${netty.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.protobuf</groupId>
        <artifactId>protobuf-bom</artifactId>
        <version>${protobuf.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.grpc</groupId>
        <artifactId>grpc-bom</artifactId>
        <version>${grpc.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>io.prometheus</groupId>
        <artifactId>prometheus-metrics-bom</artifactId>
        <version>${prometheus.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>org.junit</groupId>
        <artifactId>junit-bom</artifactId>
        <version>${junit.version}</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
      <dependency>
        <groupId>com.google.errorprone</groupId>
        <artifactId>error_prone_annotations</artifactId>
        <version>${errorprone.version}</version>
      </dependency>
      <dependency>
        <groupId>com.google.code.gson</groupId>
        <artifactId>gson</artifactId>
        <version>${gson.version}</version>
      </dependency>
      <dependency>
        <groupId>org.jspecify</groupId>
        <artifactId>jspecify</artifactId>
        <version>${jspecify.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>slf4j-api</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>org.slf4j</groupId>
        <artifactId>jul-to-slf4j</artifactId>
        <version>${slf4j.version}</version>
      </dependency>
      <dependency>
        <groupId>ch.qos.logback</groupId>
        <artifactId>logback-classic</artifactId>
        <version>${logback.version}</version>
      </dependency>
      <dependency>
        <groupId>info.picocli</groupId>
        <artifactId>picocli</artifactId>
        <version>${picocli.version}</version>
      </dependency>
      <dependency>
        <groupId>org.snakeyaml</groupId>
        <artifactId>snakeyaml-engine</artifactId>
        <version>${snakeyaml.version}</version>
      </dependency>
      <dependency>
        <groupId>org.hdrhistogram</groupId>
        <artifactId>HdrHistogram</artifactId>
        <version>${hdrhistogram.version}</version>
      </dependency>
      <dependency>
        <groupId>org.postgresql</groupId>
        <artifactId>postgresql</artifactId>
        <version>${pgjdbc.version}</version>
        <exclusions>
          <!-- The modules declare it for the compiler alone, but the list of components would still name it. -->
          <exclusion>
            <groupId>org.checkerframework</groupId>
            <artifactId>checker-qual</artifactId>
          </exclusion>
        </exclusions>
      </dependency>
      <dependency>
        <groupId>org.assertj</groupId>
        <artifactId>assertj-core</artifactId>
        <version>${assertj.version}</version>
      </dependency>
      <dependency>
        <groupId>com.tngtech.archunit</groupId>
        <artifactId>archunit-junit6</artifactId>
        <version>${archunit.version}</version>
      </dependency>
      <dependency>
        <groupId>io.etcd</groupId>
        <artifactId>jetcd-core</artifactId>
        <version>${jetcd.version}</version>
      </dependency>
      <dependency>
        <groupId>com.code-intelligence</groupId>
        <artifactId>jazzer-junit</artifactId>
        <version>${jazzer.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <!-- Every JVM of the unit tests starts with this agent, and Jazzer uses it. Otherwise Jazzer attaches
         to its own JVM through /tmp/.java_pidPID. That fails if a killed JVM of another user has left a
         socket there, and the QUIT that it sends stops a JVM that has run raled's main program. -->
    <dependency>
      <groupId>net.bytebuddy</groupId>
      <artifactId>byte-buddy-agent</artifactId>
      <version>${byte-buddy.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <directory>${project.basedir}/${build.directory.name}</directory>
    <pluginManagement>
      <plugins>
        <!-- Empties target/lib, so that outdated jars are never installed. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-clean-plugin</artifactId>
          <version>${clean-plugin.version}</version>
          <executions>
            <execution>
              <id>clean-lib</id>
              <phase>prepare-package</phase>
              <goals>
                <goal>clean</goal>
              </goals>
              <configuration>
                <excludeDefaultDirectories>true</excludeDefaultDirectories>
                <filesets>
                  <fileset>
                    <directory>${project.build.directory}/lib</directory>
                  </fileset>
                </filesets>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-resources-plugin</artifactId>
          <version>${resources-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>${install-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>${deploy-plugin.version}</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-site-plugin</artifactId>
          <version>${site-plugin.version}</version>
        </plugin>

        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>${compiler-plugin.version}</version>
          <configuration>
            <proc>none</proc>
            <showWarnings>true</showWarnings>
            <compilerArgs>
              <!-- processing: annotations without a processor are fine. serial: RALE doesn't use Java
                   serialization. -->
              <arg>-Xlint:all,-processing,-serial</arg>
              <!-- Checks the links in Javadoc. -->
              <arg>-Xdoclint:reference</arg>
              <!-- Concatenation through invokedynamic costs milliseconds at the first use of each call
                   site, which would slow elections and every run of ralectrl. -->
              <arg>-XDstringConcat=inline</arg>
            </compilerArgs>
          </configuration>
        </plugin>

        <plugin>
          <groupId>io.github.ascopes</groupId>
          <artifactId>protobuf-maven-plugin</artifactId>
          <version>${protobuf-plugin.version}</version>
          <configuration>
            <protoc>${protobuf.version}</protoc>
            <plugins>
              <plugin kind="binary-maven">
                <groupId>io.grpc</groupId>
                <artifactId>protoc-gen-grpc-java</artifactId>
                <version>${grpc.version}</version>
                <options>@generated=omit</options>
              </plugin>
            </plugins>
            <ignoreProjectDependencies>true</ignoreProjectDependencies>
          </configuration>
        </plugin>

        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>${surefire-plugin.version}</version>
          <configuration>
            <includes>
              <include>**/*Test.java</include>
            </includes>
            <groups>${test.unit.groups}</groups>
            <forkCount>${test.forks}</forkCount>
            <reuseForks>true</reuseForks>
            <argLine>@{coverage.args} --enable-native-access=ALL-UNNAMED -Xmx1g ${test.jit.args} ${test.heap.args} "-javaagent:${test.agent}" -XX:-EnableDynamicAgentLoading</argLine>
            <systemPropertyVariables>
              <!-- The fuzz tests only replay saved inputs here, so they need no instrumentation. -->
              <jazzer.hooks>false</jazzer.hooks>
            </systemPropertyVariables>
            <trimStackTrace>false</trimStackTrace>
            <redirectTestOutputToFile>true</redirectTestOutputToFile>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-failsafe-plugin</artifactId>
          <version>${surefire-plugin.version}</version>
          <configuration>
            <includes>
              <include>**/*IT.java</include>
            </includes>
            <groups>${test.it.groups}</groups>
            <forkCount>1</forkCount>
            <reuseForks>true</reuseForks>
            <!-- The programs raise the limit on certificate chains before their first use of TLS.
                 In this JVM another test may have used TLS already. -->
            <argLine>@{coverage.args} --enable-native-access=ALL-UNNAMED -Xmx1g ${test.jit.args} -XX:+UseSerialGC -Djdk.tls.maxCertificateChainLength=32</argLine>
            <properties>
              <configurationParameters>
                junit.jupiter.execution.parallel.enabled = true
                junit.jupiter.execution.parallel.mode.default = concurrent
                junit.jupiter.execution.parallel.mode.classes.default = concurrent
                junit.jupiter.execution.parallel.config.dynamic.factor = ${test.processes.per.core}
                junit.jupiter.execution.parallel.config.dynamic.max-pool-size-factor = 1
                junit.jupiter.execution.parallel.config.executor-service = FORK_JOIN_POOL
                junit.jupiter.testclass.order.default = org.junit.jupiter.api.ClassOrderer$OrderAnnotation
              </configurationParameters>
            </properties>
            <trimStackTrace>false</trimStackTrace>
            <redirectTestOutputToFile>true</redirectTestOutputToFile>
          </configuration>
          <executions>
            <execution>
              <goals>
                <goal>integration-test</goal>
                <goal>verify</goal>
              </goals>
            </execution>
          </executions>
        </plugin>

        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-jar-plugin</artifactId>
          <version>${jar-plugin.version}</version>
          <configuration>
            <archive>
              <manifest>
                <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
              </manifest>
            </archive>
          </configuration>
        </plugin>

        <!-- The library's sources and Javadoc. They are built late to keep mvn package fast. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-source-plugin</artifactId>
          <version>${source-plugin.version}</version>
          <executions>
            <execution>
              <id>attach-sources</id>
              <phase>verify</phase>
              <goals>
                <goal>jar-no-fork</goal>
              </goals>
            </execution>
          </executions>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>${javadoc-plugin.version}</version>
          <configuration>
            <!-- Tags that would repeat the description are optional. -->
            <doclint>all,-missing</doclint>
            <failOnWarnings>${maven.compiler.failOnWarning}</failOnWarnings>
            <detectJavaApiLink>false</detectJavaApiLink>
            <notimestamp>true</notimestamp>
            <quiet>true</quiet>
          </configuration>
          <executions>
            <execution>
              <id>attach-javadoc</id>
              <phase>verify</phase>
              <goals>
                <goal>jar</goal>
              </goals>
            </execution>
          </executions>
        </plugin>

        <!-- For the programs: target/lib holds everything that the jar needs to run. -->
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>${dependency-plugin.version}</version>
          <executions>
            <execution>
              <id>copy-lib</id>
              <phase>package</phase>
              <goals>
                <goal>copy-dependencies</goal>
              </goals>
              <configuration>
                <includeScope>runtime</includeScope>
                <outputDirectory>${project.build.directory}/lib</outputDirectory>
                <overWriteSnapshots>true</overWriteSnapshots>
              </configuration>
            </execution>
          </executions>
        </plugin>

        <!-- The licenses of the jars in target/lib, for scripts/install. -->
        <plugin>
          <groupId>org.codehaus.mojo</groupId>
          <artifactId>license-maven-plugin</artifactId>
          <version>${license-plugin.version}</version>
          <executions>
            <execution>
              <id>list-licenses</id>
              <phase>package</phase>
              <goals>
                <goal>add-third-party</goal>
              </goals>
              <configuration>
                <includedScopes>compile,runtime</includedScopes>
                <excludedGroups>org\.rale</excludedGroups>
                <failOnMissing>true</failOnMissing>
                <force>true</force>
                <outputDirectory>${project.build.directory}/licenses</outputDirectory>
              </configuration>
            </execution>
          </executions>
        </plugin>

        <!-- The list of the same jars, for scripts/package. -->
        <plugin>
          <groupId>org.cyclonedx</groupId>
          <artifactId>cyclonedx-maven-plugin</artifactId>
          <version>${cyclonedx-plugin.version}</version>
          <configuration>
            <projectType>application</projectType>
            <outputFormat>json</outputFormat>
            <includeProvidedScope>false</includeProvidedScope>
            <!-- It would be the same for every commit of a version. -->
            <includeBomSerialNumber>false</includeBomSerialNumber>
            <outputReactorProjects>false</outputReactorProjects>
            <skipAttach>true</skipAttach>
          </configuration>
        </plugin>

        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-enforcer-plugin</artifactId>
          <version>${enforcer-plugin.version}</version>
          <executions>
            <execution>
              <id>enforce</id>
              <goals>
                <goal>enforce</goal>
              </goals>
              <configuration>
                <rules>
                  <requireJavaVersion>
                    <version>[25,)</version>
                  </requireJavaVersion>
                  <requireMavenVersion>
                    <version>[3.10,)</version>
                  </requireMavenVersion>
                  <dependencyConvergence />
                  <banDuplicatePomDependencyVersions />
                  <requirePluginVersions />
                </rules>
              </configuration>
            </execution>
          </executions>
        </plugin>

        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>${spotless-plugin.version}</version>
          <configuration>
            <lineEndings>UNIX</lineEndings>
            <java>
              <!-- Also sorts imports and removes the unused ones. -->
              <googleJavaFormat>
                <version>${google-java-format.version}</version>
                <reflowLongStrings>true</reflowLongStrings>
              </googleJavaFormat>
            </java>
          </configuration>
        </plugin>
        <plugin>
          <groupId>org.jacoco</groupId>
          <artifactId>jacoco-maven-plugin</artifactId>
          <version>${jacoco-plugin.version}</version>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-enforcer-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- The tags apply unless -Dtest names a class, which then runs whole. -->
    <profile>
      <id>unit-tiers</id>
      <activation>
        <property>
          <name>!test</name>
        </property>
      </activation>
      <properties>
        <test.unit.groups>${test.unit.tags}</test.unit.groups>
      </properties>
    </profile>

    <!-- Likewise, a class named with -Dit.test runs whole. scripts/lab/test runs the tag "laboratory". -->
    <profile>
      <id>integration-tiers</id>
      <activation>
        <property>
          <name>!it.test</name>
        </property>
      </activation>
      <properties>
        <test.it.groups>(${test.it.tags}) &amp; !laboratory</test.it.groups>
      </properties>
    </profile>

    <!-- Each test belongs to exactly one of plain mvn verify, -Pslow-tests and -Prelease-tests. -->
    <profile>
      <id>slow-tests</id>
      <properties>
        <test.unit.tags>slow &amp; !release</test.unit.tags>
        <test.it.tags>!smoke &amp; !release</test.it.tags>
        <test.hint.skip>true</test.hint.skip>
        <maven.javadoc.skip>true</maven.javadoc.skip>
      </properties>
    </profile>

    <!-- The canaries are a separate part of the release check. -->
    <profile>
      <id>release-tests</id>
      <properties>
        <test.unit.tags>release &amp; !canary</test.unit.tags>
        <test.it.tags>release</test.it.tags>
        <test.hint.skip>true</test.hint.skip>
        <maven.javadoc.skip>true</maven.javadoc.skip>
      </properties>
    </profile>

    <profile>
      <id>all-tests</id>
      <properties>
        <test.unit.tags>any() | none()</test.unit.tags>
        <test.it.tags>any() | none()</test.it.tags>
        <test.hint.skip>true</test.hint.skip>
      </properties>
    </profile>

    <!-- scripts/check runs mvn compile -Pstatic-checks: Error Prone and NullAway, on the main code. With a
         directory of its own, it never takes unchecked classes for up to date, and can run beside the tests. -->
    <profile>
      <id>static-checks</id>
      <properties>
        <build.directory.name>target/checked</build.directory.name>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.children="append">
                    <arg>-XDcompilePolicy=simple</arg>
                    <arg>--should-stop=ifError=FLOW</arg>
                    <arg>-XDaddTypeAnnotationsToSymbol=true</arg>
                    <arg>-Xplugin:ErrorProne ${errorprone.args} -Xep:NullAway:ERROR -XepOpt:NullAway:AnnotatedPackages=org.rale ${errorprone.module.args}</arg>
                  </compilerArgs>
                  <annotationProcessorPaths>
                    <path>
                      <groupId>com.google.errorprone</groupId>
                      <artifactId>error_prone_core</artifactId>
                      <version>${errorprone.version}</version>
                    </path>
                    <path>
                      <groupId>com.uber.nullaway</groupId>
                      <artifactId>nullaway</artifactId>
                      <version>${nullaway.version}</version>
                    </path>
                  </annotationProcessorPaths>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- mvn package -Dquick builds only the programs, and compiles no tests. -->
    <profile>
      <id>quick</id>
      <activation>
        <property>
          <name>quick</name>
        </property>
      </activation>
      <properties>
        <skipTests>true</skipTests>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution>
                <id>default-compile</id>
                <configuration>
                  <compilerArgs combine.self="override">
                    <arg>-XDstringConcat=inline</arg>
                  </compilerArgs>
                </configuration>
              </execution>
              <!-- Unlike maven.test.skip, this leaves the test jar that the other modules depend on. -->
              <execution>
                <id>default-testCompile</id>
                <phase>none</phase>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>

    <!-- Each javac brings new warnings. They are shown, but only those of Java 25, the version we
         build for, stop the build. -->
    <profile>
      <id>newer-javac</id>
      <activation>
        <jdk>[26,)</jdk>
      </activation>
      <properties>
        <maven.compiler.failOnWarning>false</maven.compiler.failOnWarning>
      </properties>
    </profile>

    <!-- mvn -Pcoverage verify; the report is in each module's target/site/jacoco. -->
    <profile>
      <id>coverage</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.jacoco</groupId>
            <artifactId>jacoco-maven-plugin</artifactId>
            <executions>
              <execution>
                <goals>
                  <goal>prepare-agent</goal>
                </goals>
                <configuration>
                  <propertyName>coverage.args</propertyName>
                </configuration>
              </execution>
              <execution>
                <id>report</id>
                <phase>verify</phase>
                <goals>
                  <goal>report</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
