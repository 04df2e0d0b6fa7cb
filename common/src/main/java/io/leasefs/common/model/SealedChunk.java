package io.leasefs.common.model;

/** A chunk and its committed seal. */
public record SealedChunk(ChunkHandle chunk, ChunkSeal seal) {}
