package io.leasefs.s3.store;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.leasefs.client.FileReader;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.ByteRange;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import io.leasefs.s3.protocol.S3Response;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** An object and a reader of exactly that file, which stays readable if it moves to the trash. */
public final class OpenObject implements AutoCloseable {
  private static final int BUFFER_BYTES = 256 << 10;

  /**
   * The content of small objects, by the identity of their leased layouts. No request can find an
   * entry once its lease has ended, and each identity has its own layouts.
   */
  private static final Cache<FileLayout, byte[]> LEASED =
      CacheBuilder.newBuilder()
          .weakKeys()
          .maximumWeight(Runtime.getRuntime().maxMemory() / 32)
          .weigher((FileLayout _, byte[] content) -> 100 + content.length)
          .build();

  private static final int MAX_LEASED_BYTES = 64 << 10;

  private final StoredObject object;

  /** Null for a directory. */
  private final @Nullable FileReader reader;

  private final LeaseFs fs;

  OpenObject(LeaseFs fs, StoredObject object, @Nullable FileReader reader) {
    this.fs = fs;
    this.object = object;
    this.reader = reader;
  }

  public StoredObject object() {
    return object;
  }

  /**
   * Returns a range as a body. It fails instead of delivering its last bytes if the range has been
   * overwritten meanwhile. Closing the body closes this.
   */
  public S3Response.Body body(ByteRange range) {
    if (reader != null) {
      reader.limitReadAhead(range.offset() + range.length());
    }
    return new S3Response.Body() {
      private final CRC32C sent = new CRC32C();
      private long position = range.offset();

      @Override
      public void fill(ByteBuffer target) {
        int count = target.remaining();
        FileLayout lease = count == object.size() && count <= MAX_LEASED_BYTES ? lease() : null;
        byte[] kept = lease == null ? null : LEASED.getIfPresent(lease);
        if (kept != null) {
          target.put(kept);
        } else if (reader != null && count > 0) {
          ByteBuffer filled = target.slice();
          read(reader, position, target, range.length() > count);
          sent.update(filled);
          if (position + count == range.offset() + range.length()) {
            checkNotOverwritten(reader, range, sent.getValue());
          }
          if (lease != null) {
            byte[] content = new byte[count];
            filled.get(0, content);
            LEASED.put(lease, content);
          }
        }
        position += count;
      }

      @Override
      public void close() {
        OpenObject.this.close();
      }
    };
  }

  /**
   * An append, a new time or a first tag also changes the content version, and an open file has
   * none. So if the version does not settle the question, the range is read again.
   */
  private void checkNotOverwritten(FileReader file, ByteRange range, long checksum) {
    long version = object.status().details().contentVersion();
    if (lease() != null) {
      return;
    }
    String path = FilePath.ofId(file.file()).text();
    // A file that the caller can no longer look up has been deleted or replaced as a whole.
    boolean overwritten =
        Tolerated.get(
                () -> {
                  FileStatus now = fs.stat(path);
                  return (version == FileDetails.UNSETTLED
                          || now.details().contentVersion() != version)
                      && checksumOf(pathOfContent(now), range) != checksum;
                },
                ErrorCode.NOT_FOUND,
                ErrorCode.PERMISSION)
            .orElse(false);
    if (overwritten) {
      throw overwritten();
    }
  }

  /** Null unless a lease says that the file still has the content of its status. */
  private @Nullable FileLayout lease() {
    return object.status().details().contentVersion() == FileDetails.UNSETTLED
        ? null
        : InternalAccess.leased(fs).layoutIfUnchanged(object.status()).orElse(null);
  }

  /** In a versioned bucket, a writer moves the content that the answer names to an old version. */
  private String pathOfContent(FileStatus now) {
    FileStatus named = object.status();
    FileStatus holder =
        object.isUnfinished() || now.versionId().equals(named.versionId())
            ? now
            : fs.versions()
                .find(named.path().text(), Optional.of(named.versionId()))
                .orElseThrow(OpenObject::overwritten)
                .status();
    return FilePath.ofId(holder.id()).text();
  }

  private static S3Exception overwritten() {
    return S3Error.SERVICE_UNAVAILABLE.exception(
        "The file was overwritten while it was being read.");
  }

  private long checksumOf(String path, ByteRange range) {
    CRC32C checksum = new CRC32C();
    long end = range.offset() + range.length();
    ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(range.length(), BUFFER_BYTES));
    try (FileReader again = fs.open(path)) {
      again.limitReadAhead(end);
      for (long at = range.offset(); at < end; at += buffer.limit()) {
        buffer.clear().limit((int) Math.min(buffer.capacity(), end - at));
        read(again, at, buffer, range.length() > buffer.capacity());
        checksum.update(buffer.flip());
      }
    }
    return checksum.getValue();
  }

  /**
   * Returns a range as the content of a copy.
   *
   * @param observer is given each buffer that has been filled, and its number of bytes
   * @param metadata is called after the last of them
   */
  public Content content(
      ByteRange range, ObjIntConsumer<byte[]> observer, Supplier<ObjectMetadata> metadata) {
    S3Response.Body body = body(range);
    return new Content() {
      private long left = range.length();

      @Override
      public OptionalLong length() {
        return OptionalLong.of(range.length());
      }

      @Override
      public int read(byte[] buffer) {
        int count = (int) Math.min(buffer.length, left);
        body.fill(ByteBuffer.wrap(buffer, 0, count));
        observer.accept(buffer, count);
        left -= count;
        return count;
      }

      @Override
      public ObjectMetadata verify() {
        return metadata.get();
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
