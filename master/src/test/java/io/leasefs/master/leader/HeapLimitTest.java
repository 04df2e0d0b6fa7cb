package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.master.term.Heap.Need;
import io.leasefs.master.term.Heap.Room;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class HeapLimitTest {
  private static final long PERCENT = 1_000_000;

  private final Queue<CompletableFuture<Long>> collections = new ArrayDeque<>();
  private long objects;
  private long attributes;
  private long garbage;
  private final HeapLimit limit =
      new HeapLimit(
          new HeapLimit.Memory(100 * PERCENT, this::used, this::used, this::beginCollection),
          () -> objects);

  @Test
  void bytesAreAdmittedOnlyUpToTheLimitWhateverIsDeletedInBetween() {
    start(50, 0);
    for (int refusals = 0; refusals < 10; ) {
      switch (limit.room(Need.ROOM)) {
        case ENOUGH -> {
          limit.charge(8_000);
          attributes += 8_000;
        }
        case UNKNOWN -> finishCollection(0);
        case NONE -> {
          refusals++;
          objects -= 160;
        }
      }
    }
    assertThat(used()).isBetween(79 * PERCENT, 80 * PERCENT + 8_000);
    assertThat(limit.isNearlyFull()).isTrue();
    assertThat(limit.room(Need.RESERVE)).isEqualTo(Room.ENOUGH);
  }

  @Test
  void garbageCausesNeitherRefusalNorEviction() {
    garbage = 65 * PERCENT;
    start(30, 0);
    assertThat(limit.room(Need.ROOM)).isEqualTo(Room.UNKNOWN);
    assertThat(limit.room(Need.NOTHING)).isEqualTo(Room.ENOUGH);
    assertThat(limit.maxExpendable(1_000)).isGreaterThanOrEqualTo(1_000);
    assertThat(limit.isNearlyFull()).isFalse();

    finishCollection(0);
    assertThat(limit.room(Need.ROOM)).isEqualTo(Room.ENOUGH);
  }

  @Test
  void growthThatNobodyWasChargedForIsFound() {
    start(30, 0);
    attributes = 60 * PERCENT;
    assertThat(limit.room(Need.ROOM)).isEqualTo(Room.UNKNOWN);
    finishCollection(0);
    assertThat(limit.room(Need.ROOM)).isEqualTo(Room.NONE);
    assertThat(limit.room(Need.RESERVE)).isEqualTo(Room.NONE);
  }

  @Test
  void deletingMakesRoomEvenIfTheCollectorLeavesTheGarbageInPlace() {
    startMeasured(81, 0);
    assertThat(limit.room(Need.ROOM)).isEqualTo(Room.NONE);
    objects -= 3 * PERCENT;
    garbage += 3 * PERCENT;
    assertThat(limit.room(Need.ROOM)).isEqualTo(Room.ENOUGH);

    tickUntilCollection();
    finishCollection(garbage);
    assertThat(limit.room(Need.ROOM)).isEqualTo(Room.ENOUGH);
    assertThat(limit.isNearlyFull()).isFalse();
  }

  @Test
  void deletingAFewLargeObjectsIsMeasuredBeforeTheNextRefusal() {
    startMeasured(1, 81);
    objects -= PERCENT / 10;
    attributes -= 8 * PERCENT;
    garbage += 8 * PERCENT;
    assertThat(limit.room(Need.ROOM)).isEqualTo(Room.UNKNOWN);
    finishCollection(0);
    assertThat(limit.room(Need.ROOM)).isEqualTo(Room.ENOUGH);
  }

  @Test
  void evictsOnlyTheShortageAndStopsWhenItIsGone() {
    startMeasured(70, 0);
    long evicted = 50_000 - limit.maxExpendable(50_000);
    assertThat(evicted).isEqualTo(Math.ceilDiv(5 * PERCENT, 660));

    objects -= 660 * evicted;
    garbage += 660 * evicted;
    assertThat(limit.maxExpendable(50_000 - evicted)).isGreaterThanOrEqualTo(50_000 - evicted);
  }

  @Test
  void collectsBeforeChangesMustWaitAndNotWhileNothingChanges() {
    startMeasured(70, 0);
    for (int i = 0; i < 100; i++) {
      limit.tick();
    }
    assertThat(collections).isEmpty();

    limit.charge(6 * PERCENT);
    garbage += 6 * PERCENT;
    limit.tick();
    assertThat(collections).hasSize(1);
    assertThat(limit.room(Need.ROOM)).isEqualTo(Room.ENOUGH);
  }

  private void start(long objectPercent, long attributePercent) {
    objects = objectPercent * PERCENT;
    attributes = attributePercent * PERCENT;
    limit.reset();
  }

  private void startMeasured(long objectPercent, long attributePercent) {
    garbage = 15 * PERCENT;
    start(objectPercent, attributePercent);
    tickUntilCollection();
    finishCollection(0);
    limit.tick();
  }

  private void tickUntilCollection() {
    for (int i = 0; i < 10 && collections.isEmpty(); i++) {
      limit.tick();
    }
  }

  private long used() {
    return objects + attributes + garbage;
  }

  private CompletableFuture<Long> beginCollection() {
    var result = new CompletableFuture<Long>();
    collections.add(result);
    return result;
  }

  private void finishCollection(long garbageLeft) {
    garbage = garbageLeft;
    collections.remove().complete(used());
  }
}
