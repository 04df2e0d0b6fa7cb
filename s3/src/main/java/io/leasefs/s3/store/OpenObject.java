package io.leasefs.s3.store;

import io.leasefs.client.FileReader;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Response;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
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
    if (reader != null) {
      reader.limitReadAhead(range.offset() + range.length());
    }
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

  /** Returns the whole object as the content of a copy with this metadata. */
  Content content(ObjectMetadata metadata) {
    S3Response.Body body = body(new ByteRange(0, object.size()));
    return new Content() {
      private long left = object.size();

      @Override
      public OptionalLong length() {
        return OptionalLong.of(object.size());
      }

      @Override
      public int read(byte[] buffer) {
        int count = (int) Math.min(buffer.length, left);
        body.fill(ByteBuffer.wrap(buffer, 0, count));
        left -= count;
        return count;
      }

      @Override
      public ObjectMetadata verify() {
        return metadata;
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
