package io.leasefs.mirror.tree;

import com.google.common.primitives.Longs;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Keeps numbers for later runs of a job, each in an empty file in the staging directory. */
final class Notes {
  /** Release 0.6 stored only offsets. */
  private static final String XATTR = "mirror.offset";

  private Notes() {}

  static CompletableFuture<Optional<Long>> read(ClusterCalls target, FilePath note) {
    return target
        .find(note)
        .thenApply(found -> found.flatMap(file -> file.details().xattrs().get(XATTR)))
        .thenApply(value -> value.map(Longs::fromByteArray));
  }

  /** The note takes the settings of the file that it is about, which the cluster has accepted. */
  static CompletableFuture<Void> write(
      ClusterCalls target, FilePath note, FileStatus about, long number) {
    var file =
        new SmallFiles.Create(
            note, false, 1, about.chunkBytes(), about.durability(), Staging.PRIVATE_MODE);
    Xattrs value = Xattrs.NONE.with(XATTR, Longs.toByteArray(number));
    return target.call(files -> files.put(file, ByteBuffer.allocate(0), value)).thenAccept(_ -> {});
  }
}
