package io.leasefs.client.file;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** The files for which a client has descriptors. Thread-safe; never blocks. */
public final class OpenFileTable {
  /** Learns what happens to the files. It runs on the client's threads and must not block. */
  public interface Listener {
    /** Cached layouts of the file may be out of date. */
    void changed(FileId file);

    /** Bytes that were reported as written may not be in the file. */
    void lost(FileId file, LeaseFsException cause);
  }

  private static final class Entry {
    final OpenFile file;
    int descriptors;

    Entry(OpenFile file) {
      this.file = file;
    }
  }

  private final FileContext context;
  private final Listener listener;
  private final Semaphore bufferPermits;

  private volatile DelegatedFiles delegated = DelegatedFiles.NONE;
  private volatile boolean skipTrash;

  // Guarded by this.
  private final Map<FileId, Entry> entries = new LinkedHashMap<>();

  public OpenFileTable(FileContext context, Listener listener) {
    this.context = context;
    this.bufferPermits = context.buffers().scatteredWrites();
    this.listener = listener;
  }

  /**
   * Returns a descriptor without asking the master.
   *
   * @param address the path by which writers open the file
   */
  public Descriptor open(FileStatus file, FilePath address) {
    return descriptor(file, address, false);
  }

  /** Returns a descriptor that continues with the exclusive opening that has created a file. */
  public Descriptor adopt(AsyncAppender creator) {
    FileStatus file = creator.status();
    Descriptor descriptor = descriptor(file, FilePath.ofId(file.id()), true);
    descriptor.file().adopt(creator);
    return descriptor;
  }

  /** Applies to the files that are opened from now on. */
  public void use(DelegatedFiles delegations) {
    delegated = delegations;
  }

  /** Sets whether the files that are opened from now on discard their content when emptied. */
  public void setSkipTrash(boolean skip) {
    skipTrash = skip;
  }

  /** Returns a descriptor of a file that has just been created under a delegation. */
  public Descriptor adoptDelegated(FileStatus file) {
    Descriptor descriptor = descriptor(file, FilePath.ofId(file.id()), true);
    descriptor.file().wroteInMemory(descriptor);
    return descriptor;
  }

  /** Reports that the creation of a file, or writes in memory, have not reached the cluster. */
  public void lost(FileId file, LeaseFsException cause) {
    find(file).ifPresent(open -> open.lostInMemory(cause));
  }

  /** Sends a file's buffered bytes, and closes the writers that its delegation has kept open. */
  public CompletableFuture<Void> recalled(FileId file) {
    return find(file).map(OpenFile::recalled).orElseGet(Futures::done);
  }

  public synchronized Optional<OpenFile> find(FileId file) {
    return Optional.ofNullable(entries.get(file)).map(entry -> entry.file);
  }

  /** Sends all buffered bytes and closes all writers. Fails if bytes are lost meanwhile. */
  public CompletableFuture<Void> shutDown() {
    List<Entry> all;
    synchronized (this) {
      all = List.copyOf(entries.values());
    }
    return Futures.forAll(all, entry -> entry.file.shutDown());
  }

  private Descriptor descriptor(FileStatus file, FilePath address, boolean created) {
    Entry entry;
    synchronized (this) {
      entry =
          entries.computeIfAbsent(
              file.id(),
              id ->
                  new Entry(
                      new OpenFile(
                          context, file, address, listener, bufferPermits, delegated, skipTrash)));
      entry.descriptors++;
    }
    entry.file.opened(file);
    Descriptor descriptor = new Descriptor(entry.file, created, () -> leave(entry));
    if (created) {
      descriptor.willWrite();
    }
    return descriptor;
  }

  /** The last descriptor closes the writers. The file stays listed until they are closed. */
  private CompletableFuture<Void> leave(Entry entry) {
    synchronized (this) {
      if (entry.descriptors > 1 || entry.file.pending().isEmpty()) {
        if (--entry.descriptors == 0) {
          entries.remove(entry.file.id());
        }
        return Futures.done();
      }
    }
    CompletableFuture<Void> kept = entry.file.whileWritersAreKept();
    if (!kept.isDone()) {
      return leaveLater(entry, kept);
    }
    return entry.file.finishWrites().thenCompose(finished -> leave(entry));
  }

  /** One reference stays behind for the writers that a delegation keeps open. */
  private CompletableFuture<Void> leaveLater(Entry entry, CompletableFuture<Void> kept) {
    Futures.ignore(kept.thenCompose(closed -> leave(entry)));
    return Futures.done();
  }
}
