<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.leasefs</groupId><artifactId>leasefs</artifactId><version>0.8.0</version></parent>
  <artifactId>leasefs-fuse</artifactId>
  <description>The mount, which serves a cluster to the Linux kernel through libfuse 3.</description>

  <dependencies>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-client</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-server</artifactId></dependency>
  </dependencies>
</project>
