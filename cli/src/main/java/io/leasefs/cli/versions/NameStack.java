package io.leasefs.cli.versions;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.io.ByteArrayDataInput;
import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import com.google.common.primitives.Ints;
import io.leasefs.client.ObjectVersions.Name;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.VersionId;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stack of names that keeps only its top batch in memory. The other batches are in a temporary
 * file, each followed by its length in bytes.
 */
final class NameStack implements AutoCloseable {
  static final int BATCH = 1_000;

  private final List<Name> top = new ArrayList<>();
  private @Nullable FileChannel file;
  private long size;

  long size() {
    return size;
  }

  void push(Name name) {
    if (top.size() == BATCH) {
      writeTop();
    }
    top.add(name);
    size++;
  }

  /** Removes up to a batch of names, and returns them newest first. The stack must not be empty. */
  List<Name> popBatch() {
    if (top.isEmpty()) {
      readTop();
    }
    List<Name> batch = List.copyOf(top.reversed());
    top.clear();
    size -= batch.size();
    return batch;
  }

  private void writeTop() {
    ByteArrayDataOutput out = ByteStreams.newDataOutput();
    for (Name name : top) {
      out.writeUTF(name.path());
      out.writeUTF(name.id().text());
    }
    out.writeInt(out.toByteArray().length);
    try {
      Channels.newOutputStream(file()).write(out.toByteArray());
    } catch (IOException e) {
      throw unusable(e);
    }
    top.clear();
  }

  private void readTop() {
    try {
      ByteArrayDataInput in = ByteStreams.newDataInput(cut(Ints.fromByteArray(cut(Integer.BYTES))));
      while (top.size() < BATCH) {
        top.add(new Name(in.readUTF(), new VersionId(in.readUTF())));
      }
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  /** Removes the file's last bytes, and returns them. */
  private byte[] cut(int length) throws IOException {
    long start = file().size() - length;
    byte[] bytes = Channels.newInputStream(file().position(start)).readNBytes(length);
    file().truncate(start);
    return bytes;
  }

  private FileChannel file() throws IOException {
    if (file == null) {
      file =
          FileChannel.open(
              Files.createTempFile("leasefs-versions", null), READ, WRITE, DELETE_ON_CLOSE);
    }
    return file;
  }

  @Override
  public void close() {
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      throw unusable(e);
    }
  }

  private static LeaseFsException unusable(IOException cause) {
    return new LeaseFsException(
            ErrorCode.INTERNAL,
            "cannot keep the list of versions in a temporary file in %s: %s"
                .formatted(System.getProperty("java.io.tmpdir"), cause.getMessage()))
        .hinting("make room in that directory, or delete one subdirectory at a time");
  }
}
