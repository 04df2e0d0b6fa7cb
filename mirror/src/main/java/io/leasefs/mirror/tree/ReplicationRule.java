package io.leasefs.mirror.tree;

import io.leasefs.common.model.FileStatus;

/** Chooses the replication factor of a copy. */
interface ReplicationRule {
  int of(FileStatus original);

  /** The target may have fewer servers, so no copy gets more replicas than its default. */
  static ReplicationRule between(int sourceDefault, int targetDefault) {
    return original ->
        original.replication() == sourceDefault
            ? targetDefault
            : Math.min(original.replication(), targetDefault);
  }
}
