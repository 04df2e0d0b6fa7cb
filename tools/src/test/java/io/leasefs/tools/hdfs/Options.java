package io.leasefs.tools.hdfs;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/** The options of the calling script, which describes them and passes them as properties. */
record Options(Path distribution, Path hdfsJars, Path hdfsJava, Path scratch, Path logs) {
  static final int REPLICAS = 3;
  static final int CHUNK_BYTES = 64 << 20;
  static final String METADATA_HEAP = "-Xmx2g";
  static final String STORAGE_HEAP = "-Xmx768m";

  static Options fromSystemProperties() {
    return new Options(
        Path.of(property("dist")),
        Path.of(property("hdfs-jars")),
        Path.of(property("hdfs-java")),
        Path.of(property("scratch")),
        Path.of(property("logs")));
  }

  static int number(String name) {
    return Integer.parseInt(property(name));
  }

  static List<String> list(String name) {
    return List.of(property(name).split(",", -1));
  }

  private static String property(String name) {
    return Objects.requireNonNull(System.getProperty("compare." + name), name);
  }
}
