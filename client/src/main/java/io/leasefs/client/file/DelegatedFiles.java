package io.leasefs.client.file;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.model.FileId;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * What open files need of a client's delegations. A small new file is kept in memory until it
 * outgrows that, and then continues with writers. The methods that return no future may be called
 * under a file's lock.
 */
public interface DelegatedFiles {
  /** For a client without delegations. */
  DelegatedFiles NONE = new DelegatedFiles() {};

  /**
   * A new file that is too large for memory.
   *
   * @param content what it held, which must be written first
   * @param creator its exclusive opening
   */
  record HandOver(ByteBuffer content, CompletableFuture<AsyncAppender> creator) {}

  /**
   * Writes in memory and advances the source, or returns false.
   *
   * @param awaited whether the caller will wait for {@link #commit}
   */
  default boolean write(FileId file, long offset, ByteBuffer source, boolean awaited) {
    return false;
  }

  /** Completes when more may be written in memory. */
  default CompletableFuture<Void> awaitRoom() {
    return Futures.done();
  }

  /**
   * Changes the length in memory, or returns false.
   *
   * @param skipTrash whether a length of zero discards the content, instead of keeping it
   */
  default boolean resize(FileId file, long length, Resize direction, boolean skipTrash) {
    return false;
  }

  /** Reads from memory as much as fits, and returns the file's length; empty if it is not there. */
  default OptionalLong read(FileId file, long offset, ByteBuffer target) {
    return OptionalLong.empty();
  }

  /** Present if a write that memory has refused belongs to a file that the master lacks. */
  default Optional<HandOver> handOver(FileId file) {
    return Optional.empty();
  }

  /** Sends the writes in memory, as a close must. A loss is reported to the file's table. */
  default CompletableFuture<Void> commit(FileId file) {
    return Futures.done();
  }

  /** Sends all changes. Completes with whether the file's content is then known to be on disk. */
  default CompletableFuture<Boolean> sync(FileId file) {
    return CompletableFuture.completedFuture(false);
  }

  /** Completes with whether the file is delegated, once the master has what is known of it. */
  default CompletableFuture<Boolean> settle(FileId file) {
    return CompletableFuture.completedFuture(false);
  }

  /** Completes when writers may send, which they must not do ahead of earlier changes. */
  default CompletableFuture<Void> beforeWriters(FileId file) {
    return Futures.done();
  }

  /** Every replica has these bytes. */
  default void acknowledged(FileId file, long offset, int bytes, long writtenMillis) {}

  /** The writers have changed the length as far as the direction allows. */
  default void resized(FileId file, long length, Resize direction, long millis) {}

  /** The writers have made holes within the file. */
  default void punched(FileId file, long millis) {}

  /** The writers have changed the file in another way, or have failed. */
  default void changedByWriters(FileId file) {}

  default void writersClosed(FileId file) {}

  /** Numbers the period for which no other client can have written this file; 0 if one can. */
  default long tenure(FileId file) {
    return 0;
  }

  /** Whether the writers may stay open after a close, because a recall will close them. */
  default boolean mayKeepWriters(FileId file) {
    return false;
  }
}
