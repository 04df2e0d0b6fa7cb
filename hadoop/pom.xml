<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.leasefs</groupId><artifactId>leasefs</artifactId><version>0.1.0-SNAPSHOT</version></parent>
  <artifactId>leasefs-hadoop</artifactId>
  <description>The Hadoop file system for leasefs:// URIs.</description>

  <properties>
    <java.release>17</java.release>
    <!-- The testkit needs Java 25. -->
    <maven.compiler.testRelease>25</maven.compiler.testRelease>
    <hadoop.version>3.5.0</hadoop.version>
  </properties>

  <dependencies>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-client</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><classifier>linux-x86_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-api</artifactId><version>${hadoop.version}</version><scope>provided</scope></dependency>
  </dependencies>

  <profiles>
    <!-- A build with -Dmaven.test.skip downloads none of this. -->
    <profile>
      <id>test-dependencies</id>
      <activation><property><name>maven.test.skip</name><value>!true</value></property></activation>
      <dependencies>
        <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-testkit</artifactId><scope>test</scope></dependency>
        <dependency><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-runtime</artifactId><version>${hadoop.version}</version><scope>test</scope></dependency>
        <!-- The contract suites, followed by the libraries that they use. -->
        <dependency>
          <groupId>org.apache.hadoop</groupId><artifactId>hadoop-common</artifactId><version>${hadoop.version}</version>
          <type>test-jar</type><scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
        <dependency><groupId>ch.qos.reload4j</groupId><artifactId>reload4j</artifactId><version>1.2.22</version><scope>test</scope></dependency>
        <dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId><version>2.20.0</version><scope>test</scope></dependency>
        <dependency><groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId><version>3.18.0</version><scope>test</scope></dependency>
        <dependency><groupId>org.mockito</groupId><artifactId>mockito-core</artifactId><version>4.11.0</version><scope>test</scope></dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
