<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.leasefs</groupId><artifactId>leasefs</artifactId><version>0.8.0</version></parent>
  <artifactId>leasefs-hadoop</artifactId>
  <description>The Hadoop file system for leasefs:// URIs.</description>

  <properties>
    <java.release>17</java.release>
    <!-- -Dshade.skip keeps the shaded jar of an earlier build. -->
    <shade.skip>false</shade.skip>
    <!-- The testkit needs Java 25. -->
    <maven.compiler.testRelease>25</maven.compiler.testRelease>
    <!-- Hadoop's suites are compiled against this version; later ones are not binary compatible. -->
    <assertj.version>3.12.2</assertj.version>
  </properties>

  <dependencies>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-client</artifactId></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <!-- gRPC needs it. Declared here so that test dependencies do not change its place in the shaded jar. -->
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><classifier>linux-x86_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-api</artifactId><version>${hadoop.version}</version><scope>provided</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- Hadoop loads the service provider whatever the scheme, so it must load on Java 8. -->
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <executions>
          <execution>
            <id>default-compile</id>
            <configuration><excludes><exclude>**/LeaseFileSystemLoader.java</exclude></excludes></configuration>
          </execution>
          <execution>
            <id>service-provider</id>
            <goals><goal>compile</goal></goals>
            <configuration>
              <release>8</release>
              <includes><include>**/LeaseFileSystemLoader.java</include></includes>
              <!-- Without Error Prone: it reads the package's JSpecify annotation, which needs Java 9. -->
              <compilerArgument>-Xlint:all,-options,-classfile</compilerArgument>
              <compilerArgs combine.self="override"/>
              <proc>none</proc>
              <implicit>none</implicit>
              <createMissingPackageInfoClass>false</createMissingPackageInfoClass>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-shade-plugin</artifactId><version>3.6.2</version>
        <executions>
          <execution>
            <goals><goal>shade</goal></goals>
            <configuration>
              <skip>${shade.skip}</skip>
              <shadedArtifactAttached>true</shadedArtifactAttached>
              <createDependencyReducedPom>false</createDependencyReducedPom>
              <artifactSet>
                <!-- Hadoop provides SLF4J; the rest are annotations. -->
                <excludes>
                  <exclude>org.slf4j:*</exclude>
                  <exclude>*:*annotations</exclude>
                  <exclude>*:jspecify</exclude>
                  <exclude>*:jsr305</exclude>
                </excludes>
              </artifactSet>
              <filters>
                <filter>
                  <artifact>*:*</artifact>
                  <includes>
                    <include>com/**</include>
                    <include>io/**</include>
                    <include>org/snakeyaml/**</include>
                    <include>META-INF/license/*</include>
                    <include>META-INF/native/*.so</include>
                    <include>META-INF/services/io.*</include>
                    <include>META-INF/services/org.apache.hadoop.*</include>
                  </includes>
                </filter>
                <filter>
                  <artifact>*:proto-google-common-protos</artifact>
                  <includes><include>com/google/rpc/*</include></includes>
                </filter>
              </filters>
              <relocations>
                <relocation><pattern>com.google.</pattern><shadedPattern>io.leasefs.shaded.com.google.</shadedPattern></relocation>
                <relocation><pattern>io.grpc.</pattern><shadedPattern>io.leasefs.shaded.io.grpc.</shadedPattern></relocation>
                <relocation><pattern>io.netty.</pattern><shadedPattern>io.leasefs.shaded.io.netty.</shadedPattern></relocation>
                <relocation><pattern>io.perfmark.</pattern><shadedPattern>io.leasefs.shaded.io.perfmark.</shadedPattern></relocation>
                <relocation><pattern>org.snakeyaml.</pattern><shadedPattern>io.leasefs.shaded.org.snakeyaml.</shadedPattern></relocation>
                <!-- An application may use its own version of the client library. -->
                <relocation><pattern>io.leasefs.client.</pattern><shadedPattern>io.leasefs.shaded.client.</shadedPattern></relocation>
                <relocation><pattern>io.leasefs.common.</pattern><shadedPattern>io.leasefs.shaded.common.</shadedPattern></relocation>
                <relocation><pattern>io.leasefs.proto.</pattern><shadedPattern>io.leasefs.shaded.proto.</shadedPattern></relocation>
                <!-- Netty derives the names of its native libraries from its package. -->
                <relocation><pattern>META-INF/native/libnetty</pattern><shadedPattern>META-INF/native/libio_leasefs_shaded_netty</shadedPattern></relocation>
              </relocations>
              <transformers>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/LICENSE</resource><file>${project.basedir}/../LICENSE</file>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/NOTICE</resource><file>${project.basedir}/src/shaded/NOTICE</file>
                </transformer>
                <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                  <resource>META-INF/license/LICENSE.protobuf.txt</resource><file>${project.basedir}/src/shaded/LICENSE.protobuf.txt</file>
                </transformer>
              </transformers>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <forkCount>2</forkCount>
          <systemPropertyVariables>
            <shaded.jar>${project.build.directory}/${project.build.finalName}-shaded.jar</shaded.jar>
            <hadoop.java.home>${client.test.jdk}</hadoop.java.home>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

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
        <dependency><groupId>ch.qos.reload4j</groupId><artifactId>reload4j</artifactId><version>1.2.27</version><scope>test</scope></dependency>
        <dependency><groupId>commons-codec</groupId><artifactId>commons-codec</artifactId><version>1.23.0</version><scope>test</scope></dependency>
        <dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId><version>2.22.0</version><scope>test</scope></dependency>
        <dependency><groupId>org.apache.commons</groupId><artifactId>commons-lang3</artifactId><version>3.22.0</version><scope>test</scope></dependency>
        <dependency><groupId>org.mockito</groupId><artifactId>mockito-core</artifactId><version>5.25.0</version><scope>test</scope></dependency>
      </dependencies>
      <build>
        <plugins>
          <!-- The class path of "hadoop fs" in FsShellIT, with Hadoop's own version of SLF4J. -->
          <plugin>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <phase>pre-integration-test</phase><goals><goal>copy</goal></goals>
                <configuration>
                  <outputDirectory>${project.build.directory}/hadoop-client</outputDirectory>
                  <stripVersion>true</stripVersion><overWriteReleases>true</overWriteReleases>
                  <artifactItems>
                    <artifactItem><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-api</artifactId></artifactItem>
                    <artifactItem><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-runtime</artifactId></artifactItem>
                    <artifactItem><groupId>commons-logging</groupId><artifactId>commons-logging</artifactId><version>1.4.0</version></artifactItem>
                    <artifactItem><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>1.7.36</version></artifactItem>
                  </artifactItems>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- The older versions of Hadoop for HadoopVersionsIT. -->
    <profile>
      <id>slow</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-dependency-plugin</artifactId>
            <executions>
              <execution>
                <id>older-hadoop</id>
                <phase>pre-integration-test</phase><goals><goal>copy</goal></goals>
                <configuration>
                  <stripVersion>true</stripVersion>
                  <artifactItems>
                    <artifactItem><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-api</artifactId><version>3.3.4</version><outputDirectory>${project.build.directory}/hadoop-3.3.4</outputDirectory></artifactItem>
                    <artifactItem><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-runtime</artifactId><version>3.3.4</version><outputDirectory>${project.build.directory}/hadoop-3.3.4</outputDirectory></artifactItem>
                    <artifactItem><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-api</artifactId><version>3.4.0</version><outputDirectory>${project.build.directory}/hadoop-3.4.0</outputDirectory></artifactItem>
                    <artifactItem><groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-runtime</artifactId><version>3.4.0</version><outputDirectory>${project.build.directory}/hadoop-3.4.0</outputDirectory></artifactItem>
                  </artifactItems>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- These two only order the build: the tests run the runtime's jars in other processes. -->
    <profile>
      <id>spark</id>
      <dependencies>
        <dependency>
          <groupId>io.leasefs</groupId><artifactId>leasefs-spark-runtime</artifactId><version>1</version>
          <type>pom</type><scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <id>distcp</id>
      <dependencies>
        <dependency>
          <groupId>io.leasefs</groupId><artifactId>leasefs-hdfs-runtime</artifactId><version>1</version>
          <type>pom</type><scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
