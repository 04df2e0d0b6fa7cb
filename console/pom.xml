<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.leasefs</groupId><artifactId>leasefs</artifactId><version>0.8.0</version></parent>
  <artifactId>leasefs-console</artifactId>
  <description>The web console, which a master serves when this module is on its class path.</description>

  <dependencies>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-client</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-server</artifactId></dependency>
    <!-- The later WebJars, up to 10.28.0, have CVE-2026-22028. Preact fixed it in 10.28.2, which has no WebJar. -->
    <dependency>
      <groupId>org.webjars.npm</groupId><artifactId>preact</artifactId><version>10.26.4</version><scope>runtime</scope>
    </dependency>
  </dependencies>
</project>
