package io.leasefs.common.model;

/** Bytes of a file that are not in a hole, from {@code start} up to {@code end}. Never empty. */
public record DataRange(long start, long end) {}
