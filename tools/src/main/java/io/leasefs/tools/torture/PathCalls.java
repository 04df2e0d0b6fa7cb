package io.leasefs.tools.torture;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Runs {@link FileCalls} on a {@link FileSystem}: the cluster's, or the local one for a mount. */
final class PathCalls implements FileCalls {
  private static final int READ_BYTES = 256 << 10;

  private record Listing(DirectoryStream<Path> stream, Iterator<Path> entries)
      implements Closeable {
    @Override
    public void close() throws IOException {
      stream.close();
    }
  }

  private final FileSystem files;
  private final AtomicLong lastHandle = new AtomicLong();
  private final Map<Long, Closeable> opened = new ConcurrentHashMap<>();
  private final Map<Long, FileLock> locks = new ConcurrentHashMap<>();

  PathCalls(FileSystem files) {
    this.files = files;
  }

  @Override
  public long open(String path, Set<StandardOpenOption> options) throws IOException {
    return register(FileChannel.open(files.getPath(path), options));
  }

  @Override
  public void seek(long handle, long position) throws IOException {
    channel(handle).position(position);
  }

  @Override
  public void write(long handle, byte[] bytes) throws IOException {
    ByteBuffer buffer = ByteBuffer.wrap(bytes);
    while (buffer.hasRemaining()) {
      channel(handle).write(buffer);
    }
  }

  @Override
  public byte[] read(long handle) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    while (channel(handle).read(buffer.clear(), bytes.size()) >= 0) {
      bytes.write(buffer.array(), 0, buffer.position());
    }
    return bytes.toByteArray();
  }

  @Override
  public void sync(long handle) throws IOException {
    channel(handle).force(true);
  }

  @Override
  public void truncate(long handle, long length) throws IOException {
    channel(handle).truncate(length);
  }

  @Override
  public boolean tryLock(long handle) throws IOException {
    FileLock lock = channel(handle).tryLock();
    if (lock != null) {
      locks.put(handle, lock);
    }
    return lock != null;
  }

  @Override
  public void unlock(long handle) throws IOException {
    Objects.requireNonNull(locks.remove(handle)).release();
  }

  @Override
  @SuppressWarnings("StreamResourceLeak") // closed through its handle
  public long openDirectory(String path) throws IOException {
    DirectoryStream<Path> stream = Files.newDirectoryStream(files.getPath(path));
    return register(new Listing(stream, stream.iterator()));
  }

  @Override
  public List<String> readDirectory(long handle, int max) throws IOException {
    Iterator<Path> entries = ((Listing) Objects.requireNonNull(opened.get(handle))).entries();
    List<String> names = new ArrayList<>();
    try {
      while (names.size() < max && entries.hasNext()) {
        names.add(String.valueOf(entries.next().getFileName()));
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    return names;
  }

  @Override
  public void close(long handle) throws IOException {
    locks.remove(handle);
    Objects.requireNonNull(opened.remove(handle)).close();
  }

  @Override
  public byte[] readFile(String path) throws IOException {
    try (InputStream stream = Files.newInputStream(files.getPath(path))) {
      return stream.readAllBytes();
    }
  }

  @Override
  public long length(String path) throws IOException {
    return Files.size(files.getPath(path));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Files.move(files.getPath(from), files.getPath(to), StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public void link(String path, String existing) throws IOException {
    Files.createLink(files.getPath(path), files.getPath(existing));
  }

  @Override
  public int linkCount(String path) throws IOException {
    return (Integer) Files.getAttribute(files.getPath(path), "unix:nlink");
  }

  @Override
  public void exchange(String path, String other) throws IOException {
    NativeCalls.exchange(path, other);
  }

  @Override
  public void punchHole(String path, long length) throws IOException {
    NativeCalls.punchHole(path, length);
  }

  @Override
  public void putThroughUnnamedFile(String path, byte[] bytes) throws IOException {
    NativeCalls.putThroughUnnamedFile(path, bytes);
  }

  @Override
  public void delete(String path) throws IOException {
    Files.delete(files.getPath(path));
  }

  private long register(Closeable resource) {
    long handle = lastHandle.incrementAndGet();
    opened.put(handle, resource);
    return handle;
  }

  private FileChannel channel(long handle) {
    return (FileChannel) Objects.requireNonNull(opened.get(handle));
  }
}
