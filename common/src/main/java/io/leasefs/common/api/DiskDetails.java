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
 * @param draining whether its server is moving its replicas to its other disks
 * @param drainBlocked whether the remaining replicas have to go to other servers
 */
public record DiskDetails(
    String path,
    String failure,
    boolean unresponsive,
    long replicas,
    long quarantinedFiles,
    boolean scrubbed,
    long scrubAgeSeconds,
    boolean scrubbing,
    boolean draining,
    boolean drainBlocked) {
  /** Stands in where the details are not known. */
  public static final DiskDetails UNKNOWN = unopened("", "");

  /** The details of a disk that could not be opened. */
  public static DiskDetails unopened(String path, String failure) {
    return new DiskDetails(path, failure, false, 0, 0, false, 0, false, false, false);
  }
}
