package io.leasefs.common.api;

/**
 * An entry in a replica's version history.
 *
 * @param version the chunk version
 * @param firstSerial the serial of its VERSION_START; 0 for version 1
 */
public record VersionStart(long version, long firstSerial) {}
