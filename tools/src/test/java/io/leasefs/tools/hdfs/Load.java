package io.leasefs.tools.hdfs;

/** The workloads of section 6.1 of the GFS paper. */
enum Load {
  READS("Reads"),
  WRITES("Writes"),
  APPENDS("Record appends");

  final String title;

  Load(String title) {
    this.title = title;
  }
}
