package io.leasefs.server.disk;

import io.leasefs.common.concurrent.BufferPool;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes to an open file with {@code O_DIRECT}, which saves allocating, filling and writing back
 * pages of the page cache. Linux keeps such writes coherent with cached reads and writes.
 *
 * <p>The flag belongs to a descriptor, so the file is opened a second time. Only the few files that
 * the process has written most recently keep that descriptor between writes. Thread-safe.
 */
public final class DirectWriter {
  private static final Logger LOG = LoggerFactory.getLogger(DirectWriter.class);
  private static final int ALIGNMENT = BufferPool.PAGE_BYTES;

  private static final OpenOption DIRECT = directOption();

  private static final LongAdder WRITTEN_BYTES = new LongAdder();

  /** These are among the descriptors that {@link DescriptorBudget} reserves. */
  static final int MAX_KEPT = 16;

  /** The descriptors that no write is using, oldest first. Guarded by itself. */
  private static final SequencedMap<DirectWriter, FileChannel> KEPT = new LinkedHashMap<>();

  private final Path diskRoot;
  private final Path path;

  /** Detects that the path names another file. Null once direct writes are disabled. */
  private volatile @Nullable Object fileKey;

  /** The file at {@code path} must stay open for as long as this is used. */
  DirectWriter(Path diskRoot, Path path) {
    this.diskRoot = diskRoot;
    this.path = path;
    try {
      fileKey = currentKey();
    } catch (IOException e) {
      disable(e);
    }
  }

  /**
   * Writes as many of the leading buffers as direct I/O allows, and consumes them. It reports no
   * error: the caller writes the rest through the page cache, where a real fault occurs again.
   *
   * @return the position after the last byte written
   */
  long write(ByteBuffer[] sources, long from) {
    Object expected = fileKey;
    if (expected == null || from % ALIGNMENT != 0 || !isAligned(sources[0])) {
      return from;
    }
    long at = from;
    FileChannel channel = takeKept();
    try {
      if (channel == null) {
        channel = FileChannel.open(path, StandardOpenOption.WRITE, DIRECT);
        if (!expected.equals(currentKey())) {
          throw new IOException("the file was replaced");
        }
      }
      int count = 1;
      while (count < sources.length && isAligned(sources[count])) {
        count++;
      }
      if (count == 1) {
        at += channel.write(sources[0], from);
      } else {
        // One gathering write gives the device all buffers at once.
        at += channel.position(from).write(sources, 0, count);
      }
      channel = keep(channel);
    } catch (IOException | UnsupportedOperationException e) {
      disable(e);
    } finally {
      closeQuietly(channel);
    }
    WRITTEN_BYTES.add(at - from);
    return at;
  }

  /** Ends direct writes. A write that is still running closes its own descriptor. */
  void close() {
    fileKey = null;
    closeQuietly(takeKept());
  }

  private @Nullable FileChannel takeKept() {
    synchronized (KEPT) {
      return KEPT.remove(this);
    }
  }

  /** Returns the descriptor for which there is no room, if any. */
  private @Nullable FileChannel keep(FileChannel channel) {
    synchronized (KEPT) {
      if (fileKey == null || KEPT.putIfAbsent(this, channel) != null) {
        return channel;
      }
      return KEPT.size() > MAX_KEPT ? KEPT.remove(oldestOnThisDisk()) : null;
    }
  }

  /** Closing a file can block on its disk, and that must not stop a write to another disk. */
  private DirectWriter oldestOnThisDisk() {
    for (DirectWriter writer : KEPT.keySet()) {
      if (writer.diskRoot.equals(diskRoot)) {
        return writer;
      }
    }
    return this;
  }

  /** An error of the file is also reported by the fsync of its first descriptor. */
  private static void closeQuietly(@Nullable FileChannel channel) {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException e) {
      LOG.debug("cannot close a descriptor for direct writes reason=\"{}\"", e.toString());
    }
  }

  /** Returns the bytes that this process has written with direct I/O. */
  public static long writtenBytes() {
    return WRITTEN_BYTES.sum();
  }

  /** Naming the JDK's class in source causes a compiler warning that cannot be suppressed. */
  private static OpenOption directOption() {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("the Java runtime lacks the module jdk.unsupported", e);
    }
  }

  /**
   * Excludes heap buffers. The JDK would copy them to temporary aligned memory, and JDK 25 never
   * frees the unaligned buffers that it evicts from its cache to do so.
   */
  private static boolean isAligned(ByteBuffer source) {
    return source.isDirect()
        && source.remaining() % ALIGNMENT == 0
        && source.alignmentOffset(source.position(), ALIGNMENT) == 0;
  }

  private @Nullable Object currentKey() throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  private void disable(Exception cause) {
    fileKey = null;
    LOG.debug("direct writes are disabled file={} reason=\"{}\"", path, cause.toString());
  }
}
