package io.leasefs.simulator;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** A journal as the kernel has it, read by its documented grammar and not by the store's code. */
final class SeenJournal {
  static final String JOURNAL = ".journal";
  static final String CONTENT = ".data";

  private static final int RECORDS_AT = 3 * 512;

  /** A record's length and checksum. */
  private static final int PREFIX = 8;

  /** Of a mutation's record, up to the checksums of its payload. */
  private static final int HEAD = 95;

  private SeenJournal() {}

  /** A record from one position of the file to another, with its first bytes. */
  record Entry(long start, long end, ByteBuffer head) {
    boolean isMutation() {
      return head.get(PREFIX) == 1;
    }

    boolean isCut() {
      return head.get(PREFIX) == 3;
    }

    boolean isApplied() {
      return head.get(PREFIX) == 4;
    }

    /** Of a mutation, a cut, or what is applied. */
    long serial() {
      return head.getLong(PREFIX + (isMutation() ? 10 : 1));
    }

    /** Of a mutation. */
    long version() {
      return head.getLong(PREFIX + 2);
    }

    /** Bytes of the chunk after a mutation. */
    long chunkLength() {
      return head.getLong(PREFIX + 59);
    }

    /** A mutation has payload, which lies in the data file alone. */
    boolean isInPlace() {
      return head.get(PREFIX + 1) == 0 && head.getInt(PREFIX + 83) > 0;
    }
  }

  static String nameOf(ChunkHandle chunk) {
    String folder = HexFormat.of().toHexDigits((byte) chunk.value());
    return "chunks/" + folder + "/" + Long.toHexString(chunk.value()) + JOURNAL;
  }

  /** Its whole records, in order; none where there is no such file. */
  static List<Entry> read(SimulatedDisk disk, String name) {
    List<Entry> entries = new ArrayList<>();
    long length = disk.length(name);
    for (long at = RECORDS_AT; at < length; ) {
      ByteBuffer head = disk.peek(name, at, HEAD);
      long end = at + PREFIX + head.getInt(0);
      if (end <= at + PREFIX || end > length) {
        break;
      }
      entries.add(new Entry(at, end, head));
      at = end;
    }
    return entries;
  }
}
