<component xmlns="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
           xsi:schemaLocation="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0 http://maven.apache.org/xsd/assembly-component-2.2.0.xsd">
  <!-- What the distribution holds; dist.xml unpacked, tarball.xml as one file. -->
  <fileSets>
    <fileSet>
      <directory>${project.basedir}/../bin</directory><outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode><directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet>
      <directory>${project.basedir}/../conf</directory><outputDirectory>conf</outputDirectory>
      <fileMode>0644</fileMode><directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet>
      <directory>${project.basedir}/../completions</directory><outputDirectory>completions</outputDirectory>
      <fileMode>0644</fileMode><directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet>
      <directory>${project.basedir}/..</directory><outputDirectory>/</outputDirectory>
      <includes><include>LICENSE</include><include>NOTICE</include><include>*.md</include><include>docs/**</include></includes>
      <fileMode>0644</fileMode><directoryMode>0755</directoryMode>
    </fileSet>
    <fileSet>
      <directory>${project.build.directory}</directory><outputDirectory>lib</outputDirectory>
      <includes><include>build-id</include></includes>
      <fileMode>0644</fileMode><directoryMode>0755</directoryMode>
    </fileSet>
  </fileSets>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <scope>runtime</scope>
      <fileMode>0644</fileMode><directoryMode>0755</directoryMode>
    </dependencySet>
  </dependencySets>
</component>
