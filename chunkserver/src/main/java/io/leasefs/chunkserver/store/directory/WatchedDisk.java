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

  @Override
  public DiskFile open(String name, boolean create) throws IOException {
    try (var _ = progress.beginCall()) {
      return new File(disk.open(name, create));
    } catch (IOException e) {
      throw progress.failed(e);
    }
  }

  @Override
  public boolean exists(String name) throws IOException {
    try (var _ = progress.beginCall()) {
      return disk.exists(name);
    } catch (IOException e) {
      throw progress.failed(e);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    try (var _ = progress.beginCall()) {
      disk.delete(name);
    } catch (IOException e) {
      throw progress.failed(e);
    }
  }

  @Override
  public void rename(String from, String to) throws IOException {
    try (var _ = progress.beginCall()) {
      disk.rename(from, to);
    } catch (IOException e) {
      throw progress.failed(e);
    }
  }

  @Override
  public boolean reflink(String from, String to) throws IOException {
    try (var _ = progress.beginCall()) {
      return disk.reflink(from, to);
    } catch (IOException e) {
      throw progress.failed(e);
    }
  }

  @Override
  public boolean hasSharedBlocks(String name) throws IOException {
    try (var _ = progress.beginCall()) {
      return disk.hasSharedBlocks(name);
    } catch (IOException e) {
      throw progress.failed(e);
    }
  }

  @Override
  public void createFolder(String name) throws IOException {
    try (var _ = progress.beginCall()) {
      disk.createFolder(name);
    } catch (IOException e) {
      throw progress.failed(e);
    }
  }

  @Override
  public List<String> list(String folder) throws IOException {
    try (var _ = progress.beginCall()) {
      return disk.list(folder);
    } catch (IOException e) {
      throw progress.failed(e);
    }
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
      try (var _ = progress.beginCall()) {
        file.write(source, position);
      } catch (IOException e) {
        throw progress.failed(e);
      }
    }

    @Override
    public void write(ByteBuffer[] sources, long position) throws IOException {
      try (var _ = progress.beginCall()) {
        file.write(sources, position);
      } catch (IOException e) {
        throw progress.failed(e);
      }
    }

    @Override
    public void writeZeros(long position, long count) throws IOException {
      try (var _ = progress.beginCall()) {
        file.writeZeros(position, count);
      } catch (IOException e) {
        throw progress.failed(e);
      }
    }

    @Override
    public void truncate(long length) throws IOException {
      try (var _ = progress.beginCall()) {
        file.truncate(length);
      } catch (IOException e) {
        throw progress.failed(e);
      }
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
