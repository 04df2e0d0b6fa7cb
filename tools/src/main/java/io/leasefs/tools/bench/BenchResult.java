package io.leasefs.tools.bench;

import com.google.common.primitives.ImmutableLongArray;
import io.leasefs.cli.output.Json;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One measurement of a workload.
 *
 * @param what the name of the measured operation
 * @param operations the number of operations
 * @param bytes the payload transferred; 0 for metadata operations
 * @param nanos the elapsed time
 * @param cpuSeconds busy CPU seconds of the whole machine (client, servers and kernel), without JIT
 *     compilers; -1 if unknown
 * @param clientHeapBytes heap allocated by all threads of this process
 * @param serverHeapBytes heap allocated by all chunkservers; -1 if unknown
 * @param copies the number of chunkservers that handled each payload byte
 * @param latencies the latency of each operation in nanoseconds, sorted
 */
public record BenchResult(
    String what,
    long operations,
    long bytes,
    long nanos,
    double cpuSeconds,
    long clientHeapBytes,
    long serverHeapBytes,
    int copies,
    ImmutableLongArray latencies) {
  /** Whether the operations are large enough for a rate in MiB/s to describe them best. */
  public boolean isStreaming() {
    return bytes >= (64L << 10) * operations;
  }

  public double mebibytesPerSecond() {
    return bytes / (double) (1 << 20) / (nanos / 1e9);
  }

  public double perSecond() {
    return operations / (nanos / 1e9);
  }

  /** CPU seconds per GiB; NaN if unknown or there is no payload. */
  public double cpuSecondsPerGibibyte() {
    return bytes == 0 || cpuSeconds < 0 ? Double.NaN : cpuSeconds / (bytes / (double) (1 << 30));
  }

  /** The machine's CPU time per operation; NaN if unknown. */
  public double cpuMillisPerOperation() {
    return cpuSeconds < 0 || operations == 0 ? Double.NaN : cpuSeconds * 1000 / operations;
  }

  /** Client heap bytes allocated per payload byte; NaN if there is no payload. */
  double clientHeapPerByte() {
    return bytes == 0 ? Double.NaN : clientHeapBytes / (double) bytes;
  }

  /** Heap bytes that a chunkserver allocated per payload byte it handled; NaN if unknown. */
  double serverHeapPerByte() {
    return bytes == 0 || serverHeapBytes < 0
        ? Double.NaN
        : serverHeapBytes / ((double) bytes * copies);
  }

  double percentileMillis(double percentile) {
    if (latencies.isEmpty()) {
      return Double.NaN;
    }
    int index = (int) Math.ceil(percentile / 100 * latencies.length()) - 1;
    return latencies.get(Math.max(0, index)) / 1e6;
  }

  private static @Nullable Double orNull(double value) {
    return Double.isNaN(value) ? null : value;
  }

  private static String perByte(double value) {
    return Double.isNaN(value) ? "-" : String.format("%.3f B/B", value);
  }

  public String line(String workload) {
    return String.format(
        "%-3s %-15s %s  p50 %8.3f ms  p99 %8.3f ms  cpu %s  heap %s client, %s server",
        workload,
        what,
        isStreaming()
            ? String.format("%9.1f MiB/s", mebibytesPerSecond())
            : String.format("%9.0f /s   ", perSecond()),
        percentileMillis(50),
        percentileMillis(99),
        bytes == 0
            ? String.format("%6.2f ms/op", cpuMillisPerOperation())
            : String.format("%6.2f s/GiB", cpuSecondsPerGibibyte()),
        perByte(clientHeapPerByte()),
        perByte(serverHeapPerByte()));
  }

  public Map<String, Object> json(String workload) {
    return Json.object(
        "workload",
        workload,
        "what",
        what,
        "operations",
        operations,
        "bytes",
        bytes,
        "seconds",
        nanos / 1e9,
        "mebibytesPerSecond",
        bytes == 0 ? null : mebibytesPerSecond(),
        "perSecond",
        perSecond(),
        "cpuSecondsPerGibibyte",
        bytes == 0 || cpuSeconds < 0 ? null : cpuSecondsPerGibibyte(),
        "cpuMillisPerOperation",
        orNull(cpuMillisPerOperation()),
        "p50Millis",
        latencies.isEmpty() ? null : percentileMillis(50),
        "p99Millis",
        latencies.isEmpty() ? null : percentileMillis(99),
        "maxMillis",
        latencies.isEmpty() ? null : percentileMillis(100),
        "clientHeapBytesPerByte",
        orNull(clientHeapPerByte()),
        "serverHeapBytesPerByte",
        orNull(serverHeapPerByte()));
  }
}
