package io.leasefs.master.state.reads;

import io.leasefs.common.api.Checksums;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Combines the checksums in the seals of chunks into those of whole files, for one caller. */
public final class ChecksumReads {
  private final Namespace namespace;
  private final FileReads files;
  private final FileAccess access;

  public ChecksumReads(Namespace namespace, FileReads files, FileAccess access) {
    this.namespace = namespace;
    this.files = files;
    this.access = access;
  }

  public Checksums.Page page(Checksums.Request request) {
    List<Optional<Integer>> checksums = new ArrayList<>();
    int chunksLeft = Checksums.MAX_CHUNKS;
    for (Checksums.Seen seen : request.files()) {
      Optional<Inode.File> file = find(seen);
      chunksLeft -= file.map(found -> found.chunks.size()).orElse(0);
      if (chunksLeft < 0 || checksums.size() == Checksums.MAX_FILES) {
        break;
      }
      checksums.add(file.flatMap(this::combine));
    }
    return new Checksums.Page(checksums);
  }

  private Optional<Inode.File> find(Checksums.Seen seen) {
    if (seen.contentVersion() == FileDetails.UNSETTLED
        || !(namespace.lookup.find(seen.file()) instanceof Inode.File file)
        || file.chunks.size() > Checksums.MAX_CHUNKS
        || !access.mayRead(seen.file())) {
      return Optional.empty();
    }
    access.checkLocate(seen.file());
    FileDetails now = files.status(FilePath.ROOT, file).details();
    return now.changedMillis() == seen.changedMillis()
            && now.contentVersion() == seen.contentVersion()
        ? Optional.of(file)
        : Optional.empty();
  }

  private Optional<Integer> combine(Inode.File file) {
    int checksum = 0;
    for (int i = 0; i < file.chunks.size(); i++) {
      // The chunks of a deleted file are freed in steps.
      ChunkEntry chunk =
          file.chunks.get(i).isHole()
              ? namespace.chunks.get(file.chunks.get(i))
              : namespace.chunks.find(file.chunks.get(i));
      if (chunk == null || chunk.isLost() || !chunk.isReadBySeal()) {
        return Optional.empty();
      }
      ChunkSeal seal = chunk.seal().orElseThrow();
      checksum = Crc32c.combine(checksum, seal.checksum(), seal.lengthBytes());
    }
    return Optional.of(checksum);
  }
}
