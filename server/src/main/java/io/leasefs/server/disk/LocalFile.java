package io.leasefs.server.disk;

import static io.leasefs.server.disk.LocalDisk.named;

import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.TransferTarget;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** An open file of a {@link LocalDisk}. Thread-safe. */
final class LocalFile implements DiskFile {
  /**
   * Larger heap buffers are written one at a time. The JDK copies each heap buffer of a gathering
   * write to a native buffer of its own, and the thread caches all of those permanently.
   */
  private static final int MAX_GATHERED_HEAP_BYTES = 8 << 10;

  private final Path path;
  private final FileChannel channel;
  private final @Nullable DirectWriter direct;
  private final HolePuncher holes;

  /** Guards the channel's position, because java.nio has no positional gathering write. */
  private final Object position = new Object();

  private volatile @Nullable IOException forceFailure;

  LocalFile(Path path, FileChannel channel, @Nullable DirectWriter direct) {
    this.path = path;
    this.channel = channel;
    this.direct = direct;
    this.holes = new HolePuncher(path);
  }

  @Override
  public int read(ByteBuffer target, long from) throws IOException {
    int total = 0;
    try {
      while (target.hasRemaining()) {
        int count = channel.read(target, from + total);
        if (count < 0) {
          return total == 0 ? -1 : total;
        }
        total += count;
      }
    } catch (IOException e) {
      throw named("read at " + from, path, e);
    }
    return total;
  }

  @Override
  public void write(ByteBuffer source, long from) throws IOException {
    long at = from;
    try {
      while (source.hasRemaining()) {
        at += channel.write(source, at);
      }
    } catch (IOException e) {
      throw named("write at " + at, path, e);
    }
  }

  @Override
  public void write(ByteBuffer[] sources, long from) throws IOException {
    long at = from;
    for (int first = 0; first < sources.length; ) {
      int end = first + 1;
      long bytes = sources[first].remaining();
      while (end < sources.length && isGathered(sources[first]) && isGathered(sources[end])) {
        bytes += sources[end++].remaining();
      }
      if (end == first + 1) {
        write(sources[first], at);
      } else {
        gather(sources, first, end, at);
      }
      at += bytes;
      first = end;
    }
  }

  private static boolean isGathered(ByteBuffer source) {
    return source.isDirect() || source.remaining() <= MAX_GATHERED_HEAP_BYTES;
  }

  private void gather(ByteBuffer[] sources, int first, int end, long from) throws IOException {
    try {
      synchronized (position) {
        channel.position(from);
        for (int next = first; next < end; next++) {
          while (sources[next].hasRemaining()) {
            long _ = channel.write(sources, next, end - next);
          }
        }
      }
    } catch (IOException e) {
      throw named("write at " + from, path, e);
    }
  }

  @Override
  public void writeUncached(ByteBuffer[] sources, long from) throws IOException {
    long at = from;
    if (direct != null && sources.length > 0 && channel.isOpen()) {
      at = direct.write(sources, from);
    }
    write(sources, at);
  }

  @Override
  public void writeZeros(long from, long count) throws IOException {
    long size = size();
    long existing = Math.min(count, size - from);
    if (count > 0 && from + count > size) {
      write(Zeros.of(1), from + count - 1);
    }
    if (count > 0 && !holes.tryPunch(from, count)) {
      DiskFile.super.writeZeros(from, existing);
    }
  }

  @Override
  public void transferTo(long from, int count, TransferTarget target) throws IOException {
    long end = from + count;
    for (long at = from; at < end; ) {
      long sent = channel.transferTo(at, end - at, target.channel());
      if (sent == 0) {
        throw new EOFException(path + " ends before " + end);
      }
      at += sent;
    }
  }

  @Override
  public long size() throws IOException {
    try {
      return channel.size();
    } catch (IOException e) {
      throw named("size", path, e);
    }
  }

  @Override
  public void truncate(long length) throws IOException {
    try {
      channel.truncate(length);
    } catch (IOException e) {
      throw named("truncate to " + length, path, e);
    }
  }

  @Override
  public void force() throws IOException {
    IOException before = forceFailure;
    if (before != null) {
      throw new IOException("force " + path + ": an earlier force failed", before);
    }
    try {
      channel.force(/* metaData= */ false);
    } catch (IOException e) {
      IOException failure = LocalDisk.notForced("force", path, e);
      forceFailure = failure;
      throw failure;
    }
  }

  @Override
  public void close() throws IOException {
    if (direct != null) {
      direct.close();
    }
    channel.close();
  }

  @Override
  public String toString() {
    return path.toString();
  }
}
