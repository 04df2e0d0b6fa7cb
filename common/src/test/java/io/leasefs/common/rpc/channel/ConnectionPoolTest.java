package io.leasefs.common.rpc.channel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ConnectionPoolTest {
  private final Channels channels = new Channels("test", 1);
  private final ConnectionPool<String, FakeConnection> pool = new ConnectionPool<>(channels, 2, 3);

  private static final class FakeConnection implements ConnectionPool.Member {
    boolean reclaimable;
    int closes;

    @Override
    public void close() {
      closes++;
    }

    @Override
    public boolean reclaim() {
      return reclaimable;
    }
  }

  @AfterEach
  void stop() {
    pool.close();
    channels.close();
  }

  private ConnectionPool<String, FakeConnection>.Slot open(String server) {
    var slot = pool.reserve(server, 1);
    slot.fill(new FakeConnection());
    return slot;
  }

  @Test
  void lendsTheNewestIdleConnectionOfTheSameServer() {
    var older = open("a");
    var newer = open("a");
    older.giveBack();
    newer.giveBack();
    assertThat(pool.takeIdle("b")).isNull();
    assertThat(pool.takeIdle("a")).isSameAs(newer);
    assertThat(pool.takeIdle("a")).isSameAs(older);
    assertThat(pool.takeIdle("a")).isNull();
  }

  @Test
  void limitsConnectionsPerServerAndThoseThatAreConnecting() {
    var connecting = pool.reserve("a", 1);
    assertThat(pool.reserve("a", 1)).isNull();
    assertThat(pool.reserve("a", 2)).isNotNull();
    assertThat(pool.reserve("a", 3)).isNull();
    connecting.discard();
    assertThat(pool.reserve("a", 3)).isNotNull();
  }

  @Test
  void fullPoolClosesOnlyTheLongestIdleConnection() {
    var a = open("a");
    var b = open("b");
    var c = open("c");
    assertThat(pool.reserve("d", 1)).isNull();
    c.giveBack();
    b.giveBack();
    assertThat(pool.reserve("d", 1)).isNotNull();
    assertThat(c.connection().closes).isOne();
    assertThat(a.connection().closes + b.connection().closes).isZero();
  }

  @Test
  void failedAttemptPausesOnlyItsServer() {
    pool.reserve("a", 1).abandon(TimeUnit.HOURS.toNanos(1));
    pool.reserve("b", 1).abandon(0);
    assertThat(pool.reserve("a", 1)).isNull();
    assertThat(pool.reserve("b", 1)).isNotNull();
  }

  @Test
  void secondSweepEndsIdleAndForgottenConnectionsButNoCall() {
    var idle = open("a");
    var forgotten = open("b");
    var calling = open("c");
    forgotten.connection().reclaimable = true;
    idle.giveBack();
    pool.sweep();
    assertThat(idle.isReleased() || forgotten.isReleased()).isFalse();
    pool.sweep();
    assertThat(idle.connection().closes).isOne();
    assertThat(calling.isReleased()).isFalse();

    forgotten.giveBack();
    forgotten.discard();
    assertThat(pool.takeIdle("b")).isNull();
    assertThat(forgotten.connection().closes).isZero();
  }

  @Test
  void closedPoolOpensNothingAndClosesWhatIsReturned() {
    var lent = open("a");
    pool.close();
    assertThat(pool.reserve("a", 1)).isNull();
    lent.giveBack();
    assertThat(lent.connection().closes).isOne();
  }
}
