package io.leasefs.common.api;

/**
 * What an operator sees of a disk.
 *
 * @param path its data directory
 * @param failure why it is out of service; otherwise empty
 * @param unresponsive whether a call hangs, so that its replicas cannot be read
 * @param quarantinedFiles data files that had no journal or pack record at start
 * @param scrubbed whether a scrub has ever completed
 * @param scrubAgeSeconds since the last scrub ended, or else since the first one began
 */
public record DiskDetails(
    String path,
    String failure,
    boolean unresponsive,
    long replicas,
    long quarantinedFiles,
    boolean scrubbed,
    long scrubAgeSeconds,
    boolean scrubbing) {
  /** An older server reports no details. */
  public static final DiskDetails UNKNOWN = new DiskDetails("", "", false, 0, 0, false, 0, false);
}
