package io.leasefs.master.state.chunk;

import io.leasefs.common.model.FileId;

/** The position of a chunk in one of the files that contain it. */
public record ChunkReference(FileId file, int index) {}
