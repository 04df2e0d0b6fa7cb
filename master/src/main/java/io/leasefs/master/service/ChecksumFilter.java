package io.leasefs.master.service;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.MasterApi.AddedChunk;
import io.leasefs.common.api.MasterApi.OpenFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.access.FileAccess;
import java.util.List;
import java.util.Optional;

/**
 * Removes the checksums from the replies to a user who may write a file but not read it. By
 * truncating or overwriting a few bytes at a time, that user could otherwise work out the content.
 */
record ChecksumFilter(StateView view, FileAccess access) {
  @SuppressWarnings("unchecked") // Each case returns the type that it was given.
  <T> T shown(T value) {
    return (T)
        switch (value) {
          case FileLayout it when !access.maySeeChecksums(it.file()) ->
              new FileLayout(
                  it.file(),
                  it.status(),
                  it.chunks().stream().map(ChecksumFilter::withoutChecksum).toList(),
                  it.complete());
          case ChunkLayout it when it.seal().isPresent() && withholds(it.handle()) ->
              withoutChecksum(it);
          case OpenFile it ->
              new OpenFile(
                  it.status(), it.session(), it.openNumber(), shown(it.last()), it.birth());
          case AddedChunk it -> new AddedChunk(shown(it.layout()), it.birth());
          case Caching.Lookup it -> it.with(shown(it.found()), it.readToken());
          case Caching.Listing it ->
              new Caching.Listing(shown(it.directory()), shown(it.entries()));
          case List<?> all -> all.stream().map(this::shown).toList();
          case Optional<?> maybe -> maybe.map(this::shown);
          default -> value;
        };
  }

  /** Whether the caller may read no file that has this chunk or spare. */
  boolean withholds(ChunkHandle chunk) {
    if (access.isUnrestricted() || !view.featureLevel().has(Feature.WITHHELD_CHECKSUMS)) {
      return false;
    }
    return view.chunk(chunk)
        .map(entry -> view.references().files(entry).noneMatch(access::maySeeChecksums))
        .or(() ->
            view.spare(chunk).map(spare -> !access.maySeeChecksums(spare.chunk().spec().file())))
        .orElse(true);
  }

  /**
   * Whether the master must learn this seal from the replicas instead. The client either lacks its
   * checksum, or has guessed it and must not learn whether it was right.
   */
  boolean distrusts(FileId file, ChunkSeal reported) {
    return !access.isUnrestricted()
        && view.featureLevel().has(Feature.WITHHELD_CHECKSUMS)
        && (!access.maySeeChecksums(file)
            || (reported.checksum() == 0 && reported.lengthBytes() > 0));
  }

  private static ChunkLayout withoutChecksum(ChunkLayout chunk) {
    return new ChunkLayout(
        chunk.spec(),
        chunk.index(),
        chunk.fileOffset(),
        chunk.configuration(),
        chunk.locations(),
        chunk.seal().map(ChunkSeal::withoutChecksum),
        chunk.token(),
        chunk.recovering(),
        chunk.fallbacks());
  }
}
