package io.leasefs.s3.store;

import io.leasefs.client.FileReader;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Response;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** An object and a reader of exactly that file, which stays readable if it moves to the trash. */
public final class OpenObject implements AutoCloseable {
  private final StoredObject object;

  /** Null for a directory. */
  private final @Nullable FileReader reader;

  OpenObject(StoredObject object, @Nullable FileReader reader) {
    this.object = object;
    this.reader = reader;
  }

  public StoredObject object() {
    return object;
  }

  /** Returns a range as a body. Closing the body closes this. */
  public S3Response.Body body(ByteRange range) {
    return new S3Response.Body() {
      private long position = range.offset();

      @Override
      public void fill(ByteBuffer target) {
        int count = target.remaining();
        if (reader != null) {
          read(reader, position, target, range.length() > count);
        }
        position += count;
      }

      @Override
      public void close() {
        OpenObject.this.close();
      }
    };
  }

  private static void read(FileReader file, long position, ByteBuffer target, boolean readAhead) {
    file.seek(position);
    while (target.hasRemaining()) {
      int count = readAhead ? file.read(target) : file.read(position, target);
      if (count < 0 || (!readAhead && target.hasRemaining())) {
        throw S3Error.SERVICE_UNAVAILABLE.exception(
            "The file was truncated while it was being read.");
      }
    }
  }

  @Override
  public void close() {
    if (reader != null) {
      reader.close();
    }
  }
}
