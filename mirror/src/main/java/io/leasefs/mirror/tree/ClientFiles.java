package io.leasefs.mirror.tree;

import static io.leasefs.client.edge.Futures.tolerate;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.meta.LocationCache;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.read.AsyncReader;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.frame.FileSync;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.client.write.small.WriterMarks;
import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.MatchQuery;
import io.leasefs.common.api.SnapshotApi.SharerPage;
import io.leasefs.common.api.SnapshotApi.SharerQuery;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Xattrs;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Reaches a cluster's files through the non-blocking parts of a client. */
public final class ClientFiles implements ClusterFiles {
  private static final int PAGE_ENTRIES = 1_000;
  private static final int LATER_PAGE_CHUNKS = 1_024;

  private final FileContext client;

  public ClientFiles(FileContext client) {
    this.client = client;
  }

  public static ClusterFiles of(LeaseFs client) {
    return new ClientFiles(InternalAccess.files(client));
  }

  @Override
  public MasterRouter router() {
    return client.router();
  }

  @Override
  public ClientEdges edges() {
    return client.edges();
  }

  @Override
  public CompletableFuture<Optional<FileStatus>> find(FilePath path) {
    return tolerate(router().ask("stat " + path, master -> master.stat(path)), ErrorCode.NOT_FOUND);
  }

  @Override
  public CompletableFuture<Page<FileStatus>> list(FilePath directory, String after) {
    return router()
        .ask("list " + directory, master -> master.list(directory, after, PAGE_ENTRIES))
        .thenApply(entries ->
            new Page<>(
                entries,
                entries.size() < PAGE_ENTRIES
                    ? Optional.empty()
                    : Optional.of(entries.getLast().path().name())));
  }

  @Override
  public CompletableFuture<DirectoryComparison> compare(MatchQuery query) {
    return router()
        .ask(
            "compare snapshots of " + query.directory(),
            master ->
                master.compareDirectories(
                    query.directory(),
                    query.from(),
                    Optional.of(query.to()),
                    query.path(),
                    query.after()));
  }

  @Override
  public CompletableFuture<DirectoryComparison> match(MatchQuery query) {
    return router()
        .ask("compare snapshots of " + query.directory(), master -> master.matchDirectories(query));
  }

  @Override
  public CompletableFuture<SharerPage> findSharers(SharerQuery query) {
    return router()
        .ask("compare snapshots of " + query.directory(), master -> master.findSharers(query));
  }

  @Override
  public CompletableFuture<FileLayout> layout(FilePath file, int fromIndex) {
    // The first page also goes into a reader's cache.
    int chunks = fromIndex == 0 ? LocationCache.PAGE : LATER_PAGE_CHUNKS;
    return router().ask("layout of " + file, master -> master.layout(file, fromIndex, chunks));
  }

  @Override
  public AsyncReader reader(FileLayout firstPage) {
    return reader(firstPage, client.timeoutNanos());
  }

  @Override
  public AsyncReader readerWithoutRetries(FileLayout firstPage) {
    return reader(firstPage, 0);
  }

  private AsyncReader reader(FileLayout firstPage, long retryNanos) {
    AsyncReader.Source shared = client.reads().get();
    var layouts = new LocationCache(1);
    var source =
        new AsyncReader.Source(
            edges(),
            router(),
            layouts,
            shared.reads(),
            shared.policy(),
            /* cachedNanos= */ client.timeoutNanos(),
            retryNanos,
            /* metadata= */ null);
    var reader =
        new AsyncReader(firstPage.file(), firstPage.status().path(), source, client.readMode());
    layouts.put(firstPage, 0, edges().clock().nanos());
    return reader;
  }

  @Override
  public CompletableFuture<FileStatus> apply(List<PathChange.At> group) {
    return client
        .smallFiles()
        .applyBatched(group.getLast().path(), new ChangeGroup(List.copyOf(group)));
  }

  @Override
  public CompletableFuture<FileStatus> put(
      SmallFiles.Create file, ByteBuffer content, Xattrs xattrs) {
    PublishOptions options = PublishOptions.NONE.withSkipTrash(true).withXattrs(xattrs);
    int length = content.remaining();
    Supplier<CompletableFuture<FileStatus>> put =
        () ->
            client
                .smallFiles()
                .put(
                    file,
                    content,
                    /* replace= */ true,
                    Optional.empty(),
                    options,
                    /* synced= */ true);
    return edges().activity().write(file.path().text(), put, _ -> length);
  }

  @Override
  public CompletableFuture<Void> sync(FileStatus file, List<ChunkLayout> chunks) {
    return new FileSync(edges(), router(), client.timeoutNanos(), file).sync(chunks);
  }

  @Override
  public CompletableFuture<FileStatus> cloneFile(FilePath source, FilePath target) {
    return router()
        .change(
            "clone " + source,
            (master, id) -> master.cloneTree(id, source, target, SnapshotApi.CloneMode.PRESERVE));
  }

  @Override
  public CompletableFuture<FileStatus> concat(FilePath file, FilePath added) {
    return router()
        .change("concat " + file, (master, id) -> master.concat(id, file, List.of(added)));
  }

  @Override
  public CompletableFuture<AsyncAppender> openAppender(FilePath file) {
    return client.openings().openForWrite(file, 0);
  }

  @Override
  public CompletableFuture<Runnable> markWriting(FileId file) {
    WriterMarks marks = client.smallFiles().marks();
    marks.begin(file);
    return marks.send(file).thenApply(_ -> () -> marks.end(file, Futures::done).run());
  }

  @Override
  public CompletableFuture<AsyncEditor> openEditor(FilePath file) {
    return client
        .openEditor(file, 0)
        .thenApply(editor -> {
          editor.setSkipTrash(true);
          return editor;
        });
  }
}
