package io.leasefs.master.state.chunk;

import io.leasefs.common.model.ChunkSeal;
import java.util.Optional;

/** What the log says about a chunk's bytes. */
public sealed interface ChunkContent {
  ChunkContent OPEN = new Open();

  /** The seal that replicas are compared with, and that checkpoints and layouts carry. */
  Optional<ChunkSeal> toSeal();

  /** Only the replicas know the bytes, which may still change. */
  record Open() implements ChunkContent {
    @Override
    public Optional<ChunkSeal> toSeal() {
      return Optional.empty();
    }
  }

  /** The replicas have committed this seal. */
  record Sealed(ChunkSeal seal) implements ChunkContent {
    @Override
    public Optional<ChunkSeal> toSeal() {
      return Optional.of(seal);
    }
  }

  /**
   * The chunk was open in a restored backup, and no usable replica of it was found.
   *
   * @param lengthBytes the bytes that it occupies in its file, none of which can be read
   */
  record Lost(long lengthBytes) implements ChunkContent {
    /** Serials of mutations begin at 1, so no replica has a seal with this one. */
    private static final long SERIAL = 0;

    @Override
    public Optional<ChunkSeal> toSeal() {
      return Optional.of(new ChunkSeal(SERIAL, lengthBytes, 0));
    }
  }

  /** The inverse of {@link #toSeal}. */
  static ChunkContent fromSeal(Optional<ChunkSeal> seal) {
    if (seal.isEmpty()) {
      return OPEN;
    }
    ChunkSeal found = seal.get();
    return found.serial() == Lost.SERIAL ? new Lost(found.lengthBytes()) : new Sealed(found);
  }
}
