package io.leasefs.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.client.fake.FakeMaster;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.Frame;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@SuppressWarnings("FutureReturnValueIgnored") // Interceptors return futures as Object.
class OldClustersTest extends ClientFixture {
  private static final FeatureLevel FOUR = new FeatureLevel(4);

  @ParameterizedTest
  @CsvSource({"0.1.0-SNAPSHOT, 0", "0.6.0, 3"})
  void everyCallRefusesAMasterBeforeRelease07(String version, int level) {
    reports(version, new FeatureLevel(level));

    assertEveryCallFails(
        "master m1 has version "
            + version
            + ", but this client needs 0.7 or later: upgrade the servers");
  }

  @Test
  void everyCallRefusesAClusterBelowLevel4() {
    reports("0.7.0", new FeatureLevel(3));

    assertEveryCallFails(
        "the cluster is at feature level 3, but this client needs level 4:"
            + " run 'leasefs upgrade finalize', or upgrade the masters");
  }

  @ParameterizedTest
  @CsvSource({"0.7.0", "0.10.0", "1.0.0", "dev"})
  void laterReleaseIsAcceptedAtLevel4(String version) {
    reports(version, FOUR);

    assertThat(fs.greeting().version()).isEqualTo(version);
  }

  @Test
  void masterThatRaisesTheLevelByItselfIsAcceptedMeanwhile() {
    reports("0.8.0", new FeatureLevel(3));

    assertThat(fs.exists("/a")).isFalse();
  }

  @Test
  void refusedClientCanFinalizeTheUpgradeAndThenWorks() {
    reports("0.7.0", new FeatureLevel(3));
    network.admins.put(
        "m1:9000",
        Reflection.newProxy(
            AdminApi.class,
            (proxy, method, arguments) -> {
              assertThat(method.getName()).isEqualTo("finalizeUpgrade");
              reports("0.7.0", FOUR);
              return completedFuture(FOUR);
            }));
    LeaseFsConfig config = LeaseFsConfig.of("m1:9000").withClusterId("cluster");

    try (LeaseFs client =
        LeaseFs.connect(
            config, network, StreamBuffers.forHeap(1L << 28), framesOf(Frame.MAX_PAYLOAD))) {
      assertThatThrownBy(() -> client.exists("/a")).hasMessageContaining("feature level 3");
      assertThat(LeaseFs.join(client.admin().finalizeUpgrade())).isEqualTo(FOUR);
      assertThat(client.exists("/a")).isFalse();
    }
  }

  private void reports(String version, FeatureLevel level) {
    interceptors.put(
        "greet",
        (arguments, proceed) -> completedFuture(FakeMaster.greeting(version, level, 0, MIB, 1)));
  }

  private void assertEveryCallFails(String message) {
    List<ThrowingCallable> calls =
        List.of(
            () -> fs.stat("/a"),
            () -> fs.list("/"),
            () -> fs.open("/a"),
            () -> fs.create("/a"),
            () -> fs.append("/a"),
            () -> fs.mkdir("/a"),
            () -> fs.trash(),
            () -> fs.snapshots().list("/"),
            () -> fs.handles().create("/a", CreateOptions.DEFAULT),
            () -> fs.locks());
    for (ThrowingCallable call : calls) {
      assertThatThrownBy(call)
          .hasMessage(message)
          .isInstanceOfSatisfying(
              LeaseFsException.class,
              failure -> assertThat(failure.reason()).isEqualTo(ErrorReason.UNSUPPORTED));
    }
  }
}
