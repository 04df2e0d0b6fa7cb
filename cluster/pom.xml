<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.leasefs</groupId><artifactId>leasefs</artifactId><version>0.7.0</version></parent>
  <artifactId>leasefs-cluster</artifactId>

  <properties>
    <!-- Cluster tests mostly wait for leases and processes, so two JVMs share them. -->
    <forkCount>2</forkCount>
    <!-- This starts UpgradeTest, the longest, among the first. -->
    <surefire.runOrder>alphabetical</surefire.runOrder>
    <deb.architecture>${os.arch}</deb.architecture>
    <jlink>jlink</jlink>
    <maven.build.timestamp.format>yyyyMMddHHmmss</maven.build.timestamp.format>
  </properties>

  <dependencies>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-client</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-master</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-chunkserver</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-cli</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-tools</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-s3</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-fuse</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-csi</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-console</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-testkit</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId></dependency>
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>compile</scope></dependency>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport-native-epoll</artifactId><classifier>linux-x86_64</classifier><scope>runtime</scope></dependency>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.commonmark</groupId><artifactId>commonmark</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit-junit5</artifactId><scope>test</scope></dependency>
    <!-- Only orders the build: the distribution ships the connector's shaded jar, outside lib/. -->
    <dependency>
      <groupId>io.leasefs</groupId><artifactId>leasefs-hadoop</artifactId><version>${project.version}</version>
      <type>pom</type><scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- A checksum of the project's jars, which identifies their start-up caches. The assembly includes it. -->
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>build-id</id><phase>package</phase><goals><goal>run</goal></goals>
            <configuration>
              <target>
                <!-- Jars of an earlier build must not stay on the class path. -->
                <delete quiet="true"><fileset dir="${project.build.directory}/dist" includes="lib/*.jar hadoop/*.jar"/></delete>
                <checksum algorithm="SHA-256" todir="${project.build.directory}/checksums" totalproperty="build.id"
                          forceoverwrite="true">
                  <fileset dir="${project.basedir}/.."
                           includes="*/target/leasefs-*-${project.version}.jar simulator/disk/target/leasefs-*-${project.version}.jar"/>
                </checksum>
                <echo file="${project.build.directory}/build-id" message="${build.id}${line.separator}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <!-- The distribution: target/dist unpacked, target/leasefs-VERSION.tar.gz as one file. -->
      <plugin>
        <artifactId>maven-assembly-plugin</artifactId>
        <configuration>
          <appendAssemblyId>false</appendAssemblyId>
          <attach>false</attach>
          <!-- Fixed owners keep the tarball reproducible. -->
          <overrideUid>0</overrideUid><overrideUserName>root</overrideUserName>
          <overrideGid>0</overrideGid><overrideGroupName>root</overrideGroupName>
          <tarLongFileMode>posix</tarLongFileMode>
        </configuration>
        <executions>
          <execution>
            <id>dist</id><phase>package</phase><goals><goal>single</goal></goals>
            <configuration>
              <finalName>dist</finalName>
              <descriptors><descriptor>src/assembly/dist.xml</descriptor></descriptors>
            </configuration>
          </execution>
          <execution>
            <id>tarball</id><phase>package</phase><goals><goal>single</goal></goals>
            <configuration>
              <finalName>leasefs-${project.version}</finalName>
              <descriptors><descriptor>src/assembly/tarball.xml</descriptor></descriptors>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- RestoreModelTest uses the Hadoop connector. A build with -Dmaven.test.skip downloads none of this. -->
    <profile>
      <id>test-dependencies</id>
      <activation><property><name>maven.test.skip</name><value>!true</value></property></activation>
      <dependencies>
        <dependency>
          <groupId>io.leasefs</groupId><artifactId>leasefs-hadoop</artifactId><version>${project.version}</version><scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
        <dependency>
          <groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-api</artifactId><version>${hadoop.version}</version><scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
        <dependency>
          <groupId>org.apache.hadoop</groupId><artifactId>hadoop-client-runtime</artifactId><version>${hadoop.version}</version><scope>test</scope>
          <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
        </dependency>
      </dependencies>
    </profile>
    <!-- target/leasefs-VERSION-with-runtime.tar.gz and target/leasefs-VERSION.deb: the distribution with a Java runtime
         for this machine's platform. -->
    <profile>
      <id>runtime</id>
      <build>
        <plugins>
          <!-- jlink refuses to overwrite its output. -->
          <plugin>
            <artifactId>maven-clean-plugin</artifactId>
            <executions>
              <execution>
                <id>old-runtime</id><phase>initialize</phase><goals><goal>clean</goal></goals>
                <configuration>
                  <excludeDefaultDirectories>true</excludeDefaultDirectories>
                  <filesets><fileset><directory>${project.build.directory}/runtime</directory></fileset></filesets>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <!-- Takes jlink from the toolchain, which is JDK 25. -->
          <plugin>
            <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.6.4</version>
            <executions>
              <execution>
                <id>jlink</id><phase>prepare-package</phase><goals><goal>exec</goal></goals>
                <configuration>
                  <executable>${jlink}</executable>
                  <arguments>
                    <argument>@src/assembly/jlink.args</argument>
                    <argument>--output</argument><argument>${project.build.directory}/runtime</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-assembly-plugin</artifactId>
            <executions>
              <execution>
                <id>with-runtime</id><phase>package</phase><goals><goal>single</goal></goals>
                <configuration>
                  <finalName>leasefs-${project.version}</finalName>
                  <appendAssemblyId>true</appendAssemblyId>
                  <descriptors><descriptor>src/assembly/runtime.xml</descriptor></descriptors>
                </configuration>
              </execution>
            </executions>
          </plugin>
          <plugin>
            <groupId>org.vafer</groupId><artifactId>jdeb</artifactId><version>1.15</version>
            <executions>
              <execution>
                <id>deb</id><phase>package</phase><goals><goal>jdeb</goal></goals>
                <configuration>
                  <deb>${project.build.directory}/leasefs-${project.version}.deb</deb>
                  <controlDir>${project.basedir}/../deploy/debian/control</controlDir>
                  <attach>false</attach>
                  <!-- The time of the build replaces SNAPSHOT, so that apt takes a later build for an upgrade. -->
                  <snapshotExpand>true</snapshotExpand>
                  <snapshotTemplate>${maven.build.timestamp}</snapshotTemplate>
                  <dataSet>
                    <data>
                      <type>directory</type><src>${project.build.directory}/dist</src>
                      <excludes>bin/*,lib/aot*/**,lib/.aot.lock</excludes>
                      <mapper><type>perm</type><prefix>/opt/leasefs</prefix><filemode>644</filemode></mapper>
                    </data>
                    <data>
                      <type>directory</type><src>${project.build.directory}/dist</src>
                      <includes>bin/*</includes>
                      <mapper><type>perm</type><prefix>/opt/leasefs</prefix><filemode>755</filemode></mapper>
                    </data>
                    <data>
                      <type>directory</type><src>${project.build.directory}/runtime</src>
                      <excludes>bin/*,lib/jspawnhelper</excludes>
                      <mapper><type>perm</type><prefix>/opt/leasefs/runtime</prefix><filemode>644</filemode></mapper>
                    </data>
                    <data>
                      <type>directory</type><src>${project.build.directory}/runtime</src>
                      <includes>bin/*,lib/jspawnhelper</includes>
                      <mapper><type>perm</type><prefix>/opt/leasefs/runtime</prefix><filemode>755</filemode></mapper>
                    </data>
                    <data>
                      <type>file</type><src>${project.basedir}/../conf/leasefs@.service</src>
                      <dst>/usr/lib/systemd/system/leasefs@.service</dst>
                    </data>
                    <data>
                      <type>file</type><src>${project.basedir}/../conf/leasefs-mirror@.service</src>
                      <dst>/usr/lib/systemd/system/leasefs-mirror@.service</dst>
                    </data>
                    <data>
                      <type>file</type><src>${project.basedir}/../bin/completions/leasefs.bash</src>
                      <dst>/usr/share/bash-completion/completions/leasefs</dst>
                    </data>
                    <data>
                      <type>file</type><src>${project.basedir}/../NOTICE</src>
                      <dst>/usr/share/doc/leasefs/copyright</dst>
                    </data>
                    <data>
                      <type>file</type><src>${project.basedir}/../deploy/debian/leasefs-setup</src>
                      <dst>/usr/sbin/leasefs-setup</dst>
                      <mapper><type>perm</type><filemode>755</filemode></mapper>
                    </data>
                    <data>
                      <type>file</type><src>${project.basedir}/../deploy/debian/settings.sh</src>
                      <dst>/usr/share/leasefs/settings.sh</dst>
                    </data>
                    <data>
                      <type>file</type><src>${project.basedir}/../deploy/debian/merge-settings.awk</src>
                      <dst>/usr/share/leasefs/merge-settings.awk</dst>
                    </data>
                    <data>
                      <type>link</type><linkName>/usr/bin/leasefs</linkName>
                      <linkTarget>/opt/leasefs/bin/leasefs</linkTarget>
                    </data>
                    <data>
                      <type>link</type><linkName>/usr/bin/leasefs-health</linkName>
                      <linkTarget>/opt/leasefs/bin/leasefs-health</linkTarget>
                    </data>
                    <data>
                      <type>link</type><linkName>/usr/sbin/mount.fuse.leasefs</linkName>
                      <linkTarget>/opt/leasefs/bin/mount.fuse.leasefs</linkTarget>
                    </data>
                    <data>
                      <type>link</type><linkName>/usr/sbin/umount.fuse.leasefs</linkName>
                      <linkTarget>/opt/leasefs/bin/umount.fuse.leasefs</linkTarget>
                    </data>
                  </dataSet>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <!-- Maven on JDK 25 selects no toolchain, and the jlink on PATH may be another JDK's. -->
    <profile>
      <id>own-jlink</id>
      <activation><jdk>[25,26)</jdk></activation>
      <properties><jlink>${java.home}/bin/jlink</jlink></properties>
    </profile>
    <profile>
      <id>arm64</id>
      <activation><os><arch>aarch64</arch></os></activation>
      <properties><deb.architecture>arm64</deb.architecture></properties>
    </profile>
  </profiles>
</project>
