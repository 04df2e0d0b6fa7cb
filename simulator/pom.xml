<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.leasefs</groupId><artifactId>leasefs</artifactId><version>0.8.0</version></parent>
  <artifactId>leasefs-simulator</artifactId>
  <description>Deterministic simulation of a whole cluster, and history checkers.</description>

  <properties>
    <forkCount>2</forkCount>
    <!-- CI runs this module's tests in the background, after the build. -->
    <simulator.tests.skip>false</simulator.tests.skip>
    <skipTests>${simulator.tests.skip}</skipTests>
  </properties>

  <dependencies>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-client</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-mirror</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-master</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-chunkserver</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-simulator-disk</artifactId></dependency>
    <dependency>
      <groupId>net.bytebuddy</groupId><artifactId>byte-buddy-agent</artifactId><version>1.18.18</version>
      <scope>test</scope>
    </dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
