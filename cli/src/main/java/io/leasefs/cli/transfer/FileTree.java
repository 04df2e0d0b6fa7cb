package io.leasefs.cli.transfer;

import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.NameOrder;
import java.io.IOException;
import java.io.InputStream;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;

/**
 * One side of a copy: the local file system or the cluster. Thread-safe; calls block.
 *
 * @param <P> the type of a path
 */
interface FileTree<P> {
  /** Receives the attributes that could not be set. */
  interface AttributeFailures {
    void report(Object path, String reason);
  }

  /**
   * Who uses the tree.
   *
   * @param group that of the caller's own entries; empty in the cluster
   * @param privileged whether that is root or an administrator
   */
  record Caller(String user, String group, List<String> groups, boolean privileged) {}

  /** Looks up a path that the user named, following local symbolic links. */
  Optional<TreeEntry<P>> find(P path) throws IOException;

  P child(P directory, String name);

  /** The entries of a directory, ordered by {@link NameOrder#compare}. */
  Iterator<TreeEntry<P>> list(P directory) throws IOException;

  /** What a {@link #write} to this path would replace. */
  Optional<TreeEntry<P>> replaced(P path) throws IOException;

  Caller caller();

  /** The owner and group that a new entry at this path gets by itself. */
  EntryAttributes.Owner ownerOfNew(P path) throws IOException;

  /** Whether entries can belong to, or name, this user or group. */
  default boolean knows(AclEntry.Kind kind, String name) {
    return true;
  }

  /** Whether a file that is listed cannot be read any more. Only one thread may call this. */
  default boolean isLost(TreeEntry<P> file) {
    return false;
  }

  InputStream open(TreeEntry<P> file) throws IOException;

  /**
   * Writes a file atomically, with the attributes and time of {@code source}. The input has been
   * consumed when this returns; the future completes with the length once the file is in place.
   */
  CompletableFuture<Long> write(P path, TreeEntry<?> source, InputStream in, LongConsumer progress)
      throws IOException;

  /** Creates a file that shares the data of {@code source} and returns its length, if it can. */
  default Optional<Long> share(P path, TreeEntry<?> source) {
    return Optional.empty();
  }

  /** Creates a symbolic link with the target and time of {@code source}. */
  void link(P path, TreeEntry<?> source) throws IOException;

  /** Gives a file another name. Returns false if this tree cannot, so that it must be copied. */
  boolean hardLink(P path, P existing, TreeEntry<?> source) throws IOException;

  /** Whether a {@link #write} that failed in this way may succeed while no other is running. */
  default boolean mayWriteAlone(Throwable failure) {
    return false;
  }

  /** The CRC32C of a file's content. */
  int checksum(TreeEntry<P> file) throws IOException;

  /** Whether an entry has this modification time, as precisely as this tree stores times. */
  default boolean hasTime(TreeEntry<P> entry, long millis) {
    return entry.modifiedMillis() == millis;
  }

  /** Whether an entry has the attributes of {@code source}, apart from its time. */
  default boolean hasAttributes(TreeEntry<P> entry, TreeEntry<?> source) {
    return source.attributes().appliedTo(entry).equals(entry.attributes());
  }

  TreeEntry<P> createDirectory(P path, TreeEntry<?> source) throws IOException;

  /** Lets the entries of a read-only directory be changed, until its attributes are set again. */
  default void allowWrites(TreeEntry<P> directory) throws IOException {}

  /** Gives a copy the attributes and modification time of {@code source}, if that is allowed. */
  void setAttributes(TreeEntry<P> copy, TreeEntry<?> source) throws IOException;

  /** Deletes a file, or a directory with its contents. */
  void delete(P path) throws IOException;
}
