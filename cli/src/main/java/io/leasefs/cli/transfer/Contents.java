package io.leasefs.cli.transfer;

import io.leasefs.client.FileReader;
import io.leasefs.common.checksum.Crc32c;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/** Copies ranges of files to a stream, in large pieces and with one buffer. */
public final class Contents {
  private static final int PIECE = 1 << 20;

  /** Allocating a buffer costs more than copying a small file. */
  private static final ThreadLocal<byte[]> BUFFER = ThreadLocal.withInitial(() -> new byte[PIECE]);

  private Contents() {}

  /** Copies a whole stream and returns its length. */
  public static long copy(InputStream in, OutputStream out, LongConsumer progress)
      throws IOException {
    byte[] piece = BUFFER.get();
    long copied = 0;
    for (int length = in.read(piece); length >= 0; length = in.read(piece)) {
      if (Thread.currentThread().isInterrupted()) {
        throw new InterruptedIOException();
      }
      out.write(piece, 0, length);
      copied += length;
      progress.accept(length);
    }
    return copied;
  }

  /** Copies a whole stream, with its holes if it has any, and returns its length. */
  static long copy(
      InputStream in, OutputStream out, SparseInput.HoleWriter holes, LongConsumer progress)
      throws IOException {
    return in instanceof SparseInput file
        ? file.copy(BUFFER.get(), out, holes, progress)
        : copy(in, out, progress);
  }

  /**
   * Copies up to {@code length} bytes from {@code offset}; fewer where the file ends.
   *
   * @return bytes copied
   */
  public static long copy(FileReader reader, long offset, long length, OutputStream out)
      throws IOException {
    reader.seek(offset);
    reader.limitReadAhead(offset + Math.clamp(length, 0, Long.MAX_VALUE - offset));
    byte[] piece = new byte[(int) Math.min(PIECE, Math.max(1, length))];
    long copied = 0;
    while (copied < length) {
      int wanted = (int) Math.min(piece.length, length - copied);
      int got = reader.read(piece, 0, wanted);
      if (got < 0) {
        break;
      }
      out.write(piece, 0, got);
      copied += got;
    }
    return copied;
  }

  /** Copies the first lines of a file that has not been read yet, and returns their length. */
  public static long copyLines(FileReader reader, long lines, OutputStream out) throws IOException {
    byte[] piece = new byte[1 << 16];
    long copied = 0;
    for (long left = lines; left > 0; ) {
      int got = reader.read(piece, 0, piece.length);
      if (got < 0) {
        break;
      }
      int end = 0;
      while (end < got && left > 0) {
        if (piece[end++] == '\n') {
          left--;
        }
      }
      out.write(piece, 0, end);
      copied += end;
    }
    return copied;
  }

  /** The offset at which the last {@code lines} lines begin. */
  public static long startOfLastLines(FileReader reader, long lines) {
    long end = reader.length();
    long left = lines;
    ByteBuffer piece = ByteBuffer.allocate(1 << 16);
    boolean first = true;
    while (end > 0) {
      int size = (int) Math.min(piece.capacity(), end);
      piece.clear().limit(size);
      reader.readFully(end - size, piece);
      for (int i = size - 1; i >= 0; i--) {
        boolean lastByte = first && i == size - 1;
        if (piece.get(i) == '\n' && !lastByte && --left == 0) {
          return end - size + i + 1;
        }
      }
      first = false;
      end -= size;
    }
    return 0;
  }

  /** Returns the CRC32C of the rest of the stream. */
  static int checksum(InputStream in) throws IOException {
    int[] crc = {0};
    OutputStream out =
        new OutputStream() {
          @Override
          public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int from, int length) {
            crc[0] =
                Crc32c.combine(crc[0], Crc32c.of(ByteBuffer.wrap(bytes, from, length)), length);
          }
        };
    copy(in, out, zeros -> crc[0] = Crc32c.combine(crc[0], Crc32c.ofZeros(zeros), zeros), _ -> {});
    return crc[0];
  }
}
