package io.leasefs.client;

/**
 * The CRC32C of the first {@code lengthBytes} of a file. It does not depend on chunk boundaries.
 */
public record FileChecksum(long lengthBytes, int crc32c) {}
