package io.leasefs.console;

import io.leasefs.common.lease.LeaseHistory.Tenure;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.EventKind;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/** The latest leases that were revoked for a snapshot, a clone or a restore. Thread-safe. */
final class Revocations {
  static final int CAPACITY = 20_000;

  /** {@code operation} is snapshot, clone or restore, and {@code path} is its target. */
  record Revocation(long millis, String operation, String path) {}

  private record Lease(ChunkHandle chunk, long version) {}

  private final SequencedMap<Lease, Revocation> byLease = new LinkedHashMap<>();
  private String operation = "snapshot";

  /** The events of an operation's chunks directly follow the one that names it. */
  synchronized void add(ClusterEvent event) {
    if (event.kind() == EventKind.SNAPSHOT_BEGUN) {
      operation = event.fields().getOrDefault("operation", "snapshot");
    } else if (event.kind() == EventKind.SNAPSHOT_SEALING && event.chunk().isPresent()) {
      byLease.putIfAbsent(
          new Lease(event.chunk().get(), event.version()),
          new Revocation(event.wallMillis(), operation, event.fields().getOrDefault("path", "")));
      if (byLease.size() > CAPACITY) {
        byLease.pollFirstEntry();
      }
    }
  }

  /** Empty if the lease had already ended when the chunk had to be sealed. */
  synchronized Optional<Revocation> of(Tenure tenure) {
    return Optional.ofNullable(byLease.get(new Lease(tenure.chunk(), tenure.version())))
        .filter(revocation -> revocation.millis() <= tenure.endMillis().orElse(Long.MAX_VALUE));
  }
}
