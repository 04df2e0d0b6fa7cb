package io.leasefs.master.state.chunk;

import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.ReconfigurationReason;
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
 * @param initialMembers while the active version is 1, the members and their incarnations at
 *     creation, except those replaced since
 * @param pending the change in progress
 * @param lease the last primary's lease, until it is known to have ended
 * @param content open, sealed or lost
 * @param sealedForEver it cannot be reopened, because the file that wrote it is being deleted or
 *     has left it to other files
 * @param learners new replicas that are not yet members
 * @param fixedLength the length while an inner chunk is reopened or a truncated one is not trimmed
 *     yet; never 0
 */
public record ChunkEntry(
    ChunkSpec spec,
    int index,
    long lastVersion,
    Configuration active,
    List<Participant> initialMembers,
    Optional<Pending> pending,
    Optional<Lease> lease,
    ChunkContent content,
    boolean sealedForEver,
    List<Learner> learners,
    OptionalLong fixedLength) {
  public ChunkEntry {
    initialMembers = List.copyOf(initialMembers);
    learners = List.copyOf(learners);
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
   * @param seed set by BeginReconfiguration or RecoverReconfiguration
   * @param targets the replicas that the seed recovers, excluding itself; set by
   *     RecoverReconfiguration
   * @param since the ordinal of its BeginReconfiguration
   */
  public record Pending(
      long version,
      Step step,
      ReconfigurationReason reason,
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
        ChunkContent.fromSeal(Optional.of(seal)),
        /* sealedForEver= */ false,
        List.of(),
        OptionalLong.empty());
  }

  /** Describes a hole as a chunk of zeros that has no replicas and can only be copied. */
  public static ChunkEntry hole(ChunkSpec spec, int index) {
    long length = spec.handle().holeBytes();
    ChunkEntry zeros =
        sealed(spec, index, List.of(), new ChunkSeal(1, length, Crc32c.ofZeros(length)));
    return zeros.asSealedForEver();
  }

  public boolean isHole() {
    return handle().isHole();
  }

  /** False if only a stripe keeps the chunk. */
  public boolean hasOwner() {
    return !spec.file().equals(Stripe.NO_FILE.file());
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
    return isSealed() && pending.isEmpty() && !hasFixedLength();
  }

  public ChunkHandle handle() {
    return spec.handle();
  }

  public Optional<ChunkSeal> seal() {
    return content.toSeal();
  }

  /** Whether the chunk is sealed or lost. Neither takes mutations. */
  public boolean isSealed() {
    return !(content instanceof ChunkContent.Open);
  }

  /**
   * The serial up to which all is known to be committed. A chunk whose seal is older than its
   * active version ends with that version's start.
   */
  public long committedSerial() {
    return Math.max(seal().map(ChunkSeal::serial).orElse(0L), active.firstSerial());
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
        && !isSealed()
        && initialMembers.stream().anyMatch(one -> one.member().equals(member));
  }

  public ChunkEntry withActive(Configuration configuration, List<Participant> newInitialMembers) {
    return withVersions(lastVersion, configuration, newInitialMembers, pending, lease);
  }

  public ChunkEntry withPending(Optional<Pending> change) {
    long last = change.isPresent() ? change.get().version() : lastVersion;
    return withVersions(last, active, initialMembers, change, lease);
  }

  /**
   * Makes later versions higher than all of earlier generations. A pending reconfiguration is
   * dropped, because the lost log entries may have continued it with another seed.
   */
  public ChunkEntry inGeneration(int generation) {
    long last = ChunkVersion.decode(lastVersion).inGeneration(generation).encode();
    return withVersions(last, active, initialMembers, Optional.empty(), lease);
  }

  /** Without a lease there is no primary either. */
  public ChunkEntry withLease(Optional<Lease> newLease) {
    Configuration configuration =
        newLease.isPresent() || active.primary().isEmpty()
            ? active
            : new Configuration(
                active.version(), Optional.empty(), active.members(), active.firstSerial());
    return withVersions(lastVersion, configuration, initialMembers, pending, newLease);
  }

  private ChunkEntry withVersions(
      long lastVersion,
      Configuration active,
      List<Participant> initialMembers,
      Optional<Pending> pending,
      Optional<Lease> lease) {
    return new ChunkEntry(
        spec,
        index,
        lastVersion,
        active,
        initialMembers,
        pending,
        lease,
        content,
        sealedForEver,
        learners,
        fixedLength);
  }

  public ChunkEntry asSealedForEver() {
    return withContent(content, /* forEver= */ true);
  }

  public ChunkEntry withContent(ChunkContent newContent, boolean forEver) {
    return copy(newContent, forEver, learners, fixedLength);
  }

  public boolean isLost() {
    return content instanceof ChunkContent.Lost;
  }

  /**
   * The extra byte makes a reader fail instead of seeing an empty chunk. It also keeps a fixed
   * length in force, which a replica that is found later may still exceed.
   */
  public ChunkEntry asLost() {
    return withContent(new ChunkContent.Lost(fixedLength.orElse(0) + 1), /* forEver= */ false);
  }

  /** Describes a chunk that the log lacks as a lost one in this one's place. */
  public ChunkEntry standInFor(ChunkHandle other) {
    ChunkSpec renamed = new ChunkSpec(other, spec.file(), spec.capacityBytes(), spec.durability());
    return sealed(renamed, index, List.of(), new ChunkContent.Lost(1).toSeal().orElseThrow())
        .inGeneration(ChunkVersion.decode(lastVersion).generation());
  }

  public ChunkEntry withLearners(List<Learner> newLearners) {
    return copy(content, sealedForEver, newLearners, fixedLength);
  }

  /** The bytes that the chunk contributes to its file; empty while it can grow. */
  public OptionalLong loggedLength() {
    return hasFixedLength() ? fixedLength : contentLength();
  }

  private OptionalLong contentLength() {
    return switch (content) {
      case ChunkContent.Open _ -> OptionalLong.empty();
      case ChunkContent.Sealed(ChunkSeal seal) -> OptionalLong.of(seal.lengthBytes());
      case ChunkContent.Lost(long length) -> OptionalLong.of(length);
    };
  }

  public boolean hasFixedLength() {
    return fixedLength.isPresent();
  }

  /** Whether the chunk cannot grow, and no reopening that would let it grow has begun. */
  public boolean hasFinalLength() {
    return hasFixedLength() || (isSealed() && pending.isEmpty());
  }

  /** The last allocated version once a concat has moved the chunk. */
  public long lastVersionAfterMove() {
    return ChunkVersion.decode(lastVersion).afterMove().encode();
  }

  /** Whether a concat has moved the chunk since its active version started. */
  public boolean isJustMoved() {
    return ChunkVersion.decode(lastVersion).moves() > ChunkVersion.decode(active.version()).moves();
  }

  /** Whether the version may have been allocated after a move that this entry lacks. */
  public boolean isOfAnotherFile(long version) {
    ChunkVersion parts = ChunkVersion.decode(version);
    return parts.moves() > ChunkVersion.decode(lastVersion).moves()
        || (!parts.countsMoves() && version > active.version());
  }

  public ChunkEntry movedTo(FileId file, int newIndex, long newLastVersion) {
    return new ChunkEntry(
        new ChunkSpec(spec.handle(), file, spec.capacityBytes(), spec.durability()),
        newIndex,
        newLastVersion,
        active,
        initialMembers,
        pending,
        lease,
        content,
        sealedForEver,
        learners,
        fixedLength);
  }

  /** Whether a reader can name a seal that covers exactly the chunk's bytes in its file. */
  public boolean isReadBySeal() {
    return isSealed() && loggedLength().equals(contentLength());
  }

  /** The seal in a layout, where a placeholder encodes a fixed length that no seal matches. */
  public Optional<ChunkSeal> visibleSeal() {
    return hasFixedLength() && !isReadBySeal()
        ? Optional.of(ChunkSeal.placeholder(fixedLength.getAsLong()))
        : seal();
  }

  /** Drops the fixed length once the seal says the same. */
  ChunkEntry normalized() {
    return hasFixedLength() && pending.isEmpty() && isReadBySeal()
        ? withFixedLength(OptionalLong.empty())
        : this;
  }

  public ChunkEntry withFixedLength(OptionalLong length) {
    return copy(content, sealedForEver, learners, length);
  }

  private ChunkEntry copy(
      ChunkContent content,
      boolean sealedForEver,
      List<Learner> learners,
      OptionalLong fixedLength) {
    return new ChunkEntry(
        spec,
        index,
        lastVersion,
        active,
        initialMembers,
        pending,
        lease,
        content,
        sealedForEver,
        learners,
        fixedLength);
  }
}
