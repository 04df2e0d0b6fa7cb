package io.leasefs.cli.transfer;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads what is left of a chunk. It asks each server once for a block, because an ordinary read
 * would wait at every lost block for dead servers to return.
 */
public final class ChunkSalvage {
  private static final int STEP_BYTES = 1 << 20;

  /** The answers of a server that has no intact block to give. */
  private static final Set<ErrorCode> LACKING =
      EnumSet.of(ErrorCode.CORRUPT, ErrorCode.NOT_FOUND, ErrorCode.STALE_VERSION);

  private final Function<ServerAddress, ChunkApi> servers;
  private final ChunkLayout chunk;
  private final long length;
  private final RangeSet<Long> lost = TreeRangeSet.create();
  private long offset;

  /** The chunk must be sealed. */
  public ChunkSalvage(Function<ServerAddress, ChunkApi> servers, ChunkLayout chunk) {
    this.servers = servers;
    this.chunk = chunk.withoutPlaceholder();
    this.length = chunk.seal().orElseThrow().lengthBytes();
  }

  /** Reads the rest of the chunk, and returns the offsets in the file that cannot be read. */
  public RangeSet<Long> lostRanges() {
    while (hasNext()) {
      var _ = next();
    }
    return lost;
  }

  /** Formats ranges with their first and last offsets. */
  public static String describe(RangeSet<Long> ranges) {
    return ranges.asRanges().stream()
        .map(range -> range.lowerEndpoint() + "-" + (range.upperEndpoint() - 1))
        .collect(Collectors.joining(", ", "bytes ", " cannot be read"));
  }

  boolean hasNext() {
    return offset < length;
  }

  /**
   * Returns the next bytes, or zeros for a lost block. Fails if a live server that may have the
   * block does not answer.
   */
  ByteBuffer next() {
    int wanted = (int) Math.min(STEP_BYTES, length - offset);
    ByteBuffer bytes = chunk.isHole() ? Zeros.of(Math.min(wanted, Zeros.MAX_BYTES)) : read(wanted);
    if (!bytes.hasRemaining()) {
      bytes = Zeros.of(Math.min(wanted, Frame.PIECE));
      long start = chunk.fileOffset() + offset;
      lost.add(Range.closedOpen(start, start + bytes.remaining()));
    }
    offset += bytes.remaining();
    return bytes;
  }

  private ByteBuffer read(int wanted) {
    LeaseFsException unanswered = null;
    ReadRequest request =
        new ReadRequest(
            chunk.handle(),
            chunk.configuration().version(),
            chunk.seal(),
            offset,
            wanted,
            ReadMode.DEFAULT);
    for (Location location : chunk.locations()) {
      ByteBuffer bytes = ByteBuffer.allocate(wanted);
      try {
        var _ =
            LeaseFs.join(
                servers
                    .apply(location.address())
                    .read(request, part -> take(part, request.offset(), bytes)));
      } catch (LeaseFsException e) {
        unanswered = LACKING.contains(e.code()) ? unanswered : e;
      }
      if (bytes.position() > 0) {
        return bytes.duplicate().flip();
      }
    }
    if (unanswered != null) {
      throw unanswered;
    }
    return ByteBuffer.allocate(0);
  }

  private static void take(ReadPart part, long start, ByteBuffer target) {
    if (part.offset() == start + target.position()
        && part.payload().remaining() <= target.remaining()
        && part.checksums().match(part.payload(), Frame.PIECE)) {
      target.put(part.payload().duplicate());
    }
  }
}
