<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.leasefs</groupId><artifactId>leasefs</artifactId><version>0.8.0</version></parent>
  <artifactId>leasefs-tools</artifactId>
  <description>Demos, benchmarks, the torture test and the simulate command.</description>

  <dependencies>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-client</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-master</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-chunkserver</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-cli</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-mirror</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-s3</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-fuse</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-simulator</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-testkit</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>compile</scope></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <!-- Compiles the comparison with HDFS, which tools/benchmarks/compare-hdfs runs. -->
    <dependency>
      <groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-api</artifactId><version>${hadoop.version}</version><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>
</project>
