package io.leasefs.tools.hdfs;

/**
 * One measurement.
 *
 * @param rate of all clients together, in MiB/s
 * @param cpu the busy share of the machine's cores
 */
record Point(Load load, String system, int clients, double rate, double cpu) {
  static final String LEASEFS = "LeaseFS";
  static final String HDFS = "HDFS";
}
