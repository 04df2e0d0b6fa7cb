package io.leasefs.common.model;

/**
 * The permanent position of an appended record.
 *
 * @param fileOffset the offset of its first byte in the file
 * @param chunk the chunk that holds it
 * @param chunkOffset the offset of its first byte in the chunk
 * @param version the chunk version whose primary ordered it
 * @param serial its position in the chunk's mutation order
 * @param sequence the client's sequence number for it
 */
public record AppendResult(
    long fileOffset,
    ChunkHandle chunk,
    long chunkOffset,
    long version,
    long serial,
    long sequence) {}
