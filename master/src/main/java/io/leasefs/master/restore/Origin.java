package io.leasefs.master.restore;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FileId;
import io.leasefs.common.security.Identity;
import java.util.List;

/** The meaning of a {@link ChunkOrigin}. */
sealed interface Origin {
  Origin UNKNOWN = new Unknown();

  /** None is recorded, or it is corrupt. */
  record Unknown() implements Origin {}

  /** The chunk took the place of another. */
  sealed interface Replacement extends Origin {
    FileId file();
  }

  /** A client stored it as the new content of a small file, and may not have committed it. */
  record Rewrite(FileId file) implements Replacement {}

  /** A rewrite that counts only if this writer may write the file. Only chunkservers record it. */
  record Claim(Rewrite rewrite, Identity writer) implements Origin {}

  /** It holds the file's bytes from this offset on. */
  record Copy(FileId file, long offset) implements Replacement {}

  /** It is the member at this index of a stripe. */
  record Parity(ErasureScheme scheme, int index, List<Coded> data) implements Origin {}

  /** A data chunk of a stripe, with all that a new replica of it needs. */
  record Coded(ChunkHandle chunk, long version, long firstSerial, ChunkSeal seal, Origin origin) {
    Coded withoutOrigin() {
      return new Coded(chunk, version, firstSerial, seal, UNKNOWN);
    }
  }
}
