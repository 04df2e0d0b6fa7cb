package io.leasefs.master.state.mirror;

import io.leasefs.common.api.MirrorApi.Peer;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.List;

/** The form of a {@link MirrorEntry} in a checkpoint. */
final class MirrorEntryCodec {
  private MirrorEntryCodec() {}

  static void write(StateSink sink, MirrorEntry mirror) {
    writePairing(sink, mirror.pairing());
    sink.text(mirror.role().name());
    sink.number(mirror.epoch());
    writeAdmission(sink, mirror.admission());
    sink.optional(mirror.lastRound(), round -> writeRound(sink, round));
    sink.text(mirror.progress().value());
    sink.list(mirror.progress().pinned(), sink::text);
    writeLease(sink, mirror.lease());
    sink.number(mirror.stoppedAt());
    sink.flag(mirror.restored());
    sink.list(mirror.gaps(), sink::text);
  }

  static MirrorEntry read(StateSource source) {
    return new MirrorEntry(
        readPairing(source),
        Role.valueOf(source.text()),
        source.number(),
        readAdmission(source),
        source.optional(() -> readRound(source)),
        new Progress(source.text(), source.list(source::text)),
        readLease(source),
        source.number(),
        source.flag(),
        source.format() >= 13 ? source.list(source::text) : List.of());
  }

  private static void writePairing(StateSink sink, MirrorEntry.Pairing pairing) {
    sink.text(pairing.directory().text());
    sink.number(pairing.inode().value());
    sink.text(pairing.pair());
    sink.text(pairing.peer().clusterId());
    sink.text(pairing.peer().directory().text());
    sink.number(pairing.wallMillis());
  }

  private static MirrorEntry.Pairing readPairing(StateSource source) {
    return new MirrorEntry.Pairing(
        new FilePath(source.text()),
        new FileId(source.number()),
        source.text(),
        new Peer(source.text(), new FilePath(source.text())),
        source.number());
  }

  private static void writeAdmission(StateSink sink, Admission admission) {
    sink.number(admission.token());
    sink.number(admission.client());
    sink.text(admission.user());
    sink.number(admission.settings().intervalNanos());
    sink.number(admission.settings().maxLagNanos());
    sink.numbers(admission.former());
    sink.flag(admission.needsAcls());
  }

  private static Admission readAdmission(StateSource source) {
    return new Admission(
        source.number(),
        source.number(),
        source.text(),
        new Settings(source.number(), source.number()),
        source.list(source::number),
        source.format() >= 13 && source.flag());
  }

  private static void writeRound(StateSink sink, Round round) {
    sink.number(round.number());
    sink.text(round.snapshot());
    sink.number(round.takenMillis());
  }

  private static Round readRound(StateSource source) {
    return new Round(source.number(), source.text(), source.number());
  }

  private static void writeLease(StateSink sink, SiteLease lease) {
    sink.number(lease.lengthNanos());
    sink.number(lease.ordinal());
    sink.number(lease.starts().size());
    for (SiteLease.Start start : lease.starts()) {
      sink.number(start.ticket().process());
      sink.number(start.ticket().nanos());
      sink.number(start.lateNanos());
    }
    sink.flag(lease.expired());
  }

  private static SiteLease readLease(StateSource source) {
    return new SiteLease(
        source.number(),
        source.number(),
        source.list(() ->
            new SiteLease.Start(new Ticket(source.number(), source.number()), source.number())),
        source.flag());
  }
}
