package io.leasefs.master.log.ratis;

import java.lang.reflect.Method;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.DivisionInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has Ratis start an election when the {@link ElectionTimer} is due. Ratis has a single timeout for
 * the leader's silence, for votes and for the leader's check of its quorum. That one is set long
 * enough for slow machines, and so would replace a dead leader only after many seconds.
 */
final class Elections implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(Elections.class);

  private final LocalMember self;
  private final PeerMonitor peers;
  private final ElectionTimer timer;

  /** What Ratis' own timer calls. Its public request to start an election skips the pre-vote. */
  private final Method changeToCandidate;

  /** Not shared with other tasks, because it waits for a lock that Ratis holds while it syncs. */
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("elections").daemon().factory());

  Elections(LocalMember self, PeerMonitor peers, ElectionTimer timer) {
    this.self = self;
    this.peers = peers;
    this.timer = timer;
    try {
      changeToCandidate =
          self.division.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException("this Ratis version cannot be made to start an election", e);
    }
    changeToCandidate.setAccessible(true);
  }

  void start() {
    long millis = ElectionTimer.TICK.toMillis();
    var _ = thread.scheduleWithFixedDelay(this::tick, millis, millis, TimeUnit.MILLISECONDS);
  }

  private void tick() {
    try {
      switch (self.division.getInfo().getCurrentRole()) {
        case FOLLOWER -> timer.tick();
        // A leader that steps down has a reason, and should not be the first to stand again.
        case LEADER -> timer.yieldToOthers();
        default -> {}
      }
      if (isDue()) {
        standIfDue();
      }
    } catch (ReflectiveOperationException | RuntimeException e) {
      logger.error("starting an election failed", e);
    }
  }

  private void standIfDue() throws ReflectiveOperationException {
    synchronized (self.division) { // Ratis changes roles under this lock
      if (isDue()) {
        timer.restart();
        changeToCandidate.invoke(self.division, /* skip the pre-vote */ false);
      }
    }
  }

  private boolean isDue() {
    DivisionInfo info = self.division.getInfo();
    return info.isFollower()
        && timer.isDue(
            self.leader().filter(id -> !peers.isGone(id) && !peers.hasSteppedDown(id)).isPresent())
        && self.status(/* withAddresses= */ false).phase() == PeerStatus.Phase.VOTING
        // A master whose disk has not finished an append would not be able to lead.
        && info.getRoleInfoProto().getFollowerInfo().getOutstandingOp() == 0;
  }

  @Override
  public void close() {
    thread.shutdown();
  }
}
