package io.leasefs.master.state.chunk;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation.ChangeReason;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.Seed;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The logged state of a chunk (protocol, section 3).
 *
 * @param spec its immutable properties
 * @param index its position in the file, from 0
 * @param lastVersion the last version allocated, whether or not it was activated; prefixed by the
 *     current generation if the chunk is from an earlier one
 * @param active the newest active configuration
 * @param birth while the active version is 1, the initial members and their incarnations at
 *     creation, except those replaced since
 * @param pending the change in progress
 * @param lease the last primary's lease, until it is known to have ended
 * @param seal the logged committed seal
 * @param sealedForEver it cannot be reopened, because the file that wrote it is being deleted or
 *     has left it to other files
 * @param learners new replicas that are not yet members
 * @param fixedLength the length while an inner chunk is reopened or a truncated one is not trimmed
 *     yet; otherwise 0
 */
public record ChunkEntry(
    ChunkSpec spec,
    int index,
    long lastVersion,
    Configuration active,
    List<Participant> birth,
    Optional<Pending> pending,
    Optional<Lease> lease,
    Optional<ChunkSeal> seal,
    boolean sealedForEver,
    List<Learner> learners,
    long fixedLength) {
  /** Serials of mutations begin at 1, so no replica has a seal with this one. */
  private static final long LOST_SERIAL = 0;

  public ChunkEntry {
    birth = List.copyOf(birth);
    learners = List.copyOf(learners);
  }

  /** An entry without a fixed length. */
  public ChunkEntry(
      ChunkSpec spec,
      int index,
      long lastVersion,
      Configuration active,
      List<Participant> birth,
      Optional<Pending> pending,
      Optional<Lease> lease,
      Optional<ChunkSeal> seal,
      boolean sealedForEver,
      List<Learner> learners) {
    this(spec, index, lastVersion, active, birth, pending, lease, seal, sealedForEver, learners, 0);
  }

  /** The phase of a change. */
  public enum Step {
    BEGUN,
    RECOVERING
  }

  /**
   * A change in progress.
   *
   * @param seal whether the version start also seals the chunk
   * @param seed set by BeginChange or RecoverChange
   * @param targets the replicas that the seed recovers, excluding itself; set by RecoverChange
   * @param since the ordinal of its BeginChange
   */
  public record Pending(
      long version,
      Step step,
      ChangeReason reason,
      boolean seal,
      Optional<Seed> seed,
      List<Participant> targets,
      long since) {
    public Pending {
      targets = List.copyOf(targets);
    }
  }

  /**
   * A primary's lease.
   *
   * @param version the newest version that it was granted for
   * @param token the fencing token, constant while this primary holds the lease
   * @param revoked it has been revoked but is not yet known to have ended
   */
  public record Lease(
      SessionId session, ServerId server, long version, long token, boolean revoked) {}

  /**
   * A replica that is being copied.
   *
   * @param incarnation the server's incarnation when the learner was added
   * @param version the chunk's active version at that time
   */
  public record Learner(Member member, long incarnation, long version) {}

  /** A chunk that starts its life sealed, with the same content on all these members. */
  public static ChunkEntry sealed(ChunkSpec spec, int index, List<Member> members, ChunkSeal seal) {
    return new ChunkEntry(
        spec,
        index,
        1,
        new Configuration(1, Optional.empty(), members, 0),
        List.of(),
        Optional.empty(),
        Optional.empty(),
        Optional.of(seal),
        false,
        List.of());
  }

  /** The position of the chunk in its owner. */
  public ChunkReference owner() {
    return new ChunkReference(spec.file(), index);
  }

  /** The entry as it appears in one of the files that contain the chunk. */
  public ChunkEntry at(ChunkReference reference) {
    return reference.equals(owner())
        ? this
        : movedTo(reference.file(), reference.index(), lastVersion);
  }

  /** Whether the content is final, so that other files may refer to the chunk. */
  public boolean isShareable() {
    return isSealed() && pending.isEmpty() && fixedLength == 0;
  }

  public ChunkHandle handle() {
    return spec.handle();
  }

  public boolean isSealed() {
    return seal.isPresent();
  }

  /**
   * The serial up to which all is known to be committed. A chunk whose seal is older than its
   * active version ends with that version's start.
   */
  public long committedSerial() {
    return Math.max(seal.map(ChunkSeal::serial).orElse(0L), active.firstSerial());
  }

  public Optional<Learner> learner(ServerId server, ReplicaId replica) {
    for (Learner learner : learners) {
      if (learner.member().server().equals(server) && learner.member().replica().equals(replica)) {
        return Optional.of(learner);
      }
    }
    return Optional.empty();
  }

  /** The learner at this server, if any. */
  public Optional<Learner> learnerAt(ServerId server) {
    for (Learner learner : learners) {
      if (learner.member().server().equals(server)) {
        return Optional.of(learner);
      }
    }
    return Optional.empty();
  }

  /** Whether this member's replica is being replaced by a learner on the same server. */
  public boolean isReplaced(Member member) {
    return learnerAt(member.server()).isPresent();
  }

  /**
   * Whether the member may create an empty replica when it is asked to promise. That is never so
   * once the chunk has been sealed, because every member had a replica then.
   */
  public boolean mayBeCreated(Member member) {
    return active.version() == 1
        && seal.isEmpty()
        && birth.stream().anyMatch(one -> one.member().equals(member));
  }

  public ChunkEntry withActive(Configuration configuration, List<Participant> newInitialMembers) {
    return new ChunkEntry(
        spec,
        index,
        lastVersion,
        configuration,
        newInitialMembers,
        pending,
        lease,
        seal,
        sealedForEver,
        learners,
        fixedLength);
  }

  public ChunkEntry withPending(Optional<Pending> change) {
    return new ChunkEntry(
        spec,
        index,
        change.isPresent() ? change.get().version() : lastVersion,
        active,
        birth,
        change,
        lease,
        seal,
        sealedForEver,
        learners,
        fixedLength);
  }

  /**
   * Makes later versions higher than all of earlier generations. A pending change is dropped,
   * because the lost log entries may have continued it with another seed.
   */
  public ChunkEntry inGeneration(int generation) {
    return new ChunkEntry(
        spec,
        index,
        Ordinal.of(generation, Ordinal.index(lastVersion)),
        active,
        birth,
        Optional.empty(),
        lease,
        seal,
        sealedForEver,
        learners,
        fixedLength);
  }

  /** Without a lease there is no primary either. */
  public ChunkEntry withLease(Optional<Lease> newLease) {
    Configuration configuration =
        newLease.isPresent() || active.primary().isEmpty()
            ? active
            : new Configuration(
                active.version(), Optional.empty(), active.members(), active.firstSerial());
    return new ChunkEntry(
        spec,
        index,
        lastVersion,
        configuration,
        birth,
        pending,
        newLease,
        seal,
        sealedForEver,
        learners,
        fixedLength);
  }

  public ChunkEntry withSeal(Optional<ChunkSeal> newSeal, boolean forEver) {
    return new ChunkEntry(
        spec,
        index,
        lastVersion,
        active,
        birth,
        pending,
        lease,
        newSeal,
        forEver,
        learners,
        fixedLength);
  }

  /** Whether the chunk was open in a restored backup and no usable replica of it was found. */
  public boolean isLost() {
    return seal.isPresent() && seal.get().serial() == LOST_SERIAL;
  }

  /**
   * The extra byte makes a reader fail instead of seeing an empty chunk. It also keeps a fixed
   * length in force, which a replica that is found later may still exceed.
   */
  public ChunkEntry withLostSeal() {
    return withSeal(Optional.of(new ChunkSeal(LOST_SERIAL, fixedLength + 1, 0)), false);
  }

  public ChunkEntry withLearners(List<Learner> newLearners) {
    return new ChunkEntry(
        spec,
        index,
        lastVersion,
        active,
        birth,
        pending,
        lease,
        seal,
        sealedForEver,
        newLearners,
        fixedLength);
  }

  /** The bytes that the chunk contributes to its file; empty while it can grow. */
  public OptionalLong loggedLength() {
    if (fixedLength > 0) {
      return OptionalLong.of(fixedLength);
    }
    return seal.isPresent() ? OptionalLong.of(seal.get().lengthBytes()) : OptionalLong.empty();
  }

  /** Whether the chunk cannot grow, and no reopening that would let it grow has begun. */
  public boolean hasFinalLength() {
    return fixedLength > 0 || (isSealed() && pending.isEmpty());
  }

  public ChunkEntry movedTo(FileId file, int newIndex, long newLastVersion) {
    return new ChunkEntry(
        new ChunkSpec(spec.handle(), file, spec.capacityBytes(), spec.durability()),
        newIndex,
        newLastVersion,
        active,
        birth,
        pending,
        lease,
        seal,
        sealedForEver,
        learners,
        fixedLength);
  }

  /** The seal that clients see: a placeholder while no seal matches the fixed length. */
  public Optional<ChunkSeal> visibleSeal() {
    return fixedLength == 0 || sealHasFixedLength()
        ? seal
        : Optional.of(ChunkSeal.placeholder(fixedLength));
  }

  private boolean sealHasFixedLength() {
    return seal.isPresent() && seal.get().lengthBytes() == fixedLength;
  }

  /** Drops the fixed length once the seal says the same. */
  ChunkEntry normalized() {
    return fixedLength > 0 && pending.isEmpty() && sealHasFixedLength() ? withFixedLength(0) : this;
  }

  public ChunkEntry withFixedLength(long length) {
    return new ChunkEntry(
        spec,
        index,
        lastVersion,
        active,
        birth,
        pending,
        lease,
        seal,
        sealedForEver,
        learners,
        length);
  }
}
