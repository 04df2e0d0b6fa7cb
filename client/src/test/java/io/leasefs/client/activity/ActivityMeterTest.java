package io.leasefs.client.activity;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.leasefs.client.fake.VirtualTime;
import io.leasefs.common.api.ActivityReport;
import io.leasefs.common.api.Load;
import io.leasefs.common.api.Wait;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import java.lang.management.ManagementFactory;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ActivityMeterTest {
  private static final long SECOND = 1_000_000_000L;
  private static final ServerAddress SERVER = new ServerAddress("cs1", 9810);

  private final VirtualTime time = new VirtualTime();
  private final ActivityMeter meter = new ActivityMeter(time);

  @Test
  void workCountsInTheDirectoryOfItsFileAndNeverUnderAHiddenName() {
    meter.count("/a/file", false, 10, 0, 1);
    meter.count("/a", true, 0, 20, 2);
    meter.count("/a/" + FilePath.HIDDEN_PREFIX + "x/file", false, 0, 0, 4);
    meter.count("/file", false, 0, 0, 8);
    meter.count("not/../a//path", false, 0, 0, 16);

    assertThat(report().directories())
        .isEqualTo(
            Map.of(
                new FilePath("/a"), new Load(3, 10, 20, 7), FilePath.ROOT, new Load(2, 0, 0, 24)));
  }

  @Test
  void aWalkOfALargeTreeIsOneRowAndDoesNotHideAStream() {
    for (int i = 0; i < 100_000; i++) {
      meter.count("/src/tree/d" + i + "/file", false, 0, 0, 1);
    }
    meter.count("/logs/today/file", false, 0, 1L << 30, 1);

    assertThat(report().directories())
        .isEqualTo(
            Map.of(
                new FilePath("/src/tree"), new Load(100_000, 0, 0, 100_000),
                new FilePath("/logs/today"), new Load(1, 0, 1 << 30, 1)));
    meter.count("/next/file", false, 0, 0, 1);
    assertThat(report().directories()).containsOnlyKeys(new FilePath("/next"));
  }

  @Test
  void aCallThatStillWaitsIsInEveryReport() {
    meter.chunkServer(SERVER).begin();
    meter.locks().begin();
    meter.locks().begin();
    ActivityReport first = report();
    assertThat(first.waits().chunkServers()).isEqualTo(Map.of(SERVER, new Wait(1, 2 * SECOND)));
    assertThat(first.waits().locks()).isEqualTo(new Wait(2, 4 * SECOND));

    time.pass(SECOND);
    meter.locks().end();
    assertThat(report().waits().locks()).isEqualTo(new Wait(0, SECOND + 3 * SECOND));
  }

  @Test
  void smallCallsOfAStreamCountTogetherAndAFrontEndReplacesThem() {
    StreamCounter stream = new StreamCounter(meter, new FilePath("/a/file"));
    for (int i = 0; i < 100_000; i++) {
      stream.wrote(1);
    }
    stream.flush();
    assertThat(report().load()).isEqualTo(new Load(2, 0, 100_000, 0));

    meter.leaveCountingToFrontEnd();
    stream.wrote(1 << 20);
    meter.endCall(meter.beginCall(), "/a/file", 1, 1);
    assertThat(report().isEmpty()).isTrue();
  }

  @Test
  void countingAllocatesNothing() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    countEverything();
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int i = 0; i < 10_000; i++) {
      countEverything();
    }
    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(10_000);
  }

  private void countEverything() {
    meter.count("/a/b/c/file", false, 1, 1, 1);
    meter.countS3Bytes("key", "/bucket/object", 1, 0);
    meter.countS3Request("key", "/bucket/object", 1);
    meter.chunkServer(SERVER).begin();
    meter.chunkServer(SERVER).end();
  }

  private ActivityReport report() {
    time.pass(2 * SECOND);
    return meter.takeForRenewal().orElseThrow();
  }
}
