<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.leasefs</groupId><artifactId>leasefs</artifactId><version>0.8.0</version></parent>
  <artifactId>leasefs-csi</artifactId>
  <description>The Container Storage Interface driver, which provides volumes to Kubernetes.</description>

  <dependencies>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-cli</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-fuse</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-server</artifactId></dependency>
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>compile</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><groupId>io.github.ascopes</groupId><artifactId>protobuf-maven-plugin</artifactId></plugin>
      <!-- The code from protoc falls through in switches. Error Prone checks ours for that. -->
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration><compilerArgs combine.children="append"><arg>-Xlint:-fallthrough</arg></compilerArgs></configuration>
      </plugin>
    </plugins>
  </build>
</project>
