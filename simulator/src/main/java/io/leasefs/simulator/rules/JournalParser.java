package io.leasefs.simulator.rules;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * Parses a journal as the kernel sees it, from the documented format and without the store's code.
 */
final class JournalParser {
  static final String JOURNAL = ".journal";
  static final String CONTENT = ".data";

  private static final int RECORDS_AT = 3 * 512;

  /** A record's length and checksum. */
  private static final int PREFIX = 8;

  /** The size of a mutation record up to its payload checksums. */
  private static final int HEAD = 95;

  private JournalParser() {}

  /** A record's range in the file, and its first bytes. */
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

    /** Returns the serial of a mutation, cut or applied record. */
    long serial() {
      return head.getLong(PREFIX + (isMutation() ? 10 : 1));
    }

    /** Returns the version of a mutation record. */
    long version() {
      return head.getLong(PREFIX + 2);
    }

    /** Returns the chunk's length after a mutation. */
    long chunkLength() {
      return head.getLong(PREFIX + 59);
    }

    /** Returns whether the mutation has a payload that is stored only in the data file. */
    boolean isInPlace() {
      return head.get(PREFIX + 1) == 0 && head.getInt(PREFIX + 83) > 0;
    }
  }

  static String nameOf(ChunkHandle chunk) {
    String directory = HexFormat.of().toHexDigits((byte) chunk.value());
    return "chunks/" + directory + "/" + Long.toHexString(chunk.value()) + JOURNAL;
  }

  /** Returns the journal's complete records in order, or none if the file does not exist. */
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
