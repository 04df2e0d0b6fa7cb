package io.leasefs.hadoop.shaded;

import static java.util.stream.Collectors.joining;

import com.google.common.xml.XmlEscapers;
import io.leasefs.common.config.Credentials;
import io.leasefs.testkit.MiniCluster;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Hadoop or Spark as a user has it: a configuration directory and jars, run in separate processes
 * that see nothing of the test class path.
 */
final class Installation implements AutoCloseable {
  static final Path SHADED_JAR = Path.of(System.getProperty("shaded.jar"));

  /** The JDK in Maven's property {@code client.test.jdk}, which is 17 in CI. */
  private static final Path JAVA_HOME = Path.of(System.getProperty("hadoop.java.home"));

  private final Path directory;
  private final String classPath;
  private final Map<String, String> settings = new TreeMap<>();
  private final Map<String, String> environment = new TreeMap<>();
  private final List<Process> started = new ArrayList<>();

  /** The directory holds the configuration, temporary files and each process's output. */
  Installation(Path directory, Path... jars) throws IOException {
    this.directory = directory;
    List<String> entries = new ArrayList<>(List.of(directory.toString()));
    for (Path jar : jars) {
      entries.add(jar.toString());
    }
    classPath = String.join(File.pathSeparator, entries);
    setEnvironment("JAVA_HOME", JAVA_HOME);
    setEnvironment("HADOOP_CONF_DIR", directory);
    setEnvironment("LC_ALL", "C.UTF-8");
    set("hadoop.tmp.dir", directory.resolve("tmp"));
  }

  /** Returns the major version of the JDK on which the processes run. */
  static int javaVersion() throws IOException {
    Properties release = new Properties();
    try (var lines = Files.newBufferedReader(JAVA_HOME.resolve("release"))) {
      release.load(lines);
    }
    return Runtime.Version.parse(release.getProperty("JAVA_VERSION").replace("\"", "")).feature();
  }

  /** Makes the cluster available as {@code leasefs://test/}. */
  void connectTo(MiniCluster cluster) throws IOException {
    set(
        "fs.leasefs.test.masters",
        cluster.masterAddresses().stream().map(Object::toString).collect(joining(",")));
    Credentials credentials = cluster.clientConfig().credentials().orElse(null);
    if (credentials != null) {
      set("fs.leasefs.tls.cert", credentials.cert());
      set("fs.leasefs.tls.key", credentials.key());
      set("fs.leasefs.tls.ca", credentials.ca());
    }
  }

  void set(String name, Object value) throws IOException {
    settings.put(name, XmlEscapers.xmlContentEscaper().escape(value.toString()));
    String xml =
        settings.entrySet().stream()
            .map(setting ->
                "<property><name>%s</name><value>%s</value></property>"
                    .formatted(setting.getKey(), setting.getValue()))
            .collect(joining("\n", "<configuration>\n", "\n</configuration>\n"));
    Files.writeString(directory.resolve("core-site.xml"), xml);
    // hdfs-default.xml overrides core-site.xml.
    Files.writeString(directory.resolve("hdfs-site.xml"), xml);
  }

  void setEnvironment(String name, Object value) {
    environment.put(name, value.toString());
  }

  /** Starts {@code hadoop fs}. */
  Command fs(Object... arguments) throws IOException {
    return java(List.of("org.apache.hadoop.fs.FsShell"), arguments);
  }

  Command java(List<String> flagsAndMainClass, Object... arguments) throws IOException {
    List<String> words = new ArrayList<>();
    words.add(JAVA_HOME.resolve("bin/java").toString());
    words.addAll(List.of("-Xmx1g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    words.addAll(List.of("-Djava.io.tmpdir=" + directory, "-cp", classPath));
    words.addAll(flagsAndMainClass);
    for (Object argument : arguments) {
      words.add(argument.toString());
    }
    Path out = directory.resolve(started.size() + ".out");
    Path err = directory.resolve(started.size() + ".err");
    ProcessBuilder builder =
        new ProcessBuilder(words)
            .directory(directory.toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    builder.environment().putAll(environment);
    Process process = builder.start();
    started.add(process);
    return new Command(process, out, err);
  }

  @Override
  public void close() {
    for (Process process : started) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().onExit().join();
    }
  }

  record Command(Process process, Path out, Path err) {
    /** Waits for the command to succeed and returns its standard output. */
    String output() throws IOException, InterruptedException {
      awaitExit(0);
      return Files.readString(out);
    }

    /** Waits for the command to exit with this code and returns its standard error. */
    String awaitExit(int code) throws IOException, InterruptedException {
      boolean exited = process.waitFor(20, TimeUnit.MINUTES);
      String errors = Files.readString(err);
      if (!exited || process.exitValue() != code) {
        throw new AssertionError("expected exit code " + code + " from " + process + "\n" + errors);
      }
      return errors;
    }
  }
}
