package io.leasefs.tools.bench;

import com.google.common.collect.Iterators;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import java.nio.ByteBuffer;
import java.util.function.Supplier;

/**
 * LeaseFS through its Java client.
 *
 * @param newClient connects further clients, which the caller closes
 * @param replication the replication factor of new files; 0 for the cluster's default
 */
public record ClientTarget(LeaseFs client, Supplier<LeaseFs> newClient, int replication)
    implements Target {
  public ClientTarget {
    replication = replication == 0 ? client.greeting().replication() : replication;
  }

  @Override
  public Output create(String path) {
    FileWriter writer = client.create(path, CreateOptions.DEFAULT.withReplication(replication));
    return new Output() {
      @Override
      public void write(byte[] bytes, int from, int length) {
        writer.write(bytes, from, length);
      }

      @Override
      public void flush(boolean sync) {
        if (sync) {
          writer.sync();
        } else {
          writer.flush();
        }
      }

      @Override
      public void close() {
        writer.close();
      }
    };
  }

  @Override
  public void createEmpty(String path) {
    var _ = client.touch(path, CreateOptions.DEFAULT.withReplication(replication), 0);
  }

  @Override
  public Input open(String path) {
    FileReader reader = client.open(path);
    return new Input() {
      @Override
      public int read(byte[] bytes, int from, int length) {
        return reader.read(bytes, from, length);
      }

      @Override
      public void readFully(long offset, byte[] bytes) {
        reader.readFully(offset, ByteBuffer.wrap(bytes));
      }

      @Override
      public void close() {
        reader.close();
      }
    };
  }

  @Override
  public boolean exists(String path) {
    return client.exists(path);
  }

  @Override
  public long length(String path) {
    return client.stat(path).lengthBytes();
  }

  @Override
  public int countEntries(String directory) {
    return Iterators.size(client.list(directory));
  }

  @Override
  public void mkdirs(String path) {
    var _ = client.mkdirs(path);
  }

  @Override
  public void rename(String from, String to) {
    var _ = client.rename(from, to, false);
  }

  @Override
  public void delete(String path) {
    client.delete(path, true, true);
  }
}
