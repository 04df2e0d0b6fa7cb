<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.leasefs</groupId>
  <artifactId>leasefs</artifactId>
  <version>0.8.0</version>
  <packaging>pom</packaging>

  <modules>
    <module>proto</module>
    <module>common</module>
    <module>client</module>
    <module>mirror</module>
    <module>cli</module>
    <module>simulator/disk</module>
    <module>server</module>
    <module>master</module>
    <module>chunkserver</module>
    <module>simulator</module>
    <module>console</module>
    <module>testkit</module>
    <module>hadoop</module>
    <module>fuse</module>
    <module>csi</module>
    <module>s3</module>
    <module>tools</module>
    <module>cluster</module>
  </modules>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <!-- One fixed time stamp makes the jars byte for byte the same on every build. -->
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <!-- Bytecode and API level of a module; proto, common and client override it with 17. -->
    <java.release>25</java.release>
    <!-- Container tests run in the profile "containers" only, and alone; with them the commands of the
         README and the tutorial, which take two minutes. -->
    <integration.tests>**/*IT.java</integration.tests>
    <integration.tests.left.out>**/*ContainersIT.java,**/ReadmeIT.java</integration.tests.left.out>
    <!-- Tests with these tags run only in the profile of the same name. -->
    <groups/>
    <excludedGroups>slow | planted | torture | spark | distcp</excludedGroups>
    <!-- Each class's output goes to target/*-reports/CLASS-output.txt. The console shows failures and totals. -->
    <maven.test.redirectTestOutputToFile>true</maven.test.redirectTestOutputToFile>
    <surefire.printSummary>false</surefire.printSummary>
    <!-- The JDK for the tests of common and client, and for Hadoop in the connector's tests. CI sets it to 17, the oldest that they support. -->
    <client.test.jdk>${java.home}</client.test.jdk>
    <!-- JVM flags for tests. A module that is tested on 17 must override those that only 25 knows. -->
    <test.jvm.args>-XX:TieredStopAtLevel=1 -XX:MetaspaceSize=256m -XX:ReservedCodeCacheSize=256m -XX:+UseParallelGC -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow</test.jvm.args>

    <gson.version>2.15.0</gson.version>
    <hadoop.version>3.5.0</hadoop.version>
    <grpc.version>1.86.0</grpc.version>
    <!-- Its BOM also sets the version of netty-tcnative. -->
    <netty.version>4.2.22.Final</netty.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <protobuf.version>4.37.1</protobuf.version>
    <guava.version>33.8.0-jre</guava.version>
    <ratis.version>3.3.1</ratis.version>
    <fastutil.version>8.5.19</fastutil.version>
    <picocli.version>4.7.7</picocli.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <jspecify.version>1.0.1</jspecify.version>
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <!-- JUnit 5, because programs with that version use the testkit's extension. -->
    <junit.version>5.14.4</junit.version>
    <commonmark.version>0.33.0</commonmark.version>
    <archunit.version>1.5.1</archunit.version>
    <assertj.version>3.27.7</assertj.version>
    <testcontainers.version>2.0.5</testcontainers.version>
    <jimfs.version>1.3.2</jimfs.version>
    <snakeyaml.version>3.2</snakeyaml.version>
    <micrometer.version>1.18.1</micrometer.version>
    <jmh.version>1.37</jmh.version>
    <googlejavaformat.version>2.0.0</googlejavaformat.version>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.grpc</groupId><artifactId>grpc-bom</artifactId><version>${grpc.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-bom</artifactId><version>${protobuf.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${netty.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.google.guava</groupId><artifactId>guava</artifactId><version>${guava.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-server</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-grpc</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>org.apache.ratis</groupId><artifactId>ratis-client</artifactId><version>${ratis.version}</version></dependency>
      <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId><version>${gson.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>it.unimi.dsi</groupId><artifactId>fastutil-core</artifactId><version>${fastutil.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>jul-to-slf4j</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>org.commonmark</groupId><artifactId>commonmark</artifactId><version>${commonmark.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><version>${archunit.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-proto</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-common</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-client</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-master</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-chunkserver</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-mirror</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-simulator-disk</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-simulator</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-console</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-testkit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-tools</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-s3</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-fuse</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-csi</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId><version>${snakeyaml.version}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-registry-prometheus</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><version>${testcontainers.version}</version></dependency>
      <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><version>${jimfs.version}</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>${assertj.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <!-- What every module tests with. -->
  <dependencies>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin>
          <artifactId>maven-jar-plugin</artifactId><version>3.5.1</version>
          <configuration>
            <archive><manifest><addDefaultImplementationEntries>true</addDefaultImplementationEntries></manifest></archive>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-source-plugin</artifactId><version>3.5.0</version>
          <executions><execution><phase>verify</phase><goals><goal>jar-no-fork</goal></goals></execution></executions>
        </plugin>
        <plugin>
          <artifactId>maven-javadoc-plugin</artifactId><version>3.12.0</version>
          <configuration>
            <release>${java.release}</release>
            <doclint>reference</doclint>
            <quiet>true</quiet>
            <detectJavaApiLink>false</detectJavaApiLink>
            <detectOfflineLinks>false</detectOfflineLinks>
            <additionalJOption>-J-XX:TieredStopAtLevel=1</additionalJOption>
          </configuration>
          <executions><execution><phase>verify</phase><goals><goal>jar</goal></goals></execution></executions>
        </plugin>
        <plugin><artifactId>maven-antrun-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-assembly-plugin</artifactId><version>3.8.0</version></plugin>
        <plugin><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-site-plugin</artifactId><version>3.22.0</version></plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId><artifactId>protobuf-maven-plugin</artifactId><version>5.1.14</version>
          <configuration>
            <protoc>${protobuf.version}</protoc>
            <sourceDirectories><sourceDirectory>${project.basedir}/src/main/protobuf</sourceDirectory></sourceDirectories>
            <plugins>
              <plugin kind="binary-maven">
                <groupId>io.grpc</groupId><artifactId>protoc-gen-grpc-java</artifactId><version>${grpc.version}</version>
                <options>@generated=omit</options>
              </plugin>
            </plugins>
          </configuration>
          <executions><execution><goals><goal>generate</goal></goals></execution></executions>
        </plugin>
      </plugins>
    </pluginManagement>

    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId><version>3.8.0</version>
        <executions>
          <execution>
            <id>jvm-of-maven</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion>
                  <version>[25,26)</version>
                  <message>Maven runs on Java ${java.version}, but LeaseFS needs JDK 25: set JAVA_HOME to it.</message>
                </requireJavaVersion>
                <requireMavenVersion>
                  <version>[3.10,)</version>
                  <message>This is Maven ${maven.version}, but LeaseFS needs 3.10 or later: install it from maven.apache.org.</message>
                </requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>

      <plugin>
        <artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version>
        <configuration>
          <release>${java.release}</release>
          <parameters>true</parameters>
          <showWarnings>true</showWarnings>
          <compilerArgs>
            <arg>-Xlint:all,-processing,-serial,-classfile,-options</arg>
            <arg>-Werror</arg>
          </compilerArgs>
        </configuration>
      </plugin>

      <plugin>
        <artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version>
        <configuration>
          <argLine>${test.jvm.args}</argLine>
          <!-- As bin/leasefs sets it: tests use file names that are not ASCII. -->
          <environmentVariables><LC_ALL>C.UTF-8</LC_ALL></environmentVariables>
          <trimStackTrace>false</trimStackTrace>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId><version>3.7.0</version>
        <configuration>
          <argLine>${test.jvm.args}</argLine>
          <forkCount>1</forkCount>
          <includes><include>${integration.tests}</include></includes>
          <excludes><exclude>${integration.tests.left.out}</exclude></excludes>
          <trimStackTrace>false</trimStackTrace>
        </configuration>
        <executions><execution><goals><goal>integration-test</goal><goal>verify</goal></goals></execution></executions>
      </plugin>

      <!-- "mvn verify" checks the format, and "mvn spotless:apply" corrects it. -->
      <plugin>
        <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version>
        <configuration>
          <java>
            <includes><include>src/*/java/**/*.java</include></includes>
            <googleJavaFormat><version>${googlejavaformat.version}</version></googleJavaFormat>
            <removeUnusedImports/>
          </java>
        </configuration>
        <executions><execution><phase>verify</phase><goals><goal>check</goal></goals></execution></executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- Error Prone and NullAway, which take most of the compile time. They see only what is compiled, so use "clean".
         .mvn/jvm.config opens the compiler's packages to them. -->
    <profile>
      <id>lint</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgument>-Xplugin:ErrorProne -XepDisableWarningsInGeneratedCode -XepExcludedPaths:.*/generated-sources/.* -Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true -XepOpt:NullAway:JSpecifyMode=true</compilerArgument>
              <!-- Tests are linted but not checked for nullness. -->
              <testCompilerArgument>-Xplugin:ErrorProne -Xep:NullAway:OFF</testCompilerArgument>
              <compilerArgs combine.children="append">
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
                <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
              </annotationProcessorPaths>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- Tests on the real image: they need a Docker engine (DOCKER_HOST) that holds leasefs:latest; see .ci/run. -->
    <profile>
      <id>containers</id>
      <properties>
        <integration.tests>**/*ContainersIT.java,**/ReadmeIT.java</integration.tests>
        <integration.tests.left.out>none</integration.tests.left.out>
      </properties>
      <build>
        <plugins>
          <plugin><artifactId>maven-surefire-plugin</artifactId><configuration><skipTests>true</skipTests></configuration></plugin>
          <plugin>
            <artifactId>maven-failsafe-plugin</artifactId>
            <configuration>
              <environmentVariables>
                <!-- Local images only, published on loopback; CI removes what a killed run leaves behind with the engine itself. -->
                <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
                <TESTCONTAINERS_HOST_OVERRIDE>127.0.0.1</TESTCONTAINERS_HOST_OVERRIDE>
              </environmentVariables>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- Longer tests on real processes: upgrade, scale, resource limits. -->
    <profile>
      <id>slow</id>
      <properties>
        <groups>slow</groups>
        <excludedGroups/>
        <surefire.printSummary>true</surefire.printSummary>
      </properties>
    </profile>
    <!-- The simulator must find every bug in simulator/src/test/planted. This takes minutes. -->
    <profile>
      <id>planted</id>
      <properties>
        <groups>planted</groups>
        <excludedGroups/>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
      </properties>
    </profile>
    <!-- An hour of faults on real processes; -Dleasefs.torture=10m takes less, -Dleasefs.torture.seed=7 selects other faults. -->
    <profile>
      <id>torture</id>
      <properties>
        <groups>torture</groups>
        <excludedGroups/>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
      </properties>
    </profile>
    <!-- Spark on 1 GiB of Parquet while a primary is killed; -Dspark.mib=256 takes less. -->
    <profile>
      <id>spark</id>
      <modules><module>hadoop/runtimes/spark</module></modules>
      <properties>
        <groups>spark</groups>
        <excludedGroups/>
        <maven.test.redirectTestOutputToFile>false</maven.test.redirectTestOutputToFile>
        <maven.javadoc.skip>true</maven.javadoc.skip>
      </properties>
    </profile>
    <!-- DistCp between HDFS and LeaseFS. -->
    <profile>
      <id>distcp</id>
      <modules><module>hadoop/runtimes/hdfs</module></modules>
      <properties>
        <groups>distcp</groups>
        <excludedGroups/>
        <maven.javadoc.skip>true</maven.javadoc.skip>
      </properties>
    </profile>
  </profiles>
</project>
