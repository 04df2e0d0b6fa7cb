package io.leasefs.hadoop.comparison;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/** One metadata server and three storage servers, with a client. Closing it deletes its data. */
interface Cluster extends Closeable {
  int REPLICAS = 3;
  int CHUNK_BYTES = 64 << 20;
  String METADATA_HEAP = "-Xmx2g";
  String STORAGE_HEAP = "-Xmx768m";

  String name();

  Output create(String path) throws IOException;

  Input open(String path) throws IOException;

  boolean exists(String path) throws IOException;

  long length(String path) throws IOException;

  int countEntries(String directory) throws IOException;

  void mkdirs(String path) throws IOException;

  void rename(String from, String to) throws IOException;

  /** Deletes recursively, without using the trash. */
  void delete(String path) throws IOException;

  /** Uploads a file with the command-line client, in a new process. */
  void put(Path source, String path) throws IOException, InterruptedException;

  interface Output extends Closeable {
    void write(byte[] bytes, int from, int length) throws IOException;

    /** Returns when every replica has received the data. */
    void flush() throws IOException;

    /** Returns when every replica has the data on disk. */
    void sync() throws IOException;
  }

  interface Input extends Closeable {
    int read(byte[] target) throws IOException;

    void readFully(long offset, byte[] target) throws IOException;
  }
}
