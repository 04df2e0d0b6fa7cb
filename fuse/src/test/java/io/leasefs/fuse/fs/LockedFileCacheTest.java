package io.leasefs.fuse.fs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LockedFileCacheTest {
  private final Semaphore permits = new Semaphore(1);
  private long tenure = 1;
  private int invalidations;
  private final LockedFileCache cache = new LockedFileCache(() -> tenure, permits);

  @BeforeEach
  void lockAndRead() {
    lock();
    assertThat(read("first")).isEqualTo("first");
  }

  @Test
  void nextTransactionReadsItsOwnWritesWithoutARequest() {
    cache.written(1, UTF_8.encode("eas"));
    lock();
    assertThat(read("fetched")).isEqualTo("feast");
    assertThat(invalidations).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 2})
  void nothingOutlastsTheDelegation(long next) {
    tenure = next;
    assertThat(read("second")).isEqualTo("second");
    lock();
    assertThat(read("third")).isEqualTo("third");
    assertThat(invalidations).isEqualTo(2);
  }

  @Test
  void fileThatHasGrownIsReadAgain() {
    cache.written(4, UTF_8.encode("tly"));
    assertThat(read("firstly")).isEqualTo("firstly");
  }

  @Test
  void readThatAWriteHasOvertakenIsNotKept() {
    cache.clear();
    lock();
    cache.read(0, ByteBuffer.allocate(16), () -> cache.written(0, UTF_8.encode("new")));
    assertThat(read("new")).isEqualTo("new");
  }

  @Test
  void nothingIsKeptWithoutAPermit() {
    cache.clear();
    assertThat(permits.drainPermits()).isEqualTo(1);
    lock();
    assertThat(read("second")).isEqualTo("second");
    assertThat(read("third")).isEqualTo("third");
  }

  private void lock() {
    cache.lockGranted(() -> invalidations++);
  }

  private String read(String inCluster) {
    ByteBuffer target = ByteBuffer.allocate(16);
    cache.read(0, target, () -> target.put(UTF_8.encode(inCluster)));
    return UTF_8.decode(target.flip()).toString();
  }
}
