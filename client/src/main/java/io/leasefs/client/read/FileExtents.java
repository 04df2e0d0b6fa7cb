package io.leasefs.client.read;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.client.blocking.Waits;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiFunction;
import java.util.zip.CRC32C;

/** Derives locations and checksums from a layout, asking replicas only for what it lacks. */
public final class FileExtents {
  private final List<ChunkLayout> chunks;
  private final AsyncReader reader;

  FileExtents(FileLayout layout, AsyncReader reader) {
    this.chunks = layout.chunks();
    this.reader = reader;
  }

  /** Describes each chunk that overlaps the range, given its length. */
  public <T> List<T> locations(
      long offset, long length, BiFunction<ChunkLayout, Long, T> location) {
    checkNotNegative("offset", offset);
    checkNotNegative("length", length);
    List<T> found = new ArrayList<>();
    for (ChunkLayout chunk : chunks) {
      if (chunk.fileOffset() - offset >= length) {
        break;
      }
      long bytes = lengthOf(chunk);
      if (bytes > 0 && chunk.fileOffset() + bytes > offset) {
        found.add(location.apply(chunk, bytes));
      }
    }
    return found;
  }

  /** Passes the number of bytes covered and their CRC32C to {@code result}. */
  public <T> T checksum(long maxLength, BiFunction<Long, Integer, T> result) {
    checkNotNegative("length", maxLength);
    long total = 0;
    int crc = 0;
    for (ChunkLayout chunk : chunks) {
      if (total == maxLength) {
        break;
      }
      long bytes = Math.min(lengthOf(chunk), maxLength - total);
      int part =
          chunk
              .seal()
              .filter(seal -> seal.lengthBytes() == bytes)
              .map(ChunkSeal::checksum)
              .orElseGet(() ->
                  chunk.isHole() ? Crc32c.ofZeros(bytes) : readChecksum(chunk.fileOffset(), bytes));
      crc = Crc32c.combine(crc, part, bytes);
      total += bytes;
    }
    return result.apply(total, crc);
  }

  private long lengthOf(ChunkLayout chunk) {
    if (chunk.seal().isPresent()) {
      return chunk.seal().get().lengthBytes();
    }
    int next =
        Collections.binarySearch(chunks, chunk, Comparator.comparingInt(ChunkLayout::index)) + 1;
    long end = next < chunks.size() ? chunks.get(next).fileOffset() : Waits.join(reader.length());
    return Math.max(0, Math.min(end - chunk.fileOffset(), chunk.spec().capacityBytes()));
  }

  private int readChecksum(long offset, long length) {
    CRC32C crc = new CRC32C();
    ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(length, Frame.MAX_PAYLOAD));
    for (long done = 0; done < length; done += buffer.limit()) {
      buffer.clear().limit((int) Math.min(buffer.capacity(), length - done));
      if (Waits.join(reader.read(offset + done, buffer)) < 0) {
        throw new LeaseFsException(
            ErrorCode.BUSY, reader.path() + ": was truncated during the checksum", "try again");
      }
      crc.update(buffer.flip());
    }
    return (int) crc.getValue();
  }

  private void checkNotNegative(String what, long value) {
    if (value < 0) {
      throw invalid(reader.path() + ": negative " + what + ": " + value);
    }
  }
}
