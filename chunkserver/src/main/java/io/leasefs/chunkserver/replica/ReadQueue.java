package io.leasefs.chunkserver.replica;

import io.leasefs.chunkserver.replica.QueryBatch.WaitingRead;
import io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkApi.ReadRequest;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ServerId;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decides when a read may be served, and holds reads that must wait (protocol, section 7). */
final class ReadQueue {
  private static final long TIMEOUT_NANOS = 1_000_000_000;

  private static final int MAX_WAITING_READS = 4096;

  private final Replica replica;
  private final QueryBatch committedQueries = new QueryBatch(this::askCommitted);
  private final QueryBatch promiseQueries = new QueryBatch(this::askPromises);
  private final List<Unpublished> unpublished = new ArrayList<>();
  private @Nullable PrimaryRole primary;
  private @Nullable SecondaryRole secondary;
  private @Nullable Relay relay;

  /** A read that may be served once the local commit point reaches this serial. */
  private record Unpublished(long ticket, long since, long serial) {}

  /**
   * A query that this member has forwarded down the chain, and whose answer it must pass back. A
   * strict read uses it to check that no member has promised a higher version.
   */
  private record Relay(ServerId from, long version, long queryNumber) {}

  ReadQueue(Replica replica) {
    this.replica = replica;
  }

  /**
   * Sets the replica's current role. If that has changed, waiting reads are refused so that their
   * clients retry.
   */
  void roles(@Nullable PrimaryRole newPrimary, @Nullable SecondaryRole newSecondary) {
    if (primary != newPrimary || secondary != newSecondary) {
      primary = newPrimary;
      secondary = newSecondary;
      refuse(committedQueries.drain(), ErrorCode.STALE_VERSION, "the primary has changed");
      refuse(promiseQueries.drain(), ErrorCode.STALE_VERSION, "the primary has changed");
      unpublished.forEach(
          u -> refuse(u.ticket(), ErrorCode.STALE_VERSION, "the primary has changed"));
      unpublished.clear();
    }
  }

  /** Serves, queues or refuses a new read. */
  void read(long ticket, ReadRequest request) {
    boolean contentOnly = request.seal().isPresent() || request.mode() == ReadMode.STALE_OK;
    if (!replica.healthy() && !(contentOnly && replica.readable())) {
      if (replica.readable()) {
        refuse(ticket, ErrorCode.UNREACHABLE, "this replica has corrupt blocks that await repair");
      } else if (replica.hasFailedPermanently()) {
        refuse(ticket, ErrorCode.CORRUPT, "this replica is corrupt");
      } else {
        refuse(
            ticket, ErrorCode.UNREACHABLE, "this replica is unavailable until its disk has space");
      }
    } else if (request.seal().isPresent()) {
      readSealed(ticket, request.seal().get());
    } else if (request.mode() == ReadMode.STALE_OK) {
      serve(ticket);
    } else if (!replica.actsIn(request.version())) {
      refuse(ticket, ErrorCode.STALE_VERSION, "not active at version " + request.version());
    } else {
      readOpen(ticket, request.mode());
    }
  }

  /**
   * Serves a read that names a seal. Sealed content never changes, so any replica with that seal
   * may serve it, even if it has since promised a higher version.
   */
  private void readSealed(long ticket, ChunkSeal wanted) {
    SealPoint seal = replica.log.heldSealAt(wanted.serial());
    if (seal == null || !same(seal, wanted)) {
      refuse(ticket, ErrorCode.STALE_VERSION, "does not hold the seal at " + wanted.serial());
      return;
    }
    replica.commitTo(
        seal.serial()); // Readers learn a seal only after it is committed, so this replica can
    // commit it too.
    serve(ticket);
  }

  private boolean same(SealPoint seal, ChunkSeal wanted) {
    return seal.lengthBytes() == wanted.lengthBytes()
        && (seal.checksum().isPresent()
            ? seal.checksum().get() == wanted.checksum() || wanted.checksum() == 0
            : replica.log.committedSerial() >= seal.serial());
  }

  private void readOpen(long ticket, ReadMode mode) {
    if (committedQueries.size() + promiseQueries.size() + unpublished.size() >= MAX_WAITING_READS) {
      refuse(ticket, ErrorCode.BUSY, "too many waiting reads");
    } else if (mode == ReadMode.STRICT) {
      readStrict(ticket);
    } else if (replica.log.sealed()) {
      serve(
          ticket); // The reply says that the chunk is sealed, so the reader asks the master for the
      // next chunk.
    } else if (primary != null && primary.leads()) {
      primary.use();
      serve(ticket);
    } else if (primary == null && secondary != null) {
      committedQueries.add(ticket, replica.now());
    } else {
      refuse(ticket, ErrorCode.NOT_PRIMARY, "no valid lease and no known primary");
    }
  }

  private void readStrict(long ticket) {
    if (primary == null) {
      refuse(ticket, ErrorCode.NOT_PRIMARY, "a strict read goes to the primary");
    } else if (primary.next().isEmpty()) {
      serve(ticket); // there is no other member to query
    } else {
      primary.use();
      promiseQueries.add(ticket, replica.now());
    }
  }

  private void askCommitted(long number) {
    if (secondary != null) {
      replica.send(
          secondary.primary(),
          new PeerMessage.CommittedQuery(
              replica.handle(), replica.self.server(), secondary.version(), number));
    }
  }

  private void askPromises(long number) {
    if (primary != null && primary.next().isPresent()) {
      replica.send(
          primary.next().get(),
          new PeerMessage.PromiseQuery(
              replica.handle(), primary.version(), number, primary.members()));
    }
  }

  /** Handles the primary's answer to a query for the commit point. */
  void committedAnswer(ServerId from, PeerMessage.CommittedAnswer answer) {
    if (secondary == null
        || !from.equals(secondary.primary())
        || answer.version() != secondary.version()) {
      return;
    }
    List<WaitingRead> reads = committedQueries.answered(answer.queryNumber(), replica.now());
    if (!answer.valid()) {
      // Even a primary without a lease reports a correct commit point. If that includes the seal,
      // no lease is needed.
      secondary.committed(answer.serial());
      if (replica.log.sealed()) {
        reads.forEach(read -> serve(read.ticket()));
      } else {
        refuse(reads, ErrorCode.NOT_PRIMARY, "the primary has no valid lease");
      }
      return;
    }
    for (WaitingRead read : reads) {
      unpublished.add(new Unpublished(read.ticket(), read.since(), answer.serial()));
    }
    secondary.committed(answer.serial());
    published();
  }

  /** Serves the waiting reads whose serial is now committed on this replica. */
  void published() {
    Iterator<Unpublished> each = unpublished.iterator();
    while (each.hasNext()) {
      Unpublished read = each.next();
      if (read.serial() <= replica.log.committedSerial()) {
        each.remove();
        serve(read.ticket());
      }
    }
  }

  /**
   * Handles a strict read's query whether any member has promised a higher version. Answers it if
   * this replica has, or is the last in the chain, and otherwise forwards it.
   */
  void promiseQuery(ServerId from, PeerMessage.PromiseQuery query) {
    int position = positionIn(query);
    if (position < 0 || !replica.actsIn(query.version())) {
      answerPromise(from, query.version(), query.queryNumber(), /* standing= */ false);
    } else if (position == query.chain().size() - 1) {
      answerPromise(from, query.version(), query.queryNumber(), /* standing= */ true);
    } else {
      relay = new Relay(from, query.version(), query.queryNumber());
      replica.send(query.chain().get(position + 1).server(), query);
    }
  }

  private int positionIn(PeerMessage.PromiseQuery query) {
    return replica.positionIn(query.chain());
  }

  private void answerPromise(ServerId to, long version, long number, boolean standing) {
    replica.send(to, new PeerMessage.PromiseAnswer(replica.handle(), version, number, standing));
  }

  /**
   * Handles the downstream answer to a strict read's query. The primary completes its reads, and a
   * secondary passes the answer upstream.
   */
  void promiseAnswer(ServerId from, PeerMessage.PromiseAnswer answer) {
    boolean standing = answer.standing() && replica.actsIn(answer.version());
    if (primary != null && primary.version() == answer.version()) {
      if (primary.next().filter(from::equals).isPresent()) {
        completeStrictReads(answer.queryNumber(), standing);
      }
    } else if (relay != null
        && relay.version() == answer.version()
        && relay.queryNumber() == answer.queryNumber()) {
      answerPromise(relay.from(), answer.version(), answer.queryNumber(), standing);
      relay = null;
    }
  }

  private void completeStrictReads(long number, boolean standing) {
    List<WaitingRead> reads = promiseQueries.answered(number, replica.now());
    if (standing) {
      reads.forEach(read -> serve(read.ticket()));
    } else {
      refuse(reads, ErrorCode.STALE_VERSION, "a member has promised a higher version");
    }
  }

  private void serve(long ticket) {
    ChunkLog log = replica.log;
    replica.emit(
        new ReplicaAction.ServeRead(
            ticket,
            log.committedSerial(),
            log.committedLength(),
            log.versionAt(log.committedSerial()),
            log.committedSeal() != null));
  }

  private void refuse(List<WaitingRead> reads, ErrorCode code, String message) {
    reads.forEach(read -> refuse(read.ticket(), code, message));
  }

  private void refuse(long ticket, ErrorCode code, String message) {
    replica.emit(new ReplicaAction.RefuseRead(ticket, code, message));
  }

  void drop(long ticket) {
    committedQueries.drop(ticket);
    promiseQueries.drop(ticket);
    unpublished.removeIf(read -> read.ticket() == ticket);
  }

  void tick() {
    long now = replica.now();
    String late = "no answer in time";
    refuse(committedQueries.tick(now, TIMEOUT_NANOS), ErrorCode.TIMED_OUT, late);
    refuse(promiseQueries.tick(now, TIMEOUT_NANOS), ErrorCode.TIMED_OUT, late);
    Iterator<Unpublished> each = unpublished.iterator();
    while (each.hasNext()) {
      Unpublished read = each.next();
      if (now - read.since() >= TIMEOUT_NANOS) {
        each.remove();
        refuse(read.ticket(), ErrorCode.TIMED_OUT, late);
      }
    }
  }

  boolean busy() {
    return committedQueries.size() + promiseQueries.size() + unpublished.size() > 0;
  }
}
