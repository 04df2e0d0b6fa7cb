<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.leasefs</groupId><artifactId>leasefs</artifactId><version>0.8.0</version><relativePath>../..</relativePath></parent>
  <artifactId>leasefs-simulator-disk</artifactId>
  <description>The simulator's disk. It is a separate artifact because the servers' unit tests use it too.</description>

  <dependencies>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-common</artifactId></dependency>
  </dependencies>
</project>
