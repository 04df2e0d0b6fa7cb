package io.leasefs.mirror.tree;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Longs;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps numbers and paths for later runs of a job, each in an empty file in the staging directory.
 */
final class Notes {
  /** Release 0.6 stored only offsets. */
  private static final String XATTR = "mirror.offset";

  private static final String PATH_XATTR = "mirror.path";

  private Notes() {}

  static CompletableFuture<Optional<Long>> read(ClusterCalls target, FilePath note) {
    return target
        .find(note)
        .thenApply(found -> found.flatMap(file -> file.details().xattrs().get(XATTR)))
        .thenApply(value -> value.map(Longs::fromByteArray));
  }

  static Optional<String> pathIn(FileStatus note) {
    return note.details().xattrs().get(PATH_XATTR).map(value -> new String(value, UTF_8));
  }

  static CompletableFuture<Void> write(
      ClusterCalls target, FilePath note, FileStatus about, long number) {
    return put(target, note, about, Xattrs.NONE.with(XATTR, Longs.toByteArray(number)));
  }

  static CompletableFuture<Void> writePath(
      ClusterCalls target, FilePath note, FileStatus about, String path) {
    return put(target, note, about, Xattrs.NONE.with(PATH_XATTR, path.getBytes(UTF_8)));
  }

  /** The note takes the settings of the file that it is about, which the cluster has accepted. */
  private static CompletableFuture<Void> put(
      ClusterCalls target, FilePath note, FileStatus about, Xattrs value) {
    var file =
        new SmallFiles.Create(
            note, false, 1, about.chunkBytes(), about.durability(), Staging.PRIVATE_MODE);
    return target.call(files -> files.put(file, ByteBuffer.allocate(0), value)).thenAccept(_ -> {});
  }
}
