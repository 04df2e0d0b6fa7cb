package io.leasefs.master.state.session;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.VersionDetails;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Added;
import io.leasefs.master.log.OperationResult.Applied;
import io.leasefs.master.log.OperationResult.Counted;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.FilesWritten;
import io.leasefs.master.log.OperationResult.Opened;
import io.leasefs.master.log.OperationResult.Ordered;
import io.leasefs.master.log.OperationResult.Registered;
import io.leasefs.master.log.OperationResult.Rejected;
import io.leasefs.master.log.OperationResult.Reserved;
import io.leasefs.master.log.OperationResult.Touched;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.format.DurabilityCodec;
import io.leasefs.master.state.format.ModeCodec;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.format.TimesCodec;
import io.leasefs.master.state.format.VersioningCodec;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;

/** Writes and reads the stored results of requests in a checkpoint. */
final class ResultCodec {
  /** Before the number of links: the {@link VersionDetails} come first. */
  private static final int HAS_VERSIONS = -1;

  private static final int HOLD_ON = 1;
  private static final int HOLD_RELEASED = 2;

  private ResultCodec() {}

  static void write(StateSink sink, OperationResult result) {
    switch (result) {
      case Rejected rejected -> {
        sink.number(0);
        sink.text(rejected.code().name());
        sink.text(rejected.message());
        // Release 0.7 does not store this name, and all masters must store the same bytes.
        // The reader derives it from the message.
        boolean derived = rejected.reason() == ErrorReason.UNSUPPORTED;
        sink.text((derived ? ErrorReason.UNSPECIFIED : rejected.reason()).name());
        sink.text(rejected.path());
      }
      case Applied applied -> write(sink, applied.value());
    }
  }

  private static void write(StateSink sink, Value value) {
    switch (value) {
      case Done done -> sink.number(1);
      case Registered registered -> {
        sink.number(2);
        sink.number(registered.session().value());
      }
      case Opened opened -> {
        sink.number(3);
        sink.number(opened.file().value());
        sink.number(opened.session().value());
        sink.number(opened.openNumber());
        sink.optional(opened.chunk(), chunk -> sink.number(chunk.value()));
        sink.flag(opened.born());
        writeStatus(sink, opened.created());
      }
      case Added added -> {
        sink.number(4);
        sink.number(added.chunk().value());
        sink.number(added.index());
        sink.flag(added.born());
      }
      case Touched touched -> {
        sink.number(5);
        sink.number(touched.file().value());
        writeStatus(sink, touched.status());
      }
      case Counted counted -> {
        sink.number(6);
        sink.number(counted.count());
      }
      case Ordered ordered -> {
        sink.number(7);
        sink.number(ordered.replica().value());
      }
      case Reserved reserved -> {
        sink.number(8);
        Reservations.write(sink, reserved);
      }
      case FilesWritten written -> {
        sink.number(9);
        sink.number(written.session().value());
        sink.number(written.openNumber());
        sink.list(written.results(), result -> write(sink, result));
      }
    }
  }

  static OperationResult read(StateSource source) {
    return read(source, /* inBatch= */ false);
  }

  private static OperationResult read(StateSource source, boolean inBatch) {
    int kind = (int) source.number();
    if (inBatch && kind == 9) {
      throw new IllegalStateException("the result of a batch inside another");
    }
    return switch (kind) {
      case 0 -> readRejected(source);
      case 1 -> new Applied(Done.DONE);
      case 2 -> new Applied(new Registered(new SessionId(source.number())));
      case 3 ->
          new Applied(
              new Opened(
                  new FileId(source.number()),
                  new SessionId(source.number()),
                  source.number(),
                  source.optional(() -> new ChunkHandle(source.number())),
                  source.flag(),
                  readStatus(source)));
      case 4 ->
          new Applied(
              new Added(new ChunkHandle(source.number()), (int) source.number(), source.flag()));
      case 5 -> new Applied(new Touched(new FileId(source.number()), readStatus(source)));
      case 6 -> new Applied(new Counted(source.number()));
      case 7 -> new Applied(new Ordered(new ReplicaId(source.number())));
      case 8 -> new Applied(Reservations.readOne(source));
      case 9 ->
          new Applied(
              new FilesWritten(
                  new SessionId(source.number()),
                  source.number(),
                  source.list(() -> read(source, /* inBatch= */ true))));
      default -> throw new IllegalStateException("unknown kind of result " + kind);
    };
  }

  private static Rejected readRejected(StateSource source) {
    ErrorCode code = ErrorCode.valueOf(source.text());
    String message = source.text();
    ErrorReason derived = ErrorReason.decode(code, message);
    if (source.format() < 7) {
      return new Rejected(code, message, derived, "");
    }
    ErrorReason stored = ErrorReason.valueOf(source.text());
    return new Rejected(
        code, message, derived == ErrorReason.UNSUPPORTED ? derived : stored, source.text());
  }

  private static void writeStatus(StateSink sink, Optional<FileStatus> stored) {
    sink.optional(
        stored,
        status -> {
          sink.text(status.path().text());
          sink.number(status.id().value());
          sink.flag(status.folder());
          sink.number(status.lengthBytes());
          sink.number(status.replication());
          sink.number(status.chunkBytes());
          DurabilityCodec.write(
              sink,
              status.folder()
                  ? DurabilityCodec.ofDirectory(status.durability())
                  : status.durability());
          ModeCodec.write(sink, status.mode(), status.acl());
          sink.number(status.modifiedMillis());
          sink.number(status.createdMillis());
          sink.number(status.openWriters());
          sink.number(status.chunkCount());
          sink.text(status.owner());
          sink.text(status.group());
          sink.flag(status.lengthIncomplete());
          sink.number(status.details().changedMillis());
          sink.number(status.details().contentVersion());
          sink.text(status.details().linkTarget().orElse(""));
          if (!status.details().versions().isNone()) {
            sink.number(HAS_VERSIONS);
            writeVersions(sink, status.details().versions());
          }
          sink.number(status.details().links());
          TimesCodec.write(sink, status.details().times());
          sink.number(status.details().holeBytes().orElse(-1));
        });
  }

  private static Optional<FileStatus> readStatus(StateSource source) {
    if (source.format() < 6 || !source.flag()) {
      return Optional.empty();
    }
    FilePath path = new FilePath(source.text());
    FileId id = new FileId(source.number());
    boolean directory = source.flag();
    long lengthBytes = source.number();
    int replication = (int) source.number();
    long chunkBytes = source.number();
    Durability stored = DurabilityCodec.read(source);
    Durability durability = directory ? DurabilityCodec.ofDirectory(stored) : stored;
    ModeCodec.Permissions permissions = ModeCodec.read(source);
    return Optional.of(
        new FileStatus(
            path,
            id,
            directory,
            lengthBytes,
            replication,
            chunkBytes,
            durability,
            permissions.mode(),
            source.number(),
            source.number(),
            (int) source.number(),
            (int) source.number(),
            source.text(),
            source.text(),
            source.flag(),
            readDetails(source).withAcl(permissions.acl())));
  }

  private static FileDetails readDetails(StateSource source) {
    long changedMillis = source.number();
    long contentVersion = source.number();
    Optional<String> linkTarget = Optional.of(source.text()).filter(target -> !target.isEmpty());
    int links = source.format() >= 8 ? (int) source.number() : 1;
    VersionDetails versions = VersionDetails.NONE;
    if (links == HAS_VERSIONS && source.format() >= 13) {
      versions = readVersions(source);
      links = (int) source.number();
    }
    return new FileDetails(
        changedMillis,
        contentVersion,
        linkTarget,
        Xattrs.NONE,
        links,
        TimesCodec.read(source),
        readHoleBytes(source),
        /* xattrsHidden= */ false,
        /* timeSetSinceWrite= */ false,
        Acl.NONE,
        versions,
        0,
        Optional.empty(),
        /* beingWritten= */ false);
  }

  private static void writeVersions(StateSink sink, VersionDetails versions) {
    sink.text(versions.id().text());
    sink.optional(
        versions.lock().retention(),
        retention -> {
          sink.text(retention.mode().name());
          sink.number(retention.until().toEpochMilli());
        });
    ObjectLock lock = versions.lock();
    sink.number(lock.legalHold() ? HOLD_ON : lock.holdReleased() ? HOLD_RELEASED : 0);
    VersioningCodec.write(sink, versions.versioning());
  }

  private static VersionDetails readVersions(StateSource source) {
    VersionId id = new VersionId(source.text());
    Optional<Retention> retention =
        source.optional(() ->
            new Retention(
                RetentionMode.valueOf(source.text()), Instant.ofEpochMilli(source.number())));
    long hold = source.number();
    ObjectLock lock = new ObjectLock(retention, hold == HOLD_ON, hold == HOLD_RELEASED);
    return new VersionDetails(id, lock, VersioningCodec.read(source));
  }

  private static OptionalLong readHoleBytes(StateSource source) {
    long bytes = source.format() >= 8 ? source.number() : -1;
    return bytes < 0 ? OptionalLong.empty() : OptionalLong.of(bytes);
  }
}
