package io.leasefs.chunkserver.store;

import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Member;

/** The first sector of a journal, which identifies the chunk and the replica. */
record JournalHeader(ChunkSpec spec, Member self) {}
