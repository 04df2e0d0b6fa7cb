package io.leasefs.client;

import io.leasefs.client.activity.ActivityMeter;
import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.buffer.SharedMemory;
import io.leasefs.client.change.NamespaceClient;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.client.lookup.Lookups;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.client.meta.Patience;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Gives LeaseFS's own modules the parts of a client. Not an API: any release may change it. */
public final class InternalAccess {
  private InternalAccess() {}

  /** Creates one of several clients that share a heap. The caller counts it in that memory. */
  public static LeaseFs connect(LeaseFsConfig config, Patience patience, SharedMemory memory) {
    return LeaseFs.connect(config, patience, memory);
  }

  public static MasterCalls masters(LeaseFs client) {
    return client.masters;
  }

  public static NamespaceClient namespace(LeaseFs client) {
    return client.namespace;
  }

  public static ActivityMeter activity(LeaseFs client) {
    return client.activity();
  }

  public static Lookups lookups(LeaseFs client) {
    return client.lookups;
  }

  /** See {@link io.leasefs.client.meta.MasterRouter#unusable}. */
  public static CompletableFuture<LeaseFsException> unusable(LeaseFs client) {
    return client.files.router().unusable();
  }

  public static LeasedReads leased(LeaseFs client) {
    return client.leased;
  }

  public static FileContext files(LeaseFs client) {
    return client.files;
  }

  /** Makes {@link #namespace} use delegations. Call it once, before any handle is opened. */
  public static DelegationClient delegate(LeaseFs client, String name, boolean writeBack) {
    return client.delegate(name, writeBack);
  }

  /** Waits for {@link NamespaceClient#createFile}. */
  public static FileHandle createFile(LeaseFs client, FileStatus in, String name, NewEntry entry) {
    return handle(client, Waits.change(client.namespace.createFile(in, name, entry)));
  }

  /** Waits for {@link NamespaceClient#createHidden}. */
  public static FileHandle createHidden(LeaseFs client, FileStatus in, NewEntry entry) {
    return handle(client, Waits.change(client.namespace.createHidden(in, entry)));
  }

  private static FileHandle handle(LeaseFs client, NamespaceClient.Created file) {
    return client.handles().handle(file.descriptor(), file.status());
  }

  /**
   * Sends what the client's handles have written to the file, so that a time that is set next
   * stays.
   */
  public static void finishWrites(LeaseFs client, FileStatus status) {
    client.handles().table().find(status.id()).ifPresent(file -> Waits.change(file.finishWrites()));
  }

  /** Makes what the client's handles have written to the file as durable as a close would. */
  public static void syncAsAtClose(LeaseFs client, FileStatus status) {
    client.handles().table().find(status.id()).ifPresent(file -> Waits.change(file.finish()));
  }

  /** Keeps the client's handles from moving this modification time back when they close. */
  public static void timeShown(LeaseFs client, FileStatus status) {
    client
        .handles()
        .table()
        .find(status.id())
        .ifPresent(file -> file.shown(status.modifiedMillis()));
  }

  /**
   * Like {@link FileHandle#readThrough}, but may keep a reader for later calls.
   *
   * @param leases returns equal values only if no other client has changed the file in between, and
   *     empty if that is not known
   */
  public static int readThrough(
      FileHandle handle,
      long offset,
      ByteBuffer target,
      Supplier<Optional<?>> leases,
      Supplier<FileReader> readers) {
    return handle.readThrough(offset, target, leases, readers);
  }

  public static RangeSession session(RangeLocks locks) {
    return locks.session();
  }

  public static MetadataCache cache(CacheLeases leases) {
    return leases.cache;
  }

  /** Like {@link FileHandle#closeDuplicate}, without waiting. Dependent actions must not block. */
  public static CompletableFuture<Void> closeDuplicate(FileHandle handle) {
    return handle.descriptor.close();
  }

  /**
   * Prepares a handle that will write this file. If the file is locked, this fails at once, and not
   * after a buffered write. If its bucket locks a file when the last writer closes, the handle
   * keeps a writer until its own close.
   */
  public static void beforeWrites(LeaseFs client, FileHandle handle, FileStatus file) {
    if (!file.objectLock().isNone() || (!file.versionId().isNull() && locksAtClose(client, file))) {
      handle.keepOpenWithoutGaps();
    }
  }

  private static boolean locksAtClose(LeaseFs client, FileStatus file) {
    FilePath bucket = FilePath.ROOT.child(file.path().names().get(0));
    return client
        .find(bucket.text())
        .flatMap(top -> top.versioning().defaultRetention())
        .isPresent();
  }

  /** The checksum that the file's first chunk has had, if the reader knows it without a request. */
  public static Optional<FileChecksum> firstChunkChecksum(FileReader reader) {
    return reader.firstChunkChecksum();
  }

  /** A feed that also has the markers and deleted versions of a bucket. */
  public static ChangeFeed changesOfVersions(LeaseFs client, String directory, String cursor) {
    return client.changesOfVersions(directory, cursor);
  }
}
