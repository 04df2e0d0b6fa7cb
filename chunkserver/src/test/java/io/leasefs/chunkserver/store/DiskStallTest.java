package io.leasefs.chunkserver.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.chunkserver.read.DiskReaders;
import io.leasefs.chunkserver.store.directory.DiskProgress;
import io.leasefs.chunkserver.volume.DetachedCaller;
import io.leasefs.common.edge.TransientDiskException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DiskStallTest {
  private static final long SECOND = 1_000_000_000L;

  private final StoreFixture fixture = new StoreFixture(1);
  private ChunkStore store;

  @BeforeEach
  void open() throws IOException {
    store = fixture.open();
    fixture.runAll();
  }

  @Test
  void idleTimeDoesNotCount() {
    fixture.pass(60 * SECOND);
    assertThat(store.stalledNanos()).isZero();
    store.maintain();
    fixture.pass(5);
    assertThat(store.stalledNanos()).isEqualTo(5);
    fixture.runAll();
    assertThat(store.stalledNanos()).isZero();
  }

  @Test
  void oldWorkIsNotStalledWhileTheDeviceCompletesRequests() {
    store.execute(() -> {});
    for (int i = 0; i < 30; i++) {
      fixture.pass(SECOND);
      fixture.disk.requestCompleted();
      assertThat(store.stalledNanos()).isZero();
    }
    fixture.pass(4 * SECOND);
    assertThat(store.stalledNanos()).isEqualTo(4 * SECOND);
  }

  @Test
  void anFsyncIsProgressButACachedCallIsNot() throws IOException {
    store.execute(() -> {});
    fixture.pass(4 * SECOND);
    assertThat(store.report(SECOND).stalled()).isTrue();
    assertThat(store.stalledNanos()).isEqualTo(4 * SECOND);
    store.storeIncarnation(store.incarnation());
    assertThat(store.stalledNanos()).isZero();
  }

  @Test
  void aCallThatHangsOnAnyThreadIsAStall() throws IOException {
    List<Long> seen = new ArrayList<>();
    fixture.disk.setHook((_, _) -> {
      seen.add(store.stalledNanos());
      fixture.pass(SECOND);
      seen.add(store.stalledNanos());
    });
    store.storeIncarnation(store.incarnation());
    assertThat(seen).startsWith(0L, SECOND);
  }

  @Test
  void workThatNeverEndsOnABusyDeviceIsAStall() {
    store.execute(() -> {});
    fixture.pass(120 * SECOND);
    fixture.disk.requestCompleted();
    assertThat(store.stalledNanos()).isEqualTo(120 * SECOND);
  }

  @Test
  void neitherQueuedTasksNorAPauseNorABusyDeviceAreAHang() throws IOException {
    store.execute(() -> {});
    List<Long> seen = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      seen.add(store.progress().checkForHang());
    }
    fixture.disk.setHook((_, _) -> {
      for (int i = 0; i < 200; i++) {
        fixture.disk.requestCompleted();
        seen.add(store.progress().checkForHang());
      }
      fixture.pass(3600 * SECOND);
      seen.add(store.progress().checkForHang());
    });
    store.storeIncarnation(store.incarnation());
    assertThat(seen).containsOnly(0L, 1L);
  }

  @Test
  void aDetachedCallIsGivenUpWhenTheDiskHangs() throws IOException {
    DiskProgress progress = store.progress();
    DetachedCaller caller =
        new DetachedCaller(
            progress,
            _ -> {
              for (int i = 0; i < 20; i++) {
                var _ = progress.checkForHang();
              }
            });
    progress.run(() ->
        assertThatThrownBy(() -> caller.call(() -> {})).isInstanceOf(TransientDiskException.class));
  }

  @Test
  void readsThatWaitForOneDiskLeaveThreadsForAnother() throws IOException {
    StoreFixture other = new StoreFixture(2);
    ChunkStore working = other.open();
    DiskReaders readers = new DiskReaders(List.of(store, working), 32);
    List<String> done = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      readers.of(store).execute(() -> done.add("hanging"));
    }
    readers.of(working).execute(() -> done.add("working"));
    other.runAll();
    assertThat(done).containsExactly("working");
  }
}
