package io.leasefs.client.delegation;

import io.leasefs.client.edge.MemoryShare;
import io.leasefs.client.write.small.Draft;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * The content of the small files that a session has created. A new file joins the journal with its
 * content and attributes, as one change. Later writes replace the whole content while that is
 * cheap. A file that has left this class never returns. No I/O and no clock.
 */
final class FileContents {
  private static final int MAX_TOTAL_BYTES = 32 << 20;
  private static final int MAX_DIRTY_FILES = 1_024;
  private static final int MAX_REWRITE_BYTES = 64 << 10;

  /** How far the files that are still being written may exceed the journal's limit. */
  private static final int MAX_EXCESS_BYTES = 4 << 20;

  /** A file that has been stored this much continues with ordinary writes. */
  private static final long MAX_STORED_BYTES = 2L << 20;

  private static final class Content {
    final Node node;
    byte[] bytes = new byte[0];

    /** Whether the journal has the file's creation. */
    boolean created;

    /** Whether the journal's last version of it is stored synced. */
    boolean synced;

    /** The bytes of all versions in the journal, which is what the cluster has had to store. */
    long storedBytes;

    /** The journal entry of the last version, and the state before it. */
    long sequence;

    /** The length up to which the next version has been taken from the allowance. */
    long chargedBytes;

    /** The number of ticks since it became dirty. */
    int ticks;

    /** Whether the next version, and the last one, send the version before them to the trash. */
    boolean nextReplaces;

    boolean lastReplaces;

    boolean createdBefore;
    long storedBefore;

    Content(Node node) {
      this.node = node;
    }

    ByteBuffer buffer() {
      return ByteBuffer.wrap(bytes, 0, (int) node.length);
    }
  }

  private final Journal journal;
  private final MemoryShare memory;

  /** Least recently used first. */
  private final Map<Node, Content> contents = new LinkedHashMap<>(16, 0.75f, true);

  /** The files that differ from the journal's last version, oldest first. */
  private final Map<Node, Content> dirty = new LinkedHashMap<>();

  private long totalBytes;

  FileContents(Journal journal, MemoryShare memory) {
    this.memory = memory;
    this.journal = journal;
  }

  void create(Node file) {
    if (dirty.size() >= MAX_DIRTY_FILES) {
      commit(dirty.keySet().iterator().next());
    }
    Content content = new Content(file);
    contents.put(file, content);
    dirty.put(file, content);
  }

  boolean has(Node file) {
    return contents.containsKey(file);
  }

  /** Whether the file's creation has yet to join the journal. */
  boolean isUnsent(Node file) {
    Content content = dirty.get(file);
    return content != null && !content.created;
  }

  /** Whether the content will be on disk once the journal has been sent. */
  boolean isSynced(Node file) {
    Content content = contents.get(file);
    return content != null && content.synced && !dirty.containsKey(file);
  }

  List<Node> dirtyFiles() {
    return List.copyOf(dirty.keySet());
  }

  /** The whole content, which is valid until the next change. */
  Optional<ByteBuffer> content(Node file) {
    return Optional.ofNullable(contents.get(file)).map(Content::buffer);
  }

  /** Returns false, having changed nothing, if the result cannot be kept here. */
  boolean write(Node file, long offset, ByteBuffer source, long nowMillis) {
    if (!resize(file, Math.max(file.length, offset + source.remaining()), nowMillis)) {
      return false;
    }
    source.get(Objects.requireNonNull(contents.get(file)).bytes, (int) offset, source.remaining());
    return true;
  }

  /** Like {@link #write}, for a new length. */
  boolean resize(Node file, long length, long nowMillis) {
    Content content = contents.get(file);
    if (content == null
        || length > limit(content)
        || !reserve(content, (int) length)
        || !charge(content, length)) {
      return false;
    }
    if (length < file.length) {
      Arrays.fill(content.bytes, (int) length, (int) file.length, (byte) 0);
    }
    file.length = length;
    file.parts = length == 0 ? 0 : 1;
    file.modified(nowMillis);
    file.contentVersion++;
    dirty.put(file, content);
    return true;
  }

  /**
   * Empties a file, and has the master keep its content. Bytes that were written into an empty file
   * and have been neither closed nor synced, such as a database's journal, are not sent for that.
   */
  boolean replace(Node file, long nowMillis) {
    Content content = contents.get(file);
    if (content != null && content.storedBytes > content.storedBefore) {
      commit(file);
      content.sequence = 0; // The next version must not withdraw this one.
      content.nextReplaces = true;
    }
    return resize(file, 0, nowMillis);
  }

  /** The master needs room for each version in full, under each of the file's names. */
  private static boolean charge(Content content, long length) {
    long growth = Math.max(0, length - content.chargedBytes);
    boolean fits = content.node.trySpend(growth * content.node.links, 0);
    if (fits) {
      content.chargedBytes += growth;
    }
    return fits;
  }

  private static int limit(Content content) {
    if (content.storedBytes == 0) {
      return SmallFiles.MAX_FILE_BYTES;
    }
    return content.storedBytes < MAX_STORED_BYTES ? MAX_REWRITE_BYTES : -1;
  }

  private boolean reserve(Content content, int length) {
    int capacity = content.bytes.length;
    if (length <= capacity) {
      return true;
    }
    int larger = Math.max(length, Math.min(SmallFiles.MAX_FILE_BYTES, 2 * capacity));
    Iterator<Content> oldest = contents.values().iterator();
    while (totalBytes + larger - capacity > memory.of(MAX_TOTAL_BYTES)) {
      if (!oldest.hasNext()) {
        return false;
      }
      Content other = oldest.next();
      if (!other.equals(content) && !dirty.containsKey(other.node)) {
        totalBytes -= other.bytes.length;
        oldest.remove();
      }
    }
    content.bytes = Arrays.copyOf(content.bytes, larger);
    totalBytes += larger - capacity;
    return true;
  }

  /**
   * Commits the files that have been dirty for this many ticks. Returns whether others are left.
   */
  boolean tick(int maxTicks) {
    for (Content content : List.copyOf(dirty.values())) {
      if (++content.ticks >= maxTicks) {
        commit(content.node);
      }
    }
    return !dirty.isEmpty();
  }

  /** Commits the dirty files if they are too much for one flush. Returns whether they were. */
  boolean commitIfExcessive() {
    long dirtyBytes = 0;
    for (Node file : dirty.keySet()) {
      dirtyBytes += file.length;
    }
    boolean excessive = dirtyBytes > journal.freeBytes() + MAX_EXCESS_BYTES;
    if (excessive) {
      dirtyFiles().forEach(this::commit);
    }
    return excessive;
  }

  /** Commits the dirty files at or below a node. */
  void commitWithin(Node top) {
    dirtyFiles().stream().filter(file -> file.isWithin(top)).forEach(this::commit);
  }

  /** Adds the file's current version to the journal, unless it is there. */
  void commit(Node file) {
    commit(file, /* sync= */ false);
  }

  /** Like {@link #commit(Node)}, and has the chunkservers force the content to disk. */
  void commitSynced(Node file) {
    commit(file, /* sync= */ true);
  }

  private void commit(Node file, boolean sync) {
    Content content = dirty.remove(file);
    if (content == null) {
      return;
    }
    content.ticks = 0;
    content.chargedBytes = 0;
    boolean wasSynced = content.synced;
    boolean replaced = content.sequence > 0 && journal.withdraw(content.sequence);
    if (!replaced) {
      content.createdBefore = content.created;
      content.storedBefore = content.storedBytes;
    }
    // A power failure must not take the old version's bytes along with the new ones.
    content.synced = sync || content.storedBefore > 0 || (replaced && wasSynced);
    content.storedBytes = content.storedBefore + file.length;
    content.created = true;
    content.lastReplaces = content.nextReplaces || (replaced && content.lastReplaces);
    content.nextReplaces = false;
    Draft draft =
        new Draft(
            file.status(),
            content.buffer(),
            content.synced,
            content.createdBefore ? rewriting(file, content.lastReplaces) : putting(file));
    content.sequence = add(file, draft);
    if (!content.createdBefore) {
      addTimes(file, file.times.asOf(file.modifiedMillis));
    }
  }

  /** Commits the file, and leaves its content to the cluster. */
  void release(Node file) {
    commit(file);
    discard(file);
  }

  /** Releases the files at or below a node. */
  void releaseWithin(Node top) {
    commitWithin(top);
    contents.keySet().stream().filter(file -> file.isWithin(top)).toList().forEach(this::discard);
  }

  /** Creates an unsent file empty and open. The caller must write the content that it had. */
  Draft handOver(Node file) {
    discard(file);
    Draft draft = new Draft(creation(file).apply(request(file).asExclusive(false)));
    long unused = add(file, draft);
    addTimes(file, file.times.withoutModified());
    return draft;
  }

  void discard(Node file) {
    dirty.remove(file);
    Content content = contents.remove(file);
    totalBytes -= content == null ? 0 : content.bytes.length;
  }

  /** A creation has no room for exact times, so they follow it. */
  private void addTimes(Node file, ExactTimes times) {
    if (!times.isEmpty()) {
      PathChange.At change = new PathChange.SetTimes(times).at(FilePath.ofId(file.id));
      long unused =
          add(file, new Draft(new Delegating.Step(change, file.changedMillis, Optional.empty())));
    }
  }

  private long add(Node file, Draft draft) {
    file.sequence =
        journal.add(
            new Journal.Entry(
                draft, Subject.of(file), TreeChanges.withAncestors(file), Optional.of(file.id)));
    return file.sequence;
  }

  private static Function<Optional<SmallFiles.Content>, Delegating.Step> putting(Node file) {
    SmallFiles.Create request = request(file);
    Optional<Long> modified = Optional.of(file.modifiedMillis);
    PublishOptions options = PublishOptions.NONE.withXattrs(file.xattrs);
    Function<SmallFiles.Change, Delegating.Step> creation = creation(file);
    return stored -> creation.apply(new SmallFiles.Put(request, stored, false, modified, options));
  }

  private static Function<Optional<SmallFiles.Content>, Delegating.Step> rewriting(
      Node file, boolean keepFormer) {
    long modified = file.modifiedMillis;
    long changed = file.changedMillis;
    return stored ->
        new Delegating.Step(
            new Delegating.Rewrite(file.id, stored, modified, keepFormer),
            changed,
            Optional.empty());
  }

  /** The step has the directory's time, which the file's creation has already moved. */
  private static Function<SmallFiles.Change, Delegating.Step> creation(Node file) {
    long millis = Objects.requireNonNull(file.parent).modifiedMillis;
    Optional<Delegating.NewInode> inode = Optional.of(TreeChanges.newInode(file));
    return change -> new Delegating.Step(change, millis, inode);
  }

  private static SmallFiles.Create request(Node file) {
    FileStatus status = file.status();
    return new SmallFiles.Create(
            Objects.requireNonNull(file.parent).addressOf(file.name),
            false,
            status.replication(),
            status.chunkBytes(),
            status.durability(),
            file.mode)
        .exactly();
  }
}
