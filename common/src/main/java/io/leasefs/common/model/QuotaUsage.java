package io.leasefs.common.model;

/**
 * A directory's own quota and what counts against it.
 *
 * @param usedBytes includes the whole capacity of each chunk that is open for appending
 * @param usedFiles the files and directories below the directory
 */
public record QuotaUsage(Quota quota, long usedBytes, long usedFiles) {}
