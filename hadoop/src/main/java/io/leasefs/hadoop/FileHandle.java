package io.leasefs.hadoop;

import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.InvalidPathHandleException;
import org.apache.hadoop.fs.Options.HandleOpt;
import org.apache.hadoop.fs.PathHandle;

/**
 * A reference to a file by id.
 *
 * @param modifiedMillis the modification time that the file must still have, if its length is given
 * @param length the length that the file must still have; -1 if its content may change
 * @param path the path that the file must still have; empty if it may move
 */
record FileHandle(long fileId, long modifiedMillis, long length, String path)
    implements PathHandle {
  private static final int MAGIC = 0x4c464831; // "LFH1"
  private static final int HEADER_BYTES = Integer.BYTES + 3 * Long.BYTES;

  static FileHandle of(FileStatus status, HandleOpt... options) {
    if (!(status instanceof LeaseFileStatus file) || !status.isFile()) {
      throw new IllegalArgumentException(
          status.getPath()
              + ": a path handle needs a file's status from getFileStatus or listStatus");
    }
    boolean mayChange =
        HandleOpt.getOpt(HandleOpt.Data.class, options)
            .map(HandleOpt.Data::allowChange)
            .orElse(false);
    boolean mayMove =
        HandleOpt.getOpt(HandleOpt.Location.class, options)
            .map(HandleOpt.Location::allowChange)
            .orElse(false);
    return new FileHandle(
        file.fileId(),
        mayChange ? 0 : file.getModificationTime(),
        mayChange ? -1 : file.getLen(),
        mayMove ? "" : file.getPath().toUri().getPath());
  }

  static FileHandle parse(PathHandle handle) throws InvalidPathHandleException {
    ByteBuffer bytes = handle.bytes().duplicate();
    if (bytes.remaining() < HEADER_BYTES
        || bytes.getInt() != MAGIC
        || bytes.getLong(bytes.position()) < 0) {
      throw new InvalidPathHandleException("not a LeaseFS path handle");
    }
    return new FileHandle(
        bytes.getLong(),
        bytes.getLong(),
        bytes.getLong(),
        StandardCharsets.UTF_8.decode(bytes).toString());
  }

  @Override
  public ByteBuffer bytes() {
    byte[] name = path.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(HEADER_BYTES + name.length)
        .putInt(MAGIC)
        .putLong(fileId)
        .putLong(modifiedMillis)
        .putLong(length)
        .put(name)
        .flip();
  }

  /** Opens the file if it still meets the handle's conditions. */
  FileReader open(LeaseFs client) throws InvalidPathHandleException {
    FileId id = new FileId(fileId);
    var status = client.layoutById(id).status();
    String current = status.path().text();
    if (!path.isEmpty() && !path.equals(current)) {
      throw invalid(path, "moved or deleted");
    }
    // Opened by path because the master also finds deleted files by id.
    FileReader reader = client.open(current);
    if (!reader.file().equals(id)) {
      reader.close();
      throw invalid(current, "replaced");
    }
    if (length >= 0 && (status.modifiedMillis() != modifiedMillis || reader.length() != length)) {
      reader.close();
      throw invalid(current, "changed");
    }
    return reader;
  }

  private static InvalidPathHandleException invalid(String path, String event) {
    return new InvalidPathHandleException(path + ": was " + event + " after the handle was made");
  }
}
