package io.leasefs.common.model;

import java.util.Optional;

/**
 * A directory's own quota and what counts against it.
 *
 * @param usedBytes includes the whole capacity of each chunk that is open for appending
 * @param usedFiles the files and directories below the directory
 * @param retained empty if the master is too old to count it
 */
public record QuotaUsage(
    Quota quota, long usedBytes, long usedFiles, Optional<RetainedBytes> retained) {}
