package io.leasefs.master.state.chunk;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.Operation.Seed;
import io.leasefs.master.state.chunk.ChunkEntry.Learner;
import io.leasefs.master.state.chunk.ChunkEntry.Lease;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import io.leasefs.master.state.chunk.ChunkEntry.Step;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.OptionalLong;

/** A chunk's entry in a checkpoint. Enums are written by name. */
public final class ChunkEntryCodec {
  /** The value of a field that was set aside for a reference count. */
  static final int UNUSED = 1;

  private ChunkEntryCodec() {}

  public static void write(StateSink sink, ChunkEntry entry) {
    sink.number(entry.handle().value());
    sink.number(entry.spec().file().value());
    sink.number(entry.spec().capacityBytes());
    sink.flag(entry.spec().durability() == Durability.SYNCED);
    sink.number(entry.index());
    sink.number(entry.lastVersion());
    sink.number(entry.active().version());
    sink.optional(entry.active().primary(), primary -> sink.text(primary.name()));
    sink.list(entry.active().members(), member -> write(sink, member));
    sink.number(entry.active().firstSerial());
    sink.list(entry.initialMembers(), participant -> write(sink, participant));
    sink.optional(
        entry.pending(),
        pending -> {
          sink.number(pending.version());
          sink.text(pending.step().name());
          sink.text(pending.reason().name());
          sink.flag(pending.seal());
          sink.optional(
              pending.seed(),
              seed -> {
                sink.text(seed.server().name());
                sink.number(seed.incarnation());
              });
          sink.list(pending.targets(), target -> write(sink, target));
          sink.number(pending.since());
        });
    sink.optional(
        entry.lease(),
        lease -> {
          sink.number(lease.session().value());
          sink.text(lease.server().name());
          sink.number(lease.version());
          sink.number(lease.token());
          sink.flag(lease.revoked());
        });
    sink.optional(
        entry.seal(),
        seal -> {
          sink.number(seal.serial());
          sink.number(seal.lengthBytes());
          sink.number(seal.checksum());
        });
    sink.flag(entry.sealedForEver());
    sink.list(
        entry.learners(),
        learner -> {
          write(sink, learner.member());
          sink.number(learner.incarnation());
          sink.number(learner.version());
        });
    sink.number(UNUSED);
    sink.number(entry.fixedLength().orElse(0));
  }

  public static ChunkEntry read(StateSource source) {
    ChunkSpec spec =
        new ChunkSpec(
            new ChunkHandle(source.number()),
            new FileId(source.number()),
            source.number(),
            source.flag() ? Durability.SYNCED : Durability.REPLICATED);
    return new ChunkEntry(
        spec,
        (int) source.number(),
        source.number(),
        new Configuration(
            source.number(),
            source.optional(() -> new ServerId(source.text())),
            source.list(() -> readMember(source)),
            source.number()),
        source.list(() -> readParticipant(source)),
        source.optional(() ->
            new Pending(
                source.number(),
                Step.valueOf(source.text()),
                ReconfigurationReason.valueOf(source.text()),
                source.flag(),
                source.optional(() -> new Seed(new ServerId(source.text()), source.number())),
                source.list(() -> readParticipant(source)),
                source.number())),
        source.optional(() ->
            new Lease(
                new SessionId(source.number()),
                new ServerId(source.text()),
                source.number(),
                source.number(),
                source.flag())),
        ChunkContent.fromSeal(
            source.optional(
                () -> new ChunkSeal(source.number(), source.number(), (int) source.number()))),
        source.flag(),
        source.list(() -> new Learner(readMember(source), source.number(), source.number())),
        readFixedLength(source));
  }

  private static OptionalLong readFixedLength(StateSource source) {
    var _ = source.number(); // UNUSED
    long length = source.format() >= 4 ? source.number() : 0;
    return length == 0 ? OptionalLong.empty() : OptionalLong.of(length);
  }

  private static void write(StateSink sink, Member member) {
    sink.text(member.server().name());
    sink.text(member.disk().text());
    sink.number(member.replica().value());
  }

  private static Member readMember(StateSource source) {
    return new Member(
        new ServerId(source.text()), new DiskId(source.text()), new ReplicaId(source.number()));
  }

  private static void write(StateSink sink, Participant participant) {
    write(sink, participant.member());
    sink.number(participant.incarnation());
  }

  private static Participant readParticipant(StateSource source) {
    return new Participant(readMember(source), source.number());
  }
}
