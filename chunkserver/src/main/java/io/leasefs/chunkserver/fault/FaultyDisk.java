package io.leasefs.chunkserver.fault;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.edge.TransferTarget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.LongConsumer;

/** A disk that can be made slow or full, to hang, or to have bad sectors. */
public final class FaultyDisk implements Disk {
  private static final long HANG_POLL_NANOS = 50_000_000;

  private final Disk inner;
  private final String directory;
  private final Faults faults;
  private final LongConsumer pause;

  /** Wraps a disk. {@code pause} blocks the calling thread for the given nanoseconds. */
  public FaultyDisk(Disk inner, String directory, Faults faults, LongConsumer pause) {
    this.directory = directory;
    this.inner = inner;
    this.faults = faults;
    this.pause = pause;
  }

  private void waitWhileHanging() {
    while (faults.hangs(directory)) {
      pause.accept(HANG_POLL_NANOS);
    }
  }

  private void beforeChange() throws IOException {
    waitWhileHanging();
    long delay = faults.diskDelayNanos();
    if (delay > 0) {
      pause.accept(delay);
    }
  }

  private void beforeGrowth() throws IOException {
    beforeChange();
    if (faults.diskFull()) {
      throw new DiskFullException("disk full (injected fault)");
    }
  }

  @Override
  public DiskFile open(String name, boolean create) throws IOException {
    waitWhileHanging();
    return new File(inner.open(name, create), name);
  }

  @Override
  public boolean exists(String name) throws IOException {
    return inner.exists(name);
  }

  @Override
  public void delete(String name) throws IOException {
    waitWhileHanging();
    faults.badSectors().overwritten(name, 0, Long.MAX_VALUE);
    inner.delete(name);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    waitWhileHanging();
    inner.rename(from, to);
  }

  @Override
  public boolean reflink(String from, String to) throws IOException {
    beforeGrowth();
    return inner.reflink(from, to);
  }

  @Override
  public boolean hasSharedBlocks(String name) throws IOException {
    return inner.hasSharedBlocks(name);
  }

  @Override
  public void createFolder(String name) throws IOException {
    inner.createFolder(name);
  }

  @Override
  public List<String> list(String folder) throws IOException {
    return inner.list(folder);
  }

  @Override
  public void forceFolder(String folder) throws IOException {
    waitWhileHanging();
    inner.forceFolder(folder);
  }

  @Override
  public void forceAll() throws IOException {
    beforeChange();
    inner.forceAll();
  }

  @Override
  public boolean forceAllReportsErrors() {
    return inner.forceAllReportsErrors();
  }

  @Override
  public void prefetch(String name, long position, long count) {
    inner.prefetch(name, position, count);
  }

  @Override
  public long completedRequests() {
    return faults.diskDelayNanos() > 0 || faults.hangs(directory) ? 0 : inner.completedRequests();
  }

  @Override
  public void probe(String name) throws IOException {
    waitWhileHanging();
    inner.probe(name);
  }

  @Override
  public boolean isReplaced() throws IOException {
    return inner.isReplaced();
  }

  @Override
  public long freeBytes() throws IOException {
    return faults.diskFull() ? 0 : inner.freeBytes();
  }

  @Override
  public long totalBytes() throws IOException {
    return inner.totalBytes();
  }

  private final class File implements DiskFile {
    private final DiskFile file;
    private final String name;

    File(DiskFile file, String name) {
      this.name = name;
      this.file = file;
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      waitWhileHanging();
      faults.badSectors().beforeRead(name, position, target.remaining());
      return file.read(target, position);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      beforeGrowth();
      faults.badSectors().overwritten(name, position, source.remaining());
      file.write(source, position);
    }

    @Override
    public void write(ByteBuffer[] sources, long position) throws IOException {
      beforeGrowth();
      file.write(sources, position);
    }

    @Override
    public void writeZeros(long position, long count) throws IOException {
      beforeGrowth();
      faults.badSectors().overwritten(name, position, count);
      file.writeZeros(position, count);
    }

    @Override
    public void writeUncached(ByteBuffer[] sources, long position) throws IOException {
      beforeGrowth();
      file.writeUncached(sources, position);
    }

    @Override
    public void transferTo(long position, int count, TransferTarget target) throws IOException {
      waitWhileHanging();
      faults.badSectors().beforeRead(name, position, count);
      file.transferTo(position, count, target);
    }

    @Override
    public long size() throws IOException {
      return file.size();
    }

    @Override
    public void truncate(long length) throws IOException {
      beforeChange();
      file.truncate(length);
    }

    @Override
    public void force() throws IOException {
      beforeChange();
      file.force();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
