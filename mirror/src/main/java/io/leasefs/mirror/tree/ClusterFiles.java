package io.leasefs.mirror.tree;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.MatchQuery;
import io.leasefs.common.api.SnapshotApi.SharerPage;
import io.leasefs.common.api.SnapshotApi.SharerQuery;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The files of one cluster. Any thread may call, and no call blocks. Futures complete on the
 * client's threads, after its usual retries. A change that fails may still have been applied.
 */
public interface ClusterFiles {
  MasterRouter router();

  ClientEdges edges();

  /** The status with its extended attributes, or nothing if the path does not exist. */
  CompletableFuture<Optional<FileStatus>> find(FilePath path);

  /** One page of a directory's entries. The first page follows the empty name. */
  CompletableFuture<Page<FileStatus>> list(FilePath directory, String after);

  /** One page of the names that differ between a snapshot's directory and its other version. */
  CompletableFuture<DirectoryComparison> compare(MatchQuery query);

  /** Like {@link #compare}, with the pairs of {@link SnapshotApi#matchDirectories}. */
  CompletableFuture<DirectoryComparison> match(MatchQuery query);

  /** One page of the files that share chunks with a file in a snapshot. */
  CompletableFuture<SharerPage> findSharers(SharerQuery query);

  /** One page of a file's chunks. */
  CompletableFuture<FileLayout> layout(FilePath file, int fromIndex);

  /** A reader of a file that does not change, given the first page of its chunks. */
  AsyncReader reader(FileLayout firstPage);

  /** Like {@link #reader}, but a read fails once it has tried each replica. */
  AsyncReader readerWithoutRetries(FileLayout firstPage);

  /** Applies an atomic group, and returns the last status, which has no extended attributes. */
  CompletableFuture<FileStatus> apply(List<PathChange.At> group);

  /** Creates a small file whose content is on disk. A file that it replaces skips the trash. */
  CompletableFuture<FileStatus> put(SmallFiles.Create file, ByteBuffer content, Xattrs xattrs);

  /** Has the replicas fsync some chunks of a file, which are given in order. */
  CompletableFuture<Void> sync(FileStatus file, List<ChunkLayout> chunks);

  /** Creates a file that shares the chunks of another. */
  CompletableFuture<FileStatus> cloneFile(FilePath source, FilePath target);

  /** Moves the chunks of a closed file to the end of another. */
  CompletableFuture<FileStatus> concat(FilePath file, FilePath added);

  CompletableFuture<AsyncAppender> openAppender(FilePath file);

  CompletableFuture<AsyncEditor> openEditor(FilePath file);

  /** Keeps followers from being told that a file is written, until the result is run. */
  default CompletableFuture<Runnable> markWriting(FileId file) {
    return CompletableFuture.completedFuture(() -> {});
  }
}
