package io.leasefs.tools.torture.run;

import io.leasefs.tools.evidence.Evidence.Found;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * What all readers have seen of one file. Its records have equal length and never change, so each
 * slot is stored once, in 8 bytes, and a read only by its end. An hour's observations therefore fit
 * in memory. Thread-safe.
 */
final class SeenFile {
  /** The most contradictions kept as examples. */
  private static final int MAX_EXAMPLES = 5;

  private static final int NUMBER_BITS = 40;

  /** Added to client numbers so that no record packs to 0, which marks an unseen slot. */
  private static final int FIRST_CLIENT = 2;

  /**
   * A read that reached the end of the file.
   *
   * @param calledNanos a time before the read started
   * @param answeredNanos when the read completed
   * @param end the file length that it saw
   */
  record Look(ReaderKind kind, long calledNanos, long answeredNanos, long end) {}

  private final String file;
  private final int recordBytes;
  private long[] records = new long[1024];
  private int places;
  private final List<Look> looks = new ArrayList<>();
  private final List<String> contradictions = new ArrayList<>();
  private long contradicted;
  private long failed;

  SeenFile(String file, int recordBytes) {
    this.file = file;
    this.recordBytes = recordBytes;
  }

  String file() {
    return file;
  }

  /** Records that a reader saw this record. All readers must see the same one at each offset. */
  synchronized void saw(ReaderKind kind, Found record) {
    int place = Math.toIntExact(record.offset() / recordBytes);
    if (place >= records.length) {
      records = Arrays.copyOf(records, Math.max(place + 1, records.length * 2));
    }
    long packed =
        ((long) (record.client() + FIRST_CLIENT) << NUMBER_BITS)
            + (record.client() < 0 ? 0 : record.number());
    if (records[place] == 0) {
      records[place] = packed;
      places = Math.max(places, place + 1);
    } else if (records[place] != packed) {
      contradicts(kind + ": " + record + " where " + at(place).orElseThrow() + " was seen before");
    }
  }

  /** Records an impossible observation. */
  synchronized void contradicts(String what) {
    contradicted++;
    if (contradictions.size() < MAX_EXAMPLES) {
      contradictions.add(what);
    }
  }

  synchronized void ended(Look look) {
    looks.add(look);
  }

  /**
   * Counts a read that got no answer. That is no failure, because readers do not test availability.
   */
  synchronized void failed() {
    failed++;
  }

  // ---- results ------------------------------------------------------------------------------

  /** Returns the highest slot seen, plus one. */
  synchronized int places() {
    return places;
  }

  /** Returns the record seen in a slot. */
  synchronized Optional<Found> at(int place) {
    long packed = place < places ? records[place] : 0;
    long number = packed & ((1L << NUMBER_BITS) - 1);
    int client = (int) (packed >> NUMBER_BITS) - FIRST_CLIENT;
    return packed == 0
        ? Optional.empty()
        : Optional.of(new Found(file, client, number, (long) place * recordBytes));
  }

  synchronized List<Look> looks() {
    return List.copyOf(looks);
  }

  /** Returns the number of impossible observations. */
  synchronized long contradicted() {
    return contradicted;
  }

  /** Describes the first few impossible observations. */
  synchronized List<String> contradictions() {
    return List.copyOf(contradictions);
  }

  synchronized long failures() {
    return failed;
  }
}
