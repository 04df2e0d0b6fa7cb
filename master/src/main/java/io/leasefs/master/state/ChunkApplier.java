package io.leasefs.master.state;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.AbandonReconfiguration;
import io.leasefs.master.log.Operation.Activate;
import io.leasefs.master.log.Operation.BeginReconfiguration;
import io.leasefs.master.log.Operation.ChunkOperation;
import io.leasefs.master.log.Operation.EndLeases;
import io.leasefs.master.log.Operation.ExpireRevocation;
import io.leasefs.master.log.Operation.JoinReplica;
import io.leasefs.master.log.Operation.LeaseId;
import io.leasefs.master.log.Operation.OrderReplica;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.Operation.RecoverReconfiguration;
import io.leasefs.master.log.Operation.RemoveReplica;
import io.leasefs.master.log.Operation.RevokeLease;
import io.leasefs.master.log.Operation.SealChunk;
import io.leasefs.master.log.Operation.Seed;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Ordered;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.chunk.ChunkContent;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Learner;
import io.leasefs.master.state.chunk.ChunkEntry.Lease;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import io.leasefs.master.state.chunk.ChunkEntry.Step;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.inode.FileEntry.Place;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.master.state.session.SessionTable;
import io.leasefs.master.state.session.Spare;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies the operations on chunks: creation, reconfiguration, seals, leases and replicas
 * (protocol, sections 4 and 8). Each method validates before it modifies, so a thrown {@link
 * LeaseFsException} is a rejection that has changed nothing.
 */
final class ChunkApplier {
  private final Namespace namespace;
  private final ChunkTable chunks;
  private final SessionTable sessions;
  private final ModificationTimes times;

  ChunkApplier(Namespace namespace, SessionTable sessions) {
    this.namespace = namespace;
    this.chunks = namespace.chunks;
    this.sessions = sessions;
    this.times = new ModificationTimes(namespace);
  }

  Value apply(ChunkOperation operation, long ordinal, long term) {
    return switch (operation) {
      case BeginReconfiguration o -> begin(o, ordinal);
      case RecoverReconfiguration o -> recover(o);
      case Activate o -> activate(o, ordinal);
      case SealChunk o -> seal(o);
      case AbandonReconfiguration o -> abandon(o);
      case RevokeLease o -> revoke(o);
      case EndLeases o -> end(o, term);
      case ExpireRevocation o -> expire(o, term);
      case OrderReplica o -> order(o, ordinal, term);
      case JoinReplica o -> join(o);
      case Operation.ReadmitReplica o -> readmit(o, term);
      case RemoveReplica o -> remove(o, term);
    };
  }

  // ---------------------------------------------------------------- creation

  /** Throws BUSY if a placement is out of date, so that the request is retried. */
  void checkPlacements(List<Placement> placements) {
    Set<ServerId> servers = new HashSet<>();
    for (Placement place : placements) {
      checkPlacement(place);
      if (!servers.add(place.server())) {
        throw invalid(place.server() + ": two replicas at one server");
      }
    }
  }

  private void checkPlacement(Placement place) {
    ServerEntry server = sessions.server(place.server());
    if (server == null
        || server.incarnation() != place.incarnation()
        || !server.session().equals(Optional.of(place.session()))) {
      throw new LeaseFsException(
          ErrorCode.BUSY, place.server() + ": its session changed after it was chosen; try again");
    }
  }

  /** Creates a chunk at version 1 and grants its lease to the first placement. */
  ChunkHandle create(
      Inode.File file, long capacityBytes, List<Placement> placements, long ordinal) {
    return append(file, newChunk(file, capacityBytes, placements, ordinal));
  }

  ChunkHandle append(Inode.File file, ChunkEntry chunk) {
    chunks.put(chunk);
    namespace.tree.setChunks(file, file.chunks.plus(chunk.handle().value()));
    times.mayBeWritten(new FileId(file.id));
    return chunk.handle();
  }

  static ChunkEntry newChunk(
      Inode.File file, long capacityBytes, List<Placement> placements, long ordinal) {
    ChunkHandle handle = new ChunkHandle(ordinal);
    List<Member> members = new ArrayList<>();
    List<Participant> initial = new ArrayList<>();
    for (Placement place : placements) {
      Member member = new Member(place.server(), place.disk(), new ReplicaId(ordinal));
      members.add(member);
      initial.add(new Participant(member, place.incarnation()));
    }
    Placement first = placements.getFirst();
    ChunkSpec spec = new ChunkSpec(handle, new FileId(file.id), capacityBytes, file.durability());
    return new ChunkEntry(
        spec,
        file.chunks.size(),
        1,
        new Configuration(1, Optional.of(first.server()), members, 0),
        initial,
        Optional.empty(),
        Optional.of(new Lease(first.session(), first.server(), 1, ordinal, /* revoked= */ false)),
        ChunkContent.OPEN,
        /* sealedForEver= */ false,
        List.of(),
        OptionalLong.empty());
  }

  // ---------------------------------------------------------------- begin, recover, activate

  Value begin(BeginReconfiguration operation, long ordinal) {
    ChunkEntry chunk = chunks.require(operation.chunk());
    if (operation.version() != chunk.lastVersion() + 1) {
      throw stale(chunk, "version " + operation.version() + " is not the next one");
    }
    boolean reopen =
        operation.reason() == ReconfigurationReason.REOPEN
            || operation.reason() == ReconfigurationReason.OVERWRITE;
    if (chunk.isSealed() != reopen) {
      throw stale(chunk, chunk.isSealed() ? "is sealed" : "is not sealed");
    }
    if (reopen) {
      chunk = forReopening(chunk, operation);
    }
    if (operation.seed().isPresent()) {
      checkSeed(chunk, operation.seed().get());
    }
    Pending pending =
        new Pending(
            operation.version(),
            Step.BEGUN,
            reopen ? ReconfigurationReason.REOPEN : operation.reason(),
            operation.seal(),
            operation.seed(),
            List.of(),
            ordinal);
    ChunkEntry begun = chunk.withPending(Optional.of(pending));
    chunks.put(operation.revoke() ? revoked(begun) : begun);
    return Done.DONE;
  }

  /**
   * A chunk with a successor keeps its length, because the offsets of later chunks depend on it. So
   * does a last chunk that a quota keeps from growing.
   */
  private ChunkEntry forReopening(ChunkEntry chunk, BeginReconfiguration operation) {
    Inode.File file = namespace.lookup.requireFile(chunk.spec().file());
    boolean last = file.chunks.value(file.chunks.size() - 1) == chunk.handle().value();
    boolean keepsLength =
        !last || (namespace.has(RuleChange.REVISED_RULES) && quotaErrorOnReopen(chunk).isPresent());
    OptionalLong fixedLength =
        keepsLength
                && operation.reason() == ReconfigurationReason.OVERWRITE
                && chunk.loggedLength().orElseThrow() > 0
            ? chunk.loggedLength()
            : chunk.fixedLength();
    if ((!last && fixedLength.isEmpty())
        || chunks.isImmutable(chunk)
        || namespace.snapshots.isFrozen(file)
        // A former writer may have asked for this. A truncated chunk must still be trimmed.
        || (namespace.objectLocks.isLocked(file) && chunk.isShareable())
        || operation.seal()
        || namespace.lookup.placeOf(file) == Place.DELETING) {
      throw stale(chunk, "cannot be reopened");
    }
    if (fixedLength.isEmpty()) {
      checkQuotaToReopen(chunk);
    }
    return chunk.withFixedLength(fixedLength);
  }

  Optional<LeaseFsException> quotaErrorOnReopen(ChunkEntry chunk) {
    try {
      checkQuotaToReopen(chunk);
      return Optional.empty();
    } catch (LeaseFsException exceeded) {
      return Optional.of(exceeded);
    }
  }

  /**
   * Reopening a file's last chunk lets its writers fill it. A repair, which has no writer, is
   * exempt.
   */
  private void checkQuotaToReopen(ChunkEntry chunk) {
    if (chunk.isShareable()
        && !chunks.isImmutable(chunk)
        && namespace.lookup.find(chunk.spec().file()) instanceof Inode.File file
        && chunk.index() == file.chunks.size() - 1
        && !namespace.writers.openings(chunk.spec().file()).isEmpty()) {
      long growth = chunk.spec().capacityBytes() - chunk.loggedLength().orElseThrow();
      namespace.quotas.checkOpenChunk(file, growth);
      if (namespace.has(RuleChange.REVISED_RULES)
          && growth > 0
          && !ChunkSizing.mayReserve(growth, namespace.quotas.room(file))) {
        throw new LeaseFsException(
            ErrorCode.QUOTA_EXCEEDED,
            "chunk " + chunk.handle() + ": would reserve too much of a quota");
      }
    }
  }

  private void checkSeed(ChunkEntry chunk, Seed seed) {
    if (chunk.active().memberAt(seed.server()).isEmpty()) {
      throw stale(chunk, "seed " + seed.server() + " is not a member");
    }
    if (!sessions.isAlive(seed.server(), seed.incarnation())) {
      throw stale(chunk, "seed " + seed.server() + " is not in incarnation " + seed.incarnation());
    }
  }

  Value recover(RecoverReconfiguration operation) {
    ChunkEntry chunk = chunks.require(operation.chunk());
    Pending pending = requirePending(chunk, operation.version());
    if (pending.seed().isPresent() && !pending.seed().get().equals(operation.seed())) {
      throw stale(chunk, "version " + pending.version() + " has another seed");
    }
    checkSeed(chunk, operation.seed());
    for (Participant target : operation.targets()) {
      boolean known =
          chunk.active().members().contains(target.member())
              || chunk.learners().stream().anyMatch(l -> l.member().equals(target.member()));
      if (!known || target.member().server().equals(operation.seed().server())) {
        throw stale(chunk, "target " + target.member() + " is neither member nor learner");
      }
      checkIncarnation(chunk, target);
    }
    Pending recovering =
        new Pending(
            pending.version(),
            Step.RECOVERING,
            pending.reason(),
            pending.seal(),
            Optional.of(operation.seed()),
            operation.targets(),
            pending.since());
    chunks.put(chunk.withPending(Optional.of(recovering)));
    return Done.DONE;
  }

  Value activate(Activate operation, long ordinal) {
    ChunkEntry chunk = chunks.require(operation.chunk());
    Pending pending = requirePending(chunk, operation.version());
    List<Member> members =
        checkMembers(chunk, pending, operation.members(), operation.minReplicas());
    ServerId primary = members.getFirst().server();
    SessionEntry session = sessions.session(operation.primary());
    if (session == null || !session.server().equals(Optional.of(primary))) {
      throw stale(chunk, "session " + operation.primary() + " of " + primary + " has ended");
    }
    Optional<Lease> old = chunk.lease();
    boolean continues =
        old.isPresent() && old.get().session().equals(operation.primary()) && !old.get().revoked();
    if (old.isPresent() && !continues) {
      throw new LeaseFsException(
          ErrorCode.BUSY,
          "chunk " + chunk.handle() + ": the lease of " + old.get().server() + " has not ended");
    }
    long token = continues ? old.get().token() : ordinal;
    ChunkEntry active =
        withoutLearners(chunk, members)
            .withActive(
                new Configuration(
                    operation.version(), Optional.of(primary), members, operation.firstSerial()),
                List.of())
            .withPending(Optional.empty())
            .withContent(ChunkContent.OPEN, /* forEver= */ false)
            .withLease(
                Optional.of(
                    new Lease(
                        operation.primary(),
                        primary,
                        operation.version(),
                        token,
                        /* revoked= */ false)));
    chunks.put(active);
    if (chunk.isSealed()) {
      times.reopened(chunk.spec().file());
      namespace.changes.reopened.add(chunk);
    }
    return Done.DONE;
  }

  Value abandon(AbandonReconfiguration operation) {
    ChunkEntry chunk = chunks.require(operation.chunk());
    Optional<Pending> pending = chunk.pending();
    if (pending.isEmpty() || pending.get().version() != operation.version()) {
      throw stale(chunk, "version " + operation.version() + " is not pending");
    }
    // A seed may already have started the version, which only a deleted, sealed chunk can ignore.
    boolean dropped = chunk.isSealed() && isPermanentlyDeleted(chunk);
    if (pending.get().step() != Step.BEGUN && !dropped) {
      throw stale(chunk, "version " + operation.version() + " has a seed already");
    }
    chunks.put(chunk.withPending(Optional.empty()));
    return Done.DONE;
  }

  private static Pending requirePending(ChunkEntry chunk, long version) {
    return chunk
        .pending()
        .filter(p -> p.version() == version)
        .orElseThrow(() -> stale(chunk, "version " + version + " is not pending"));
  }

  /**
   * Checks that there are enough participants, and that each is the seed or one of its targets and
   * is still in its registered incarnation.
   */
  private List<Member> checkMembers(
      ChunkEntry chunk, Pending pending, List<Participant> participants, int minReplicas) {
    Optional<Seed> seed = pending.seed();
    if (pending.step() != Step.RECOVERING || seed.isEmpty()) {
      throw stale(chunk, "version " + pending.version() + " has no seed yet");
    }
    if (participants.isEmpty() || participants.size() < minReplicas) {
      throw new LeaseFsException(
          ErrorCode.TOO_FEW_SERVERS,
          "chunk " + chunk.handle() + ": " + participants.size() + " of at least " + minReplicas);
    }
    List<Member> members = new ArrayList<>();
    Set<ServerId> servers = new HashSet<>();
    for (Participant participant : participants) {
      Member member = participant.member();
      boolean isSeed =
          member.server().equals(seed.get().server())
              && participant.incarnation() == seed.get().incarnation()
              && chunk.active().members().contains(member);
      if (!isSeed && !pending.targets().contains(participant)) {
        throw stale(chunk, member + " is not a participant of version " + pending.version());
      }
      if (!servers.add(member.server())) {
        throw stale(chunk, member + " is named twice");
      }
      checkIncarnation(chunk, participant);
      members.add(member);
    }
    return members;
  }

  private void checkIncarnation(ChunkEntry chunk, Participant participant) {
    if (!sessions.isAlive(participant.member().server(), participant.incarnation())) {
      throw stale(
          chunk,
          participant.member().server() + " is not in incarnation " + participant.incarnation());
    }
  }

  private static ChunkEntry withoutLearners(ChunkEntry chunk, List<Member> members) {
    List<Learner> left = new ArrayList<>(chunk.learners());
    left.removeIf(l -> members.stream().anyMatch(m -> m.server().equals(l.member().server())));
    return chunk.withLearners(left);
  }

  // ---------------------------------------------------------------- seals

  Value seal(SealChunk operation) {
    ChunkEntry chunk = chunks.require(operation.chunk());
    if (chunk.seal().equals(Optional.of(operation.seal()))
        && chunk.active().version() == operation.version()) {
      return Done.DONE;
    }
    if (operation.version() == chunk.active().version() && operation.members().isEmpty()) {
      checkSeal(chunk, operation.seal());
      logSeal(chunk, operation.seal(), operation.wallMillis());
    } else {
      sealPending(chunk, operation);
    }
    return Done.DONE;
  }

  private void sealPending(ChunkEntry chunk, SealChunk operation) {
    Pending pending = requirePending(chunk, operation.version());
    List<Member> members =
        checkMembers(chunk, pending, operation.members(), operation.minReplicas());
    ChunkSeal seal = operation.seal();
    if (seal.serial() <= operation.firstSerial() && chunk.seal().isPresent()) {
      throw stale(chunk, "seal " + seal.serial() + " is older than the version start");
    }
    checkLength(chunk, seal);
    if (chunk.seal().isPresent() && chunk.seal().get().lengthBytes() != seal.lengthBytes()) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT,
          "chunk " + chunk.handle() + ": sealed at " + chunk.seal().get() + ", now " + seal);
    }
    boolean permanently =
        pending.reason() == ReconfigurationReason.DELETE || isPermanentlyDeleted(chunk);
    ChunkEntry sealed =
        revoked(withoutLearners(chunk, members))
            .withActive(
                new Configuration(
                    operation.version(), Optional.empty(), members, operation.firstSerial()),
                List.of())
            .withPending(Optional.empty())
            .withContent(ChunkContent.fromSeal(Optional.of(seal)), permanently);
    chunks.put(sealed);
    touchFile(chunk, seal, operation.wallMillis());
  }

  /** Throws unless this can be the committed seal of the active version. */
  void checkSeal(ChunkEntry chunk, ChunkSeal seal) {
    if (chunk.isSealed()) {
      if (!chunk.seal().get().equals(seal)) {
        throw stale(chunk, "is sealed at " + chunk.seal().get() + ", not at " + seal);
      }
      return;
    }
    if (seal.serial() <= chunk.active().firstSerial()) {
      throw stale(
          chunk, "seal " + seal.serial() + " is older than version " + chunk.active().version());
    }
    checkLength(chunk, seal);
  }

  private static void checkLength(ChunkEntry chunk, ChunkSeal seal) {
    if (seal.lengthBytes() < chunk.fixedLength().orElse(0)
        || seal.lengthBytes() > chunk.spec().capacityBytes()) {
      throw invalid("chunk " + chunk.handle() + ": invalid seal length: " + seal);
    }
  }

  /**
   * Logs a committed seal of the active version, ending its lease and any pending reconfiguration.
   *
   * <p>There is no need to wait for the lease, because its holder committed the seal itself, once
   * every replica had it, and stopped acting as primary. In contrast, the holder may not know of a
   * seal that came with a version start ({@link #sealPending}). That lease is revoked, and a
   * reopening must wait for it to end.
   */
  void logSeal(ChunkEntry chunk, ChunkSeal seal, long wallMillis) {
    if (chunk.isSealed()) {
      return;
    }
    chunks.put(
        chunk
            .withPending(Optional.empty())
            .withContent(ChunkContent.fromSeal(Optional.of(seal)), isPermanentlyDeleted(chunk))
            .withLease(Optional.empty()));
    touchFile(chunk, seal, wallMillis);
  }

  private boolean isPermanentlyDeleted(ChunkEntry chunk) {
    return namespace.lookup.placeOf(namespace.lookup.requireFile(chunk.spec().file()))
        == Place.DELETING;
  }

  /** Sealing again, as a repair does, or sealing an empty chunk does not modify the file. */
  private void touchFile(ChunkEntry before, ChunkSeal seal, long wallMillis) {
    if (!before.isSealed()) {
      boolean written = namespace.changes.reopened.differs(before.handle(), seal);
      times.sealed(before.spec().file(), seal.lengthBytes() > 0, written, wallMillis);
    }
  }

  // ---------------------------------------------------------------- leases

  Value revoke(RevokeLease operation) {
    ChunkEntry chunk = requireChunkOrSpare(operation.lease().chunk());
    if (!hasLease(chunk, operation.lease())) {
      throw stale(chunk, "no such lease: " + operation.lease());
    }
    revoke(chunk);
    return Done.DONE;
  }

  void revoke(ChunkEntry chunk) {
    sessions
        .spares()
        .find(chunk.handle())
        .ifPresentOrElse(
            spare -> sessions.spares().put(spare.withChunk(revoked(chunk))),
            () -> chunks.put(revoked(chunk)));
  }

  private void endLease(ChunkEntry chunk) {
    sessions
        .spares()
        .find(chunk.handle())
        .ifPresentOrElse(
            sessions.spares()::discard, () -> chunks.put(chunk.withLease(Optional.empty())));
  }

  Value end(EndLeases operation, long entryTerm) {
    Terms.checkSame(operation.term(), entryTerm);
    for (LeaseId lease : operation.leases()) {
      ChunkEntry chunk = findChunkOrSpare(lease.chunk());
      if (chunk != null && hasLease(chunk, lease)) {
        endLease(chunk);
      }
    }
    return Done.DONE;
  }

  Value expire(ExpireRevocation operation, long entryTerm) {
    Terms.checkSame(operation.term(), entryTerm);
    ChunkEntry chunk = requireChunkOrSpare(operation.lease().chunk());
    if (!hasLease(chunk, operation.lease()) || !chunk.lease().get().revoked()) {
      throw stale(chunk, "no such revocation: " + operation.lease());
    }
    endLease(chunk);
    return Done.DONE;
  }

  /** Ends all leases of a session, in the entry that ends the session. */
  void endSession(SessionId session) {
    for (ChunkHandle handle : List.copyOf(chunks.leasesOf(session))) {
      chunks.put(chunks.get(handle).withLease(Optional.empty()));
    }
  }

  private static boolean hasLease(ChunkEntry chunk, LeaseId id) {
    return chunk
        .lease()
        .filter(l -> l.version() == id.version() && l.session().equals(id.session()))
        .isPresent();
  }

  private static ChunkEntry revoked(ChunkEntry chunk) {
    return chunk.withLease(
        chunk
            .lease()
            .map(l ->
                new Lease(l.session(), l.server(), l.version(), l.token(), /* revoked= */ true)));
  }

  // ---------------------------------------------------------------- replicas

  Value order(OrderReplica operation, long ordinal, long entryTerm) {
    Terms.checkSame(operation.term(), entryTerm);
    ChunkEntry chunk = chunks.require(operation.chunk());
    checkPlacement(operation.place());
    ServerId server = operation.place().server();
    Optional<Member> member = chunk.active().memberAt(server);
    if (!member.map(Member::replica).equals(operation.replaces())
        || chunk.learnerAt(server).isPresent()) {
      throw stale(chunk, server + " has a replica already");
    }
    if (StripePlacement.excludedServers(chunks, chunk).contains(server)) {
      throw stale(chunk, server + " has another member of its stripe");
    }
    if (member.isPresent()
        && chunks.stripes().of(chunk.handle()).isEmpty()
        && ((chunk.isSealed() && !operation.sealed())
            || chunk.pending().flatMap(Pending::seed).isPresent()
            || chunk.pending().isEmpty())) {
      throw stale(chunk, "the replica at " + server + " may still be needed");
    }
    ReplicaId replica = new ReplicaId(ordinal);
    List<Learner> learners = new ArrayList<>(chunk.learners());
    learners.add(
        new Learner(
            new Member(server, operation.place().disk(), replica),
            operation.place().incarnation(),
            chunk.active().version()));
    // A replaced member must never recreate the chunk: its promises are lost with its replica.
    List<Participant> initial = new ArrayList<>(chunk.initialMembers());
    initial.removeIf(one -> one.member().server().equals(server));
    chunks.put(chunk.withActive(chunk.active(), initial).withLearners(learners));
    return new Ordered(replica);
  }

  Value join(JoinReplica operation) {
    ChunkEntry chunk = chunks.require(operation.chunk());
    Learner learner =
        chunk
            .learner(operation.server(), operation.replica())
            .orElseThrow(() -> stale(chunk, "no such learner at " + operation.server()));
    if (!sessions.isAlive(operation.server(), operation.incarnation())) {
      throw stale(chunk, operation.server() + " has registered again");
    }
    boolean matches =
        chunk.seal().isPresent()
            && chunk.pending().isEmpty()
            && chunk.seal().get().lengthBytes() == operation.lengthBytes()
            && chunk.seal().get().checksum() == operation.checksum();
    if (!matches) {
      throw stale(chunk, "the replica at " + operation.server() + " does not match the seal");
    }
    List<Member> members = new ArrayList<>(chunk.active().members());
    members.removeIf(member -> member.server().equals(operation.server())); // it was replaced
    members.add(learner.member());
    chunks.put(
        withoutLearners(chunk, members)
            .withActive(withMembers(chunk.active(), members), chunk.initialMembers()));
    return Done.DONE;
  }

  Value readmit(Operation.ReadmitReplica operation, long entryTerm) {
    Terms.checkSame(operation.term(), entryTerm);
    ChunkEntry chunk = chunks.require(operation.chunk());
    Member returned = operation.replica().member();
    checkIncarnation(chunk, operation.replica());
    if (chunk.seal().isEmpty()
        || chunk.pending().isPresent()
        || chunk.active().version() != operation.version()) {
      throw stale(chunk, "is not sealed in version " + operation.version());
    }
    Member displaced = chunk.active().memberAt(returned.server()).orElse(null);
    if ((displaced != null
            && (displaced.isSameReplica(returned)
                || !namespace.has(RuleChange.READMISSION_ANYWHERE)))
        || chunk.learnerAt(returned.server()).isPresent()
        || !StripePlacement.mayReadmit(
            chunks, namespace.featureLevel(), chunk, returned.server())) {
      throw stale(chunk, returned.server() + " has a replica of it or of its stripe already");
    }
    List<Member> members = new ArrayList<>(chunk.active().members());
    members.remove(displaced);
    members.add(returned);
    chunks.put(chunk.withActive(withMembers(chunk.active(), members), chunk.initialMembers()));
    return Done.DONE;
  }

  Value remove(RemoveReplica operation, long entryTerm) {
    Terms.checkSame(operation.term(), entryTerm);
    ChunkEntry chunk = chunks.require(operation.chunk());
    Optional<Learner> learner = chunk.learner(operation.server(), operation.replica());
    if (learner.isPresent()) {
      List<Learner> left = new ArrayList<>(chunk.learners());
      left.remove(learner.get());
      chunks.put(chunk.withLearners(left));
      return Done.DONE;
    }
    List<Member> members = new ArrayList<>(chunk.active().members());
    boolean removed =
        members.removeIf(
            m -> m.server().equals(operation.server()) && m.replica().equals(operation.replica()));
    if (!removed) {
      throw stale(chunk, "no such replica at " + operation.server());
    }
    if (!chunk.isSealed() || chunk.pending().isPresent()) {
      throw stale(chunk, "removing a member of an open chunk needs a new version");
    }
    if (members.isEmpty()) {
      throw stale(chunk, operation.server() + " has the last replica");
    }
    chunks.put(chunk.withActive(withMembers(chunk.active(), members), chunk.initialMembers()));
    return Done.DONE;
  }

  private static Configuration withMembers(Configuration old, List<Member> members) {
    return new Configuration(old.version(), old.primary(), members, old.firstSerial());
  }

  /** Forgets the learners at a server that is removed. */
  void removeLearners(ServerId server) {
    for (ChunkHandle handle : List.copyOf(chunks.learning())) {
      ChunkEntry chunk = chunks.get(handle);
      List<Learner> left = new ArrayList<>(chunk.learners());
      left.removeIf(l -> l.member().server().equals(server));
      chunks.put(chunk.withLearners(left));
    }
  }

  /**
   * Moves all chunks to a new generation, because lost entries may have allocated more versions.
   */
  void raise(int generation) {
    chunks.enterGeneration(generation);
  }

  // ---------------------------------------------------------------- common

  @Nullable ChunkEntry findChunkOrSpare(ChunkHandle handle) {
    ChunkEntry chunk = chunks.find(handle);
    return chunk != null ? chunk : sessions.spares().find(handle).map(Spare::chunk).orElse(null);
  }

  private ChunkEntry requireChunkOrSpare(ChunkHandle handle) {
    return sessions.spares().find(handle).map(Spare::chunk).orElseGet(() -> chunks.require(handle));
  }

  static LeaseFsException stale(ChunkEntry chunk, String why) {
    return stale(chunk.handle(), why);
  }

  static LeaseFsException stale(ChunkHandle chunk, String why) {
    return new LeaseFsException(ErrorCode.STALE_VERSION, "chunk " + chunk + ": " + why);
  }
}
