package io.leasefs.chunkserver.store.directory;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.edge.TransferTarget;
import io.leasefs.common.edge.TransientDiskException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** Reports the calls of a disk, and their errors, to its {@link DiskProgress}. */
final class WatchedDisk implements Disk {
  private final Disk disk;
  private final DiskProgress progress;

  WatchedDisk(Disk disk, DiskProgress progress) {
    this.disk = disk;
    this.progress = progress;
  }

  private interface Query<T> {
    T ask() throws IOException;
  }

  private <T> T ask(Query<T> query) throws IOException {
    try (var _ = progress.beginCall()) {
      return query.ask();
    } catch (IOException e) {
      throw progress.failed(e);
    }
  }

  private void run(DiskCall call) throws IOException {
    try {
      progress.run(call);
    } catch (IOException e) {
      throw progress.failed(e);
    }
  }

  @Override
  public DiskFile open(String name, boolean create) throws IOException {
    return ask(() -> new File(disk.open(name, create)));
  }

  @Override
  public boolean exists(String name) throws IOException {
    return ask(() -> disk.exists(name));
  }

  @Override
  public void delete(String name) throws IOException {
    run(() -> disk.delete(name));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    run(() -> disk.rename(from, to));
  }

  @Override
  public boolean reflink(String from, String to) throws IOException {
    return ask(() -> disk.reflink(from, to));
  }

  @Override
  public boolean hasSharedBlocks(String name) throws IOException {
    return ask(() -> disk.hasSharedBlocks(name));
  }

  @Override
  public void createFolder(String name) throws IOException {
    run(() -> disk.createFolder(name));
  }

  @Override
  public List<String> list(String folder) throws IOException {
    return ask(() -> disk.list(folder));
  }

  @Override
  public void forceFolder(String folder) throws IOException {
    try (var _ = progress.beginForce()) {
      disk.forceFolder(folder);
    } catch (IOException e) {
      throw progress.failed(e);
    }
  }

  /** Does not count as work, because no request waits for it. */
  @Override
  public void forceAll() throws IOException {
    try {
      disk.forceAll();
    } catch (IOException e) {
      throw progress.failed(e);
    }
    progress.deviceAnswered();
  }

  @Override
  public boolean forceAllReportsErrors() {
    return disk.forceAllReportsErrors();
  }

  @Override
  public void prefetch(String name, long position, long count) {
    try (var _ = progress.beginCall()) {
      disk.prefetch(name, position, count);
    } catch (TransientDiskException unresponsive) {
      // The read that follows is refused too.
    }
  }

  @Override
  public long completedRequests() {
    return disk.completedRequests();
  }

  /** Its errors are not counted, because each counted error leads to a probe. */
  @Override
  public void probe(String name) throws IOException {
    try (var _ = progress.beginRead()) {
      disk.probe(name);
    }
  }

  @Override
  public boolean isReplaced() throws IOException {
    return disk.isReplaced();
  }

  @Override
  public long freeBytes() throws IOException {
    return disk.freeBytes();
  }

  @Override
  public long totalBytes() throws IOException {
    return disk.totalBytes();
  }

  private final class File implements DiskFile {
    private final DiskFile file;

    File(DiskFile file) {
      this.file = file;
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      try (var _ = progress.beginRead()) {
        return file.read(target, position);
      } catch (IOException e) {
        throw progress.failed(e);
      }
    }

    /** Does not count as work, because it also waits for the receiver. */
    @Override
    public void transferTo(long position, int count, TransferTarget target) throws IOException {
      file.transferTo(position, count, target);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      run(() -> file.write(source, position));
    }

    @Override
    public void write(ByteBuffer[] sources, long position) throws IOException {
      run(() -> file.write(sources, position));
    }

    @Override
    public void writeZeros(long position, long count) throws IOException {
      run(() -> file.writeZeros(position, count));
    }

    @Override
    public void truncate(long length) throws IOException {
      run(() -> file.truncate(length));
    }

    @Override
    public void writeUncached(ByteBuffer[] sources, long position) throws IOException {
      try (var _ = progress.beginCall()) {
        file.writeUncached(sources, position);
        progress.deviceAnswered();
      } catch (IOException e) {
        throw progress.failed(e);
      }
    }

    @Override
    public void force() throws IOException {
      try (var _ = progress.beginForce()) {
        file.force();
        progress.deviceAnswered();
      } catch (IOException e) {
        throw progress.failed(e);
      }
    }

    @Override
    public long size() throws IOException {
      return file.size();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }

    @Override
    public String toString() {
      return file.toString();
    }
  }
}
