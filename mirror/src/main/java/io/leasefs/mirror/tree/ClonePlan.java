package io.leasefs.mirror.tree;

import com.google.common.collect.ImmutableRangeMap;
import com.google.common.collect.Range;
import com.google.common.collect.RangeMap;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeMap;
import com.google.common.collect.TreeRangeSet;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Says how to put a file together from clones of other files, its <em>donors</em>, and which ranges
 * must be written all the same. A clone can be shortened, joined to others and overwritten, but it
 * cannot lose its beginning.
 *
 * @param segments in order, and without gaps
 * @param places where donors have chunks that no clone provides, so that they need not be sent
 */
record ClonePlan(List<Segment> segments, RangeMap<Long, Place> places) {
  /** A donor has the byte at offset {@code n} of the wanted file at {@code n + shift}. */
  record Place(FileStatus donor, long shift) {}

  /**
   * A donor in one position.
   *
   * @param start where the donor's first byte lies in the wanted file
   * @param shared the ranges of the wanted file that the donor then has; not empty
   */
  record Offer(FileStatus donor, long start, RangeSet<Long> shared) {
    long end() {
      return shared.span().upperEndpoint();
    }
  }

  /** A range of the wanted file. It begins with the offer, if there is one. */
  record Segment(long start, long end, Optional<Offer> offer) {
    RangeSet<Long> missing() {
      RangeSet<Long> missing = TreeRangeSet.create(List.of(Range.closedOpen(start, end)));
      offer.ifPresent(it -> missing.removeAll(it.shared()));
      return missing;
    }
  }

  /** The positions in which a donor has chunks of the wanted file. */
  static List<Offer> offers(ChunkMap wanted, ChunkMap donor) {
    FileStatus status = donor.status();
    if (status.chunkBytes() > wanted.status().chunkBytes()
        || status.durability().ofChunks() != wanted.status().durability().ofChunks()) {
      return List.of();
    }
    return wanted.positionsOf(donor).stream()
        .map(start -> new Offer(status, start, wanted.sharedWith(donor, start)))
        .toList();
  }

  /** Where the wanted file repeats its own beginning, as after a concatenation with its clone. */
  static List<Offer> repetitions(ChunkMap wanted) {
    List<Offer> offers = new ArrayList<>();
    for (long start : wanted.positionsOf(wanted).tailSet(1L)) {
      RangeSet<Long> shared =
          wanted.sharedWith(wanted, start).subRangeSet(Range.lessThan(2 * start));
      if (!shared.isEmpty()) {
        offers.add(new Offer(wanted.status(), start, shared));
      }
    }
    return offers;
  }

  /** Takes the largest offers first, and of equal ones the earlier in the list. */
  static ClonePlan of(ChunkMap wanted, List<Offer> offers) {
    NavigableMap<Long, Offer> taken = new TreeMap<>();
    List<Offer> bySize = new ArrayList<>(offers);
    bySize.sort(Comparator.comparingLong(offer -> -wanted.storedBytes(offer.shared())));
    for (Offer offer : bySize) {
      Map.Entry<Long, Offer> before = taken.floorEntry(offer.start());
      Long next = taken.higherKey(offer.start());
      RangeSet<Long> shared =
          next == null ? offer.shared() : offer.shared().subRangeSet(Range.lessThan(next));
      if ((before == null || before.getValue().end() <= offer.start()) && !shared.isEmpty()) {
        taken.put(offer.start(), new Offer(offer.donor(), offer.start(), shared));
      }
    }
    List<Segment> segments = new ArrayList<>();
    long end = wanted.status().lengthBytes();
    for (Offer offer : taken.descendingMap().values()) {
      segments.add(new Segment(offer.start(), end, Optional.of(offer)));
      end = offer.start();
    }
    if (end > 0) {
      segments.add(new Segment(0, end, Optional.empty()));
    }
    return new ClonePlan(List.copyOf(segments.reversed()), ImmutableRangeMap.of());
  }

  /** Adds those of the places that lie in ranges which no clone provides. */
  ClonePlan withPlaces(RangeMap<Long, Place> all) {
    RangeMap<Long, Place> needed = TreeRangeMap.create();
    missing().asRanges().forEach(range -> needed.putAll(all.subRangeMap(range)));
    return new ClonePlan(segments, needed);
  }

  boolean hasDonors() {
    return !places.asMapOfRanges().isEmpty()
        || segments.stream().anyMatch(segment -> segment.offer().isPresent());
  }

  RangeSet<Long> missing() {
    RangeSet<Long> missing = TreeRangeSet.create();
    segments.forEach(segment -> missing.addAll(segment.missing()));
    return missing;
  }

  /** The ranges that must be read at the source. */
  RangeSet<Long> toSend() {
    RangeSet<Long> toSend = missing();
    toSend.removeAll(places.asMapOfRanges().keySet());
    return toSend;
  }

  /** Tells a later run whether it may continue a file that was begun with this plan. */
  long fingerprint() {
    Hasher hasher = Hashing.murmur3_128().newHasher();
    for (Segment segment : segments) {
      hasher.putLong(segment.end());
      hasher.putLong(segment.offer().map(offer -> offer.donor().id().value()).orElse(0L));
    }
    return hasher.hash().asLong();
  }
}
