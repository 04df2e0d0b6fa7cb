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
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes to an open file with {@code O_DIRECT}, which saves allocating, filling and writing back
 * pages of the page cache. Linux keeps such writes coherent with cached reads and writes.
 *
 * <p>The flag belongs to a descriptor, so each write opens the file again. That costs far less than
 * a large write, and an idle file needs no second descriptor. Thread-safe.
 */
public final class DirectWriter {
  private static final Logger LOG = LoggerFactory.getLogger(DirectWriter.class);
  private static final int ALIGNMENT = BufferPool.PAGE_BYTES;

  private static final OpenOption DIRECT = directOption();

  private static final LongAdder WRITTEN_BYTES = new LongAdder();

  private final Path path;

  /** Detects that the path names another file. Null once direct writes are disabled. */
  private volatile @Nullable Object fileKey;

  /** The file at {@code path} must stay open for as long as this is used. */
  DirectWriter(Path path) {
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
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE, DIRECT)) {
      if (!expected.equals(currentKey())) {
        throw new IOException("the file was replaced");
      }
      int count = 1;
      while (count < sources.length && isAligned(sources[count])) {
        count++;
      }
      // One gathering write gives the device all buffers at once.
      channel.position(from);
      for (int next = 0; next < count; next++) {
        while (sources[next].hasRemaining()) {
          at += channel.write(sources, next, count - next);
        }
      }
    } catch (IOException | UnsupportedOperationException e) {
      disable(e);
    }
    WRITTEN_BYTES.add(at - from);
    return at;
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
