package io.leasefs.cli.transfer;

import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.Frame;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FilePath;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The content of a file, with zeros for the blocks of sealed chunks that cannot be read. */
final class SalvageInput extends InputStream {
  private final LeaseFs client;
  private final FileReader reader;
  private final Consumer<String> losses;
  private final Iterator<ChunkLayout> chunks;
  private @Nullable ChunkSalvage current;
  private ByteBuffer bytes = ByteBuffer.allocate(0);
  private long position;

  /** {@code losses} receives a line for each chunk with lost blocks. */
  SalvageInput(LeaseFs client, FilePath path, Consumer<String> losses) {
    this.client = client;
    this.losses = losses;
    this.chunks =
        client.layout(path.text()).chunks().stream()
            .takeWhile(chunk -> chunk.seal().isPresent())
            .iterator();
    this.reader = client.open(path.text());
  }

  @Override
  public int read() {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] target, int from, int length) {
    int count;
    if (bytes.hasRemaining() || fill()) {
      count = Math.min(length, bytes.remaining());
      bytes.get(target, from, count);
    } else {
      count = readOpenChunk(ByteBuffer.wrap(target, from, Math.min(length, Frame.PIECE)));
    }
    position += Math.max(0, count);
    return count;
  }

  /** Returns false after the last sealed chunk. */
  private boolean fill() {
    while (current == null || !current.hasNext()) {
      if (!chunks.hasNext()) {
        return false;
      }
      current = new ChunkSalvage(client::chunkServer, chunks.next());
    }
    bytes = current.next();
    if (!current.hasNext() && !current.lostRanges().isEmpty()) {
      losses.accept(reader.path() + ": " + ChunkSalvage.describe(current.lostRanges()));
    }
    return true;
  }

  /** Only its replicas know the length of an open chunk, so the content ends where they fail. */
  private int readOpenChunk(ByteBuffer target) {
    try {
      return reader.read(position, target);
    } catch (LeaseFsException e) {
      if (e.code() != ErrorCode.CORRUPT && e.code().reaction() != ErrorCode.Reaction.RETRY) {
        throw e;
      }
      losses.accept(reader.path() + ": the bytes from " + position + " on cannot be read");
      return -1;
    }
  }

  @Override
  public void close() {
    reader.close();
  }
}
