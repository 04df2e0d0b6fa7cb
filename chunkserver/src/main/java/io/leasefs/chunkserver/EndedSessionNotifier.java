package io.leasefs.chunkserver;

import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.common.api.Heartbeat.LeaseName;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Tells primaries which client sessions have ended, and later that they may drop the deduplication
 * entries of those sessions. Only a primary acts on that, so only chunks with a lease are notified;
 * any other chunk learns both with its next lease grant. Thread-safe.
 */
final class EndedSessionNotifier {
  /**
   * The live sessions that fit in a FORGET mutation. Sessions that began after them are not
   * forgotten.
   */
  static final int MAX_EXCEPTIONS = 32_768;

  private final Scheduler scheduler;
  private final long forgetNanos;
  private final BiConsumer<ChunkHandle, ReplicaEvent> deliver;
  private final Map<ChunkHandle, Long> leasedVersions = new TreeMap<>();
  private ReplicaEvent.SessionsDead newest =
      new ReplicaEvent.SessionsDead(0, List.of(), /* forget= */ false);
  private ReplicaEvent.SessionsDead forgettable =
      new ReplicaEvent.SessionsDead(0, List.of(), /* forget= */ true);
  private boolean forgetScheduled;

  /** The results of an ended session's requests are kept for at least {@code forgetNanos}. */
  EndedSessionNotifier(
      Scheduler scheduler, long forgetNanos, BiConsumer<ChunkHandle, ReplicaEvent> deliver) {
    this.scheduler = scheduler;
    this.forgetNanos = forgetNanos;
    this.deliver = deliver;
  }

  /**
   * Records a new lease. Returns the events about ended sessions, which the replica must receive
   * before the grant.
   */
  synchronized List<ReplicaEvent> leaseGranted(LeaseGrant grant) {
    leasedVersions.put(grant.handle(), grant.version());
    return List.of(newest, forgettable);
  }

  synchronized void leaseEnded(LeaseName lease) {
    leasedVersions.computeIfPresent(
        lease.chunk(), (chunk, held) -> held > lease.version() ? held : null);
  }

  synchronized void sessionsEnded(long watermark, List<SessionId> live) {
    newest = new ReplicaEvent.SessionsDead(watermark, live, /* forget= */ false);
    notifyPrimaries(newest);
    if (!forgetScheduled) {
      scheduleForget(newest);
    }
  }

  private void scheduleForget(ReplicaEvent.SessionsDead ended) {
    forgetScheduled = true;
    var _ = scheduler.after(forgetNanos, () -> forget(ended));
  }

  private synchronized void forget(ReplicaEvent.SessionsDead ended) {
    forgetScheduled = false;
    List<SessionId> live = ended.living();
    forgettable =
        live.size() <= MAX_EXCEPTIONS
            ? new ReplicaEvent.SessionsDead(ended.watermark(), live, /* forget= */ true)
            : new ReplicaEvent.SessionsDead(
                live.get(MAX_EXCEPTIONS).value(),
                live.subList(0, MAX_EXCEPTIONS),
                /* forget= */ true);
    notifyPrimaries(forgettable);
    if (!newest.equals(ended)) {
      scheduleForget(newest);
    }
  }

  private void notifyPrimaries(ReplicaEvent event) {
    leasedVersions.keySet().forEach(chunk -> deliver.accept(chunk, event));
  }
}
