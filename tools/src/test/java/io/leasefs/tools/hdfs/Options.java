package io.leasefs.tools.hdfs;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/** The options of {@code .ci/compare-hdfs}, which describes them and passes them as properties. */
record Options(
    List<String> workloads,
    int runs,
    int mebibytes,
    int operations,
    int files,
    Path distribution,
    Path hdfsJars,
    Path hdfsJava,
    Path scratch,
    Path logs) {
  static final int REPLICAS = 3;
  static final int CHUNK_BYTES = 64 << 20;
  static final String METADATA_HEAP = "-Xmx2g";
  static final String STORAGE_HEAP = "-Xmx768m";

  static Options fromSystemProperties() {
    return new Options(
        List.of(property("workloads").split(",", -1)),
        Integer.parseInt(property("runs")),
        Integer.parseInt(property("size")),
        Integer.parseInt(property("operations")),
        Integer.parseInt(property("files")),
        Path.of(property("dist")),
        Path.of(property("hdfs-jars")),
        Path.of(property("hdfs-java")),
        Path.of(property("scratch")),
        Path.of(property("logs")));
  }

  private static String property(String name) {
    return Objects.requireNonNull(System.getProperty("compare." + name), name);
  }
}
