package io.leasefs.common.model;

import java.util.List;
import java.util.Optional;

/**
 * What a client needs to read or write one chunk of a file.
 *
 * @param spec the chunk's immutable properties
 * @param index position in the file, from 0
 * @param fileOffset first byte of the chunk in the file
 * @param configuration the newest active one
 * @param locations the members that the master can reach now, in chain order. If an erasure coded
 *     chunk has none, the servers that can reconstruct it.
 * @param seal present once its length is logged
 * @param token the primary's fencing token; 0 if there is none
 * @param recovering whether the replicas are catching up for the next version, at the first
 *     attempt. Also true for a waiting writer while that version waits its turn behind many others.
 * @param fallbacks servers that can reconstruct a coded chunk if its locations do not answer
 */
public record ChunkLayout(
    ChunkSpec spec,
    int index,
    long fileOffset,
    Configuration configuration,
    List<Location> locations,
    Optional<ChunkSeal> seal,
    long token,
    boolean recovering,
    List<Location> fallbacks) {
  public ChunkLayout {
    locations = List.copyOf(locations);
    fallbacks = List.copyOf(fallbacks);
  }

  /** Returns this layout at another's position. A handle alone does not identify a position. */
  public ChunkLayout atPositionOf(ChunkLayout other) {
    return new ChunkLayout(
        spec,
        other.index,
        other.fileOffset,
        configuration,
        locations,
        seal,
        token,
        recovering,
        fallbacks);
  }

  public ChunkHandle handle() {
    return spec.handle();
  }

  /** Whether this is a run of zeros without replicas. It is sealed, and may span many indexes. */
  public boolean isHole() {
    return handle().isHole();
  }

  /** Where the primary is, if there is one and it can be reached. */
  public Optional<Location> primary() {
    return configuration
        .primary()
        .flatMap(p -> locations.stream().filter(l -> l.member().server().equals(p)).findFirst());
  }

  /** The chunk as its replicas see it: open if its seal is a {@link ChunkSeal#placeholder}. */
  public ChunkLayout withoutPlaceholder() {
    return seal.isPresent() && seal.get().isPlaceholder()
        ? new ChunkLayout(
            spec,
            index,
            fileOffset,
            configuration,
            locations,
            Optional.empty(),
            token,
            /* recovering= */ false,
            List.of())
        : this;
  }
}
