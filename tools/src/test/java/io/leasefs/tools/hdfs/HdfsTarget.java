package io.leasefs.tools.hdfs;

import io.leasefs.tools.bench.Target;
import java.io.IOException;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;

/** HDFS through its Java client. */
record HdfsTarget(FileSystem client) implements Target {
  @Override
  public Output create(String path) throws IOException {
    FSDataOutputStream stream = client.create(new Path(path), false);
    return new Output() {
      @Override
      public void write(byte[] bytes, int from, int length) throws IOException {
        stream.write(bytes, from, length);
      }

      @Override
      public void flush(boolean sync) throws IOException {
        if (sync) {
          stream.hsync();
        } else {
          stream.hflush();
        }
      }

      @Override
      public void close() throws IOException {
        stream.close();
      }
    };
  }

  @Override
  public Input open(String path) throws IOException {
    FSDataInputStream stream = client.open(new Path(path));
    return new Input() {
      @Override
      public int read(byte[] bytes, int from, int length) throws IOException {
        return stream.read(bytes, from, length);
      }

      @Override
      public void readFully(long offset, byte[] bytes) throws IOException {
        stream.readFully(offset, bytes);
      }

      @Override
      public void close() throws IOException {
        stream.close();
      }
    };
  }

  @Override
  public boolean exists(String path) throws IOException {
    return client.exists(new Path(path));
  }

  @Override
  public long length(String path) throws IOException {
    return client.getFileStatus(new Path(path)).getLen();
  }

  @Override
  public int countEntries(String directory) throws IOException {
    return client.listStatus(new Path(directory)).length;
  }

  @Override
  public void mkdirs(String path) throws IOException {
    require(client.mkdirs(new Path(path)), "create", path);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    require(client.rename(new Path(from), new Path(to)), "rename", from);
  }

  @Override
  public void delete(String path) throws IOException {
    require(client.delete(new Path(path), true), "delete", path);
  }

  private static void require(boolean succeeded, String action, String path) throws IOException {
    if (!succeeded) {
      throw new IOException("HDFS could not " + action + " " + path);
    }
  }
}
