<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.leasefs</groupId><artifactId>leasefs</artifactId><version>0.8.0</version></parent>
  <artifactId>leasefs-cli</artifactId>
  <description>The commands that need only a client, and start no server.</description>

  <dependencies>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-client</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-mirror</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-server</artifactId></dependency>
    <dependency><groupId>io.leasefs</groupId><artifactId>leasefs-s3</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>com.google.code.gson</groupId><artifactId>gson</artifactId></dependency>
    <dependency><groupId>org.snakeyaml</groupId><artifactId>snakeyaml-engine</artifactId></dependency>
  </dependencies>

  <!-- src/test/java/io/leasefs/client/fake links to the client's fake servers. A test-jar dependency cannot be
       resolved under maven.test.skip, with which the launcher builds. -->
  <build>
    <resources><resource><directory>src/main/resources</directory><filtering>true</filtering></resource></resources>
    <filters><filter>${project.build.directory}/commit.properties</filter></filters>
    <plugins>
      <!-- Asks git for the commit that "leasefs version" reports, unless -Dleasefs.commit names it. It is empty where git
           cannot tell. Only the project's own repository counts, not one in whose tree the sources were unpacked. -->
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>commit</id><phase>generate-resources</phase><goals><goal>run</goal></goals>
            <configuration>
              <target xmlns:if="ant:if">
                <available file="${project.basedir}/../.git" property="git.present"/>
                <exec if:set="git.present" executable="git" dir="${project.basedir}/.." failifexecutionfails="false"
                      outputproperty="git.commit" errorproperty="git.error" resultproperty="git.result">
                  <arg line="describe --always --dirty --abbrev=40 --exclude=*"/>
                </exec>
                <property name="git.commit" value=""/>
                <echo file="${project.build.directory}/commit.properties" message="leasefs.commit=${git.commit}"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
