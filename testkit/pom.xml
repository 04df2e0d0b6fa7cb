<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.leasefs</groupId><artifactId>leasefs</artifactId><version>0.8.0</version></parent>
  <artifactId>leasefs-testkit</artifactId>
  <description>A mini-cluster of real processes, and a JUnit 5 extension that starts one.</description>

  <dependencies>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-client</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-master</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-chunkserver</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><artifactId>maven-source-plugin</artifactId></plugin>
      <plugin><artifactId>maven-javadoc-plugin</artifactId></plugin>
    </plugins>
  </build>
</project>
