package io.leasefs.client.write;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.lookup.Lookups;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.overwrite.AsyncEditor;
import io.leasefs.common.api.MasterApi.CreateFile;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Opens files for writing. Thread-safe. */
public final class WriterFactory {
  /** A put in progress, whose content goes to the hidden file {@code sibling}. */
  public record Put(FilePath target, FilePath sibling, StreamWriter writer) {}

  /** When a new file gets its first chunk. */
  private enum FirstChunk {
    AT_ONCE,
    WHEN_NEEDED
  }

  private final FileContext context;
  private final MasterCalls masters;
  private final Lookups lookups;
  private final UnclosedWriters openWriters;
  private final boolean shortLived;
  private final RecentFiles recent = new RecentFiles();

  /**
   * @param shortLived whether closing a file also ends the client's session
   */
  public WriterFactory(
      FileContext context,
      MasterCalls masters,
      Lookups lookups,
      UnclosedWriters openWriters,
      boolean shortLived) {
    this.context = context;
    this.masters = masters;
    this.lookups = lookups;
    this.openWriters = openWriters;
    this.shortLived = shortLived;
  }

  public StreamWriter create(SmallFiles.Create file) {
    return create(file, shortLived);
  }

  private StreamWriter create(SmallFiles.Create file, boolean endsSession) {
    if (recent.predictLarge()) {
      try {
        return soleWriter(createAlone(file, FirstChunk.AT_ONCE), endsSession);
      } catch (LeaseFsException failure) {
        // A small file may still fit.
        if (failure.code() != ErrorCode.NO_SPACE && failure.code() != ErrorCode.QUOTA_EXCEEDED) {
          throw failure;
        }
      }
    }
    return soleWriter(createInBatch(file), endsSession).allowingSmallFile();
  }

  public StreamWriter createWithChunk(SmallFiles.Create file) {
    masters.checkCluster();
    return soleWriter(createAlone(file, FirstChunk.AT_ONCE), shortLived);
  }

  public StreamWriter createExclusive(SmallFiles.Create file, boolean overwrite) {
    return soleWriter(createInBatch(file.asExclusive(overwrite)), shortLived).allowingSmallFile();
  }

  /** Creates a file and closes it. */
  public FileStatus createEmpty(SmallFiles.Create file) {
    masters.beforeRequest();
    return Waits.change(
        createAlone(file, FirstChunk.WHEN_NEEDED).close(Optional.empty(), shortLived));
  }

  public AsyncAppender createInBatch(SmallFiles.Create file) {
    masters.checkCluster();
    return opened(context.smallFiles().create(file));
  }

  private AsyncAppender createAlone(SmallFiles.Create file, FirstChunk firstChunk) {
    CreateFile request =
        new CreateFile(
            file.path(),
            file.parents(),
            file.replication(),
            file.chunkBytes(),
            file.durability(),
            file.mode(),
            firstChunk == FirstChunk.AT_ONCE,
            file.choices());
    return opened(context.openings().create(request));
  }

  public StreamWriter append(String path, long token) {
    AsyncAppender appender = openAppender(path, token);
    return writer(appender, appender.status().openWriters() <= 1, shortLived);
  }

  public StreamWriter appendExclusive(String path) {
    masters.beforeRequest();
    StreamWriter writer =
        soleWriter(opened(context.openings().openExclusive(FilePath.parse(path))), shortLived);
    try {
      writer.setStatus(lookups.withFlushedLength(writer.status()));
      return writer;
    } catch (LeaseFsException failure) {
      writer.abort();
      throw failure;
    }
  }

  public AsyncAppender openAppender(String path, long token) {
    masters.beforeRequest();
    return opened(context.openings().openForWrite(FilePath.parse(path), token));
  }

  public AsyncEditor openEditor(String path, long token) {
    masters.beforeRequest();
    return opened(context.openEditor(FilePath.parse(path), token), AsyncEditor::close);
  }

  /**
   * Creates the hidden file of a put.
   *
   * @param request returns the request that creates a file at the given path
   */
  public Put put(
      String path, Function<FilePath, SmallFiles.Create> request, boolean replace, long token) {
    FilePath named = FilePath.parse(path);
    Optional<FileStatus> existing = Lookups.ifFound(() -> lookups.uncachedStatus(path));
    // A path that is only an id does not name the directory of the hidden file.
    FilePath target =
        named.parent().isRoot() ? existing.map(FileStatus::path).orElse(named) : named;
    if (existing.isPresent() && existing.get().isDirectory()) {
      throw new LeaseFsException(ErrorCode.IS_A_DIRECTORY, path + ": is a directory");
    }
    if (existing.isPresent() && !replace) {
      throw new LeaseFsException(ErrorCode.ALREADY_EXISTS, path + ": exists already");
    }
    FilePath sibling = HiddenSibling.of(target, context.edges().random().nextLong());
    try {
      SmallFiles.Create file = request.apply(sibling);
      StreamWriter writer =
          token == 0 ? create(file, /* endsSession= */ false) : createFenced(file, token);
      writer.stage(target, () -> wasDiscarded(writer.status().id(), target));
      return new Put(target, sibling, writer);
    } catch (LeaseFsException failure) {
      throw HiddenSibling.withTarget(failure, sibling, target);
    }
  }

  /** Whether a put's hidden file is gone, although its directory is not. */
  private boolean wasDiscarded(FileId hidden, FilePath target) {
    try {
      return !exists(FilePath.ofId(hidden)) && exists(target.parent());
    } catch (LeaseFsException unknown) {
      return false; // The failure of the put is reported as it is.
    }
  }

  private boolean exists(FilePath path) {
    return Lookups.ifFound(() -> lookups.uncachedStatus(path.text())).isPresent();
  }

  private StreamWriter createFenced(SmallFiles.Create file, long token) {
    Waits.change(createAlone(file, FirstChunk.WHEN_NEEDED).closeWithoutSeal());
    return soleWriter(
        opened(context.openings().openForWrite(file.path(), token)), /* endsSession= */ false);
  }

  /** Call it before opening the file, which can change its time and fencing token. */
  public void checkTruncate(String path, long length) {
    FileStatus file = lookups.flushedStatus(path);
    if (file.isDirectory()) {
      throw new LeaseFsException(ErrorCode.IS_A_DIRECTORY, path + ": is a directory");
    }
    if (length < 0 || (length > file.lengthBytes() && !file.lengthIncomplete())) {
      throw invalid(
          path + ": cannot truncate to " + length + " bytes: the file has " + file.lengthBytes(),
          "truncate only shortens a file");
    }
  }

  /** Makes the file at least this long. */
  public void extend(String path, long length, long token) {
    if (lookups.flushedStatus(path).lengthBytes() >= length) {
      return;
    }
    AsyncEditor editor = openEditor(path, token);
    try {
      Waits.change(context.extend(editor, length));
      Waits.change(editor.finish());
    } finally {
      // If the close fails, the editor's session expires and closes the file.
      Waits.change(editor.close().exceptionally(failure -> null));
    }
  }

  /** Nobody else writes the file, so this writer seals the last chunk when it closes. */
  private StreamWriter soleWriter(AsyncAppender appender, boolean endsSession) {
    return writer(appender, /* sealsAtClose= */ true, endsSession);
  }

  private StreamWriter writer(AsyncAppender appender, boolean sealsAtClose, boolean endsSession) {
    StreamWriter writer =
        new StreamWriter(appender, context, openWriters, recent, sealsAtClose, endsSession);
    openWriters.add(writer, writer::closeWithClient);
    return writer;
  }

  private static AsyncAppender opened(CompletableFuture<AsyncAppender> opening) {
    return opened(opening, AsyncAppender::closeWithoutSeal);
  }

  /**
   * Waits for a file to open. If the wait is interrupted, the file is closed once it has opened.
   */
  private static <T, C> T opened(
      CompletableFuture<T> opening, Function<T, CompletableFuture<C>> close) {
    try {
      return Waits.change(opening);
    } catch (LeaseFsException failure) {
      Futures.ignore(opening.thenCompose(close));
      throw failure;
    }
  }
}
