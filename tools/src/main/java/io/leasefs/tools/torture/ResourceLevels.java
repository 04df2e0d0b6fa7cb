package io.leasefs.tools.torture;

import java.util.ArrayList;
import java.util.List;

/**
 * A server's resident memory outside the Java heap, and its descriptors, before the first fault and
 * in the idle cluster at the end.
 *
 * @param uploadGrowthMib the least that it grew during any one of the final uploads
 * @param payloadBuffers pooled buffers that are still in use at the end
 */
public record ResourceLevels(
    long residentMibBefore,
    long residentMibAfter,
    long uploadGrowthMib,
    long payloadBuffers,
    long descriptorsBefore,
    long descriptorsAfter) {
  /** The size of each final upload, of which every chunkserver stores a replica. */
  static final int UPLOAD_MIB = 48;

  /** Pools fill up once, whereas a leak on the write path grows with every upload. */
  static final int MAX_UPLOAD_GROWTH_MIB = UPLOAD_MIB / 4;

  /** Room for buffer pools, thread stacks and compiled code to reach their working size. */
  static final int MAX_GROWTH_MIB = 256;

  /** Room for connections between servers that had not yet been opened. */
  static final int MAX_EXTRA_DESCRIPTORS = 24;

  /** Describes each level that indicates a leak. */
  List<String> failures(String server) {
    List<String> failures = new ArrayList<>();
    if (uploadGrowthMib > MAX_UPLOAD_GROWTH_MIB) {
      failures.add(
          "%s leaks memory: every upload of %d MiB grew it by %d MiB or more"
              .formatted(server, UPLOAD_MIB, uploadGrowthMib));
    }
    if (residentMibAfter > residentMibBefore + MAX_GROWTH_MIB) {
      failures.add(
          "%s leaks memory: it grew from %d to %d MiB"
              .formatted(server, residentMibBefore, residentMibAfter));
    }
    if (payloadBuffers > 0) {
      failures.add(
          "%s leaks memory: it is idle but holds %d payload buffers"
              .formatted(server, payloadBuffers));
    }
    if (hasExtraDescriptors()) {
      failures.add(
          "%s leaks descriptors: it had %d and has %d"
              .formatted(server, descriptorsBefore, descriptorsAfter));
    }
    return failures;
  }

  boolean hasReleasedEverything() {
    return payloadBuffers == 0 && !hasExtraDescriptors();
  }

  private boolean hasExtraDescriptors() {
    return descriptorsAfter > descriptorsBefore + MAX_EXTRA_DESCRIPTORS;
  }
}
