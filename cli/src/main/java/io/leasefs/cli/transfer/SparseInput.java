package io.leasefs.cli.transfer;

import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.copy.ConsistentInput;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.model.DataRange;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The content of a file whose holes can be found. It is copied from its beginning. */
final class SparseInput extends FilterInputStream {
  private static final int PAGE = 1 << 12;

  /** Where a file's holes are. It is asked only once zeros have been read. */
  interface HoleMap {
    boolean hasHoles() throws IOException;

    /** The end of the hole at this offset, or the offset if there is none. */
    long holeEnd(long offset) throws IOException;
  }

  /** Appends a hole to the output of a copy. */
  interface HoleWriter {
    void writeHole(long bytes) throws IOException;
  }

  private final HoleMap holes;
  private @Nullable Boolean sparse;

  SparseInput(InputStream in, HoleMap holes) {
    super(in);
    this.holes = holes;
  }

  static SparseInput of(LeaseFs client, FileReader reader) {
    return new SparseInput(
        new ConsistentInput(client, reader),
        new HoleMap() {
          @Override
          public boolean hasHoles() {
            return reader.status().isSparse();
          }

          @Override
          public long holeEnd(long offset) {
            // Bytes that are appended during the search are no part of the hole.
            long length = reader.length();
            return Math.max(offset, reader.findData(offset).map(DataRange::start).orElse(length));
          }
        });
  }

  /** The same file, read through a filter of this stream. */
  SparseInput through(InputStream filter) {
    return new SparseInput(filter, holes);
  }

  /** Returns the length. If the file has any hole, all its pages of zeros become holes. */
  long copy(byte[] piece, OutputStream out, HoleWriter holeWriter, LongConsumer progress)
      throws IOException {
    long position = 0;
    long zeros = 0;
    for (int length = in.read(piece); length >= 0; length = in.read(piece)) {
      if (Thread.currentThread().isInterrupted()) {
        throw new InterruptedIOException();
      }
      for (int at = 0; at < length; ) {
        int start = holeEnd(piece, at, length);
        zeros += start - at;
        at = dataEnd(piece, start, length);
        if (start < at) {
          writeHole(holeWriter, zeros);
          zeros = 0;
          out.write(piece, start, at - start);
        }
      }
      position += length;
      long skipped = zeros < length ? 0 : in.skip(holes.holeEnd(position) - position);
      zeros += skipped;
      position += skipped;
      progress.accept(length + skipped);
    }
    writeHole(holeWriter, zeros);
    return position;
  }

  private static void writeHole(HoleWriter writer, long bytes) throws IOException {
    if (bytes > 0) {
      writer.writeHole(bytes);
    }
  }

  private int holeEnd(byte[] piece, int from, int length) throws IOException {
    return runEnd(piece, from, length, /* hole= */ true);
  }

  private int dataEnd(byte[] piece, int from, int length) throws IOException {
    return runEnd(piece, from, length, /* hole= */ false);
  }

  private int runEnd(byte[] piece, int from, int length, boolean hole) throws IOException {
    int at = from;
    while (at < length && isHole(piece, at, Math.min(PAGE, length - at)) == hole) {
      at += PAGE;
    }
    return Math.min(at, length);
  }

  private boolean isHole(byte[] piece, int at, int bytes) throws IOException {
    if (Boolean.FALSE.equals(sparse) || !Zeros.areAll(ByteBuffer.wrap(piece, at, bytes))) {
      return false;
    }
    if (sparse == null) {
      sparse = holes.hasHoles();
    }
    return sparse;
  }
}
