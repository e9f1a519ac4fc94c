<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.rale</groupId>
    <artifactId>rale-parent</artifactId>
    <version>0.10.0</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <!-- No module of the build: scripts/lab/mutate asks it for a class path. -->
  <artifactId>mutation</artifactId>
  <packaging>pom</packaging>
  <name>mutation</name>
  <description>PIT, for scripts/lab/mutate.</description>

  <properties>
    <pitest.version>1.30.2</pitest.version>
    <pitest-junit.version>1.2.3</pitest-junit.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.pitest</groupId>
      <artifactId>pitest-command-line</artifactId>
      <version>${pitest.version}</version>
    </dependency>
    <dependency>
      <groupId>org.pitest</groupId>
      <artifactId>pitest-junit5-plugin</artifactId>
      <version>${pitest-junit.version}</version>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
    </dependency>
  </dependencies>
</project>
