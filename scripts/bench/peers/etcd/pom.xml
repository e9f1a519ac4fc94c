<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>org.rale</groupId>
    <artifactId>rale-parent</artifactId>
    <version>0.10.0</version>
    <relativePath>../../../../pom.xml</relativePath>
  </parent>

  <!-- No module of the build: scripts/bench/compare asks it for a class path. -->
  <artifactId>load-etcd</artifactId>
  <packaging>pom</packaging>
  <name>load-etcd</name>
  <description>The client of etcd in scripts/bench/compare.</description>

  <dependencies>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
    </dependency>
  </dependencies>
</project>
