package io.leasefs.chunkserver.replica;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ServerId;

/**
 * A replica that is being brought up to date for a new version. Truncates its log to the prefix
 * that it shares with the recovery source (the seed), then appends that source's records up to and
 * including the one that starts the version (protocol, section 4, step 4).
 */
final class TargetRole {
  private final Replica replica;
  private final long version;
  private final ServerId seed;

  /** Set once the truncation is durable, after which records are accepted. */
  private boolean ready;

  private boolean progressDue;

  TargetRole(Replica replica, long version, ServerId seed) {
    this.replica = replica;
    this.version = version;
    this.seed = seed;
  }

  long version() {
    return version;
  }

  ServerId seed() {
    return seed;
  }

  /**
   * Compares the recovery source's history with the local one and truncates the log to their common
   * prefix.
   */
  void reconcile(PeerMessage.Reconcile message) {
    replica.checkPromised(version);
    checkState(replica.healthy(), "a damaged replica is being recovered: %s", replica);
    ChunkLog log = replica.log;
    if (log.version() == version) {
      progressDue = true; // This replica has already started the version.
      return;
    }
    long common = log.commonWith(message.history(), message.lastSerial());
    if (common < 0 && log.predates(message.history())) {
      // This replica is too far behind. Answering -1 asks for serial 0, which no journal holds, so
      // the recovery source reports that a whole copy is needed.
      replica.send(
          seed, new PeerMessage.Reconciled(replica.handle(), replica.self.server(), version, -1));
      return;
    }
    if (common < log.committedSerial()) {
      replica.refuseRecovery(seed, version, /* damaged= */ true);
      return;
    }
    ready = false;
    replica.cut(common, () -> cut(common, message.committedSerial()));
  }

  private void cut(long common, long seedCommitted) {
    if (replica.promised() != version) {
      return;
    }
    ready = true;
    replica.commitTo(Math.min(common, seedCommitted));
    replica.send(
        seed, new PeerMessage.Reconciled(replica.handle(), replica.self.server(), version, common));
  }

  /** Appends a record from the recovery source if it has the next serial. */
  void recovery(ServerId from, Mutation mutation, Runnable whenStarted) {
    replica.checkPromised(version);
    ChunkLog log = replica.log;
    if (!from.equals(seed)) {
      return;
    }
    if (!ready || log.version() == version || mutation.serial() != log.lastSerial() + 1) {
      progressDue = true;
      return;
    }
    boolean start = mutation.kind() == MutationKind.VERSION_START && mutation.version() == version;
    if (start) {
      replica.join(version);
      replica.append(mutation, /* force= */ true, /* keepPayload= */ false, null);
      replica.becomeCertain();
      replica.disk.afterOutstanding(whenStarted);
    } else {
      // After a power cut, a replica that ends with a seal is assumed to have lost nothing. A
      // record that follows the seal must therefore be fsynced.
      replica.append(mutation, log.seal() != null, /* keepPayload= */ false, null);
    }
  }

  void durable() {
    progressDue = true;
  }

  /** Reports the last journaled serial to the recovery source, if a report is due. */
  void flush() {
    if (progressDue
        && replica.promised() == version
        && (ready || replica.log.version() == version)) {
      progressDue = false;
      replica.send(
          seed,
          new PeerMessage.RecoveryProgress(
              replica.handle(), replica.self.server(), version, replica.disk.durableSerial()));
    }
  }
}
