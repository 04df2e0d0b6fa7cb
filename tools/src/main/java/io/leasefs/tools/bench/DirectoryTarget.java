package io.leasefs.tools.bench;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;

/** A directory of this machine, such as a mount. */
record DirectoryTarget(Path root) implements Target {
  Path resolve(String path) {
    return root.resolve(path.substring(1));
  }

  @Override
  public Output create(String path) throws IOException {
    FileOutputStream stream = new FileOutputStream(resolve(path).toFile());
    return new Output() {
      @Override
      public void write(byte[] bytes, int from, int length) throws IOException {
        stream.write(bytes, from, length);
      }

      // POSIX has no flush weaker than fsync.
      @Override
      public void flush(boolean sync) throws IOException {
        stream.getFD().sync();
      }

      @Override
      public void close() throws IOException {
        stream.close();
      }
    };
  }

  @Override
  public Input open(String path) throws IOException {
    RandomAccessFile file = new RandomAccessFile(resolve(path).toFile(), "r");
    return new Input() {
      @Override
      public int read(byte[] bytes, int from, int length) throws IOException {
        return file.read(bytes, from, length);
      }

      @Override
      public void readFully(long offset, byte[] bytes) throws IOException {
        file.seek(offset);
        file.readFully(bytes);
      }

      @Override
      public void close() throws IOException {
        file.close();
      }
    };
  }

  @Override
  public boolean exists(String path) {
    return Files.exists(resolve(path));
  }

  @Override
  public long length(String path) throws IOException {
    return Files.size(resolve(path));
  }

  @Override
  public int countEntries(String directory) throws IOException {
    return MoreFiles.listFiles(resolve(directory)).size();
  }

  @Override
  public void mkdirs(String path) throws IOException {
    Files.createDirectories(resolve(path));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Files.move(resolve(from), resolve(to));
  }

  @Override
  public void delete(String path) throws IOException {
    MoreFiles.deleteRecursively(resolve(path), RecursiveDeleteOption.ALLOW_INSECURE);
  }
}
