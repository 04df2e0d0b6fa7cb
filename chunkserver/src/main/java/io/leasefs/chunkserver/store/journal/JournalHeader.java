package io.leasefs.chunkserver.store.journal;

import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Member;

/** The first sector of a journal, which identifies the chunk and the replica. */
public record JournalHeader(ChunkSpec spec, Member self) {}
