package io.leasefs.tools.bench;

import java.io.Closeable;
import java.io.IOException;

/** A file system that {@link Bench} measures. Its methods block, and many threads call them. */
public interface Target {
  Output create(String path) throws IOException;

  default void createEmpty(String path) throws IOException {
    create(path).close();
  }

  Input open(String path) throws IOException;

  boolean exists(String path) throws IOException;

  long length(String path) throws IOException;

  int countEntries(String directory) throws IOException;

  void mkdirs(String path) throws IOException;

  void rename(String from, String to) throws IOException;

  /** Deletes recursively, without using the trash. */
  void delete(String path) throws IOException;

  /** A new file, written by one thread. */
  interface Output extends Closeable {
    void write(byte[] bytes, int from, int length) throws IOException;

    /** Returns when every replica has the data; with {@code sync}, when it is on their disks. */
    void flush(boolean sync) throws IOException;
  }

  /** An existing file, read by one thread. */
  interface Input extends Closeable {
    /** Reads the next bytes and returns their number, or -1 at the end of the file. */
    int read(byte[] bytes, int from, int length) throws IOException;

    void readFully(long offset, byte[] bytes) throws IOException;
  }
}
