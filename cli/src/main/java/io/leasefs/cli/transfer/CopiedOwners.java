package io.leasefs.cli.transfer;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Gives copies the owner and group of their sources, many in one request. Thread-safe. */
final class CopiedOwners {
  private static final int BATCH = 256;

  private final LeaseFs client;
  private final List<PathChange.At> pending = new ArrayList<>();

  CopiedOwners(LeaseFs client) {
    this.client = client;
  }

  /** Does not block. The copy is named by its id, in case another file takes its path. */
  synchronized void add(FileStatus copy, TreeEntry.Owner owner) {
    if (!owner.equals(TreeEntry.Owner.of(copy))) {
      pending.add(
          new PathChange.SetOwner(Optional.of(owner.user()), Optional.of(owner.group()))
              .at(FilePath.ofId(copy.id())));
    }
  }

  void sendFullBatches() {
    send(BATCH);
  }

  void sendAll() {
    send(1);
  }

  private void send(int atLeast) {
    for (List<PathChange.At> batch = take(atLeast); !batch.isEmpty(); batch = take(atLeast)) {
      var _ = client.apply(batch);
    }
  }

  private synchronized List<PathChange.At> take(int atLeast) {
    List<PathChange.At> first =
        pending.subList(0, pending.size() < atLeast ? 0 : Math.min(BATCH, pending.size()));
    List<PathChange.At> batch = List.copyOf(first);
    first.clear();
    return batch;
  }
}
