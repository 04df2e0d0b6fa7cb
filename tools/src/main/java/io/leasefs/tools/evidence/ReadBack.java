package io.leasefs.tools.evidence;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Location;
import io.leasefs.tools.evidence.Evidence.Copy;
import io.leasefs.tools.evidence.Evidence.Found;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads a file's records, and the bytes of each of its replicas, after the faults have ended. */
public final class ReadBack {
  private final LeaseFs client;

  public ReadBack(LeaseFs client) {
    this.client = client;
  }

  /** Returns every record of the file, in order. */
  public List<Found> records(String path) {
    List<Found> found = new ArrayList<>();
    records(path, found);
    return found;
  }

  /**
   * Adds the records to a list. After a failure, it holds those before the first unreadable one.
   */
  public void records(String path, List<Found> found) {
    try (FileReader reader = client.open(path)) {
      byte[] piece = new byte[RecordWriters.RECORD_BYTES * 1024];
      long offset = 0;
      int filled = 0;
      for (int got = 0; got >= 0; ) {
        got = reader.read(piece, filled, piece.length - filled);
        filled += Math.max(0, got);
        int whole = filled - filled % RecordWriters.RECORD_BYTES;
        for (int at = 0; at < whole; at += RecordWriters.RECORD_BYTES) {
          found.add(RecordWriters.parse(path, piece, at, offset + at));
        }
        System.arraycopy(piece, whole, piece, 0, filled - whole);
        offset += whole;
        filled -= whole;
      }
      if (filled > 0) {
        found.add(new Found(path, -1, offset, offset)); // a partial record is invalid
      }
    }
  }

  /** Reads every replica directly from its server, skipping unreachable servers. */
  public List<Copy> copies(String path) {
    List<Copy> copies = new ArrayList<>();
    for (ChunkLayout chunk : client.layout(path).chunks()) {
      for (Location location : chunk.locations()) {
        copy(chunk, location).ifPresent(copies::add);
      }
    }
    return copies;
  }

  private Optional<Copy> copy(ChunkLayout chunk, Location location) {
    Hasher digest = Hashing.sha256().newHasher();
    ChunkApi server = client.chunkServer(location.address());
    try {
      ChunkApi.ReadEnd end =
          LeaseFs.join(
              server.read(
                  new ReadRequest(
                      chunk.handle(),
                      chunk.configuration().version(),
                      chunk.seal(),
                      0,
                      Long.MAX_VALUE,
                      ReadMode.STALE_OK),
                  part -> digest.putBytes(part.payload().duplicate())));
      return Optional.of(
          new Copy(
              chunk.handle().toString(),
              location.member().server().name(),
              end.committedLength(),
              digest.hash().toString()));
    } catch (LeaseFsException e) {
      if (e.code() == ErrorCode.UNREACHABLE || e.code() == ErrorCode.TIMED_OUT) {
        return Optional.empty(); // it was killed
      }
      throw e;
    }
  }
}
