package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.Following;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.VersionId;
import io.leasefs.proto.v1.FileChangeProto;
import io.leasefs.proto.v1.FollowChangesRequest;
import io.leasefs.proto.v1.FollowChangesResponse;
import java.time.Instant;
import java.util.OptionalLong;

/** Converts the messages of {@link Following}. */
public final class FollowingCodec {
  private static final EnumTable<Following.Mode, FollowChangesRequest.Mode> MODE =
      new EnumTable<>(Following.Mode.class, FollowChangesRequest.Mode.class, "MODE_");
  private static final EnumTable<FileChange.Kind, FileChangeProto.Kind> KIND =
      new EnumTable<>(FileChange.Kind.class, FileChangeProto.Kind.class, "KIND_");
  private static final EnumTable<FileChange.Cause, FileChangeProto.Cause> CAUSE =
      new EnumTable<>(FileChange.Cause.class, FileChangeProto.Cause.class, "CAUSE_");

  private FollowingCodec() {}

  public static FollowChangesRequest toProto(Following.Query value) {
    return FollowChangesRequest.newBuilder()
        .setDirectory(value.directory().text())
        .setCursor(value.cursor())
        .setMode(MODE.toProto(value.mode()))
        .setWaitNanos(value.waitNanos())
        .build();
  }

  public static FollowChangesResponse toProto(Following.Page value) {
    var to = FollowChangesResponse.newBuilder();
    value.changes().forEach(change -> to.addChanges(toProto(change)));
    return to.setCursor(value.cursor()).setCaughtUp(value.caughtUp()).build();
  }

  private static FileChangeProto.Builder toProto(FileChange value) {
    var to = FileChangeProto.newBuilder();
    value.from().ifPresent(path -> to.setFrom(path.text()));
    value.lengthBytes().ifPresent(to::setLengthBytes);
    return to.setKind(KIND.toProto(value.kind()))
        .setPath(value.path().text())
        .setDirectory(value.directory())
        .setSubtree(value.subtree())
        .setFile(value.file().value())
        .setMillis(value.time().toEpochMilli())
        .setCursor(value.cursor())
        .setPosition(value.details().position())
        .setSymlink(value.details().symlink())
        .setCause(CAUSE.toProto(value.details().cause()))
        .setVersion(value.details().version().text());
  }

  public static Following.Query toModel(FollowChangesRequest from) {
    return new Following.Query(
        new FilePath(from.getDirectory()),
        from.getCursor(),
        MODE.toModel(from.getMode()),
        from.getWaitNanos());
  }

  public static Following.Page toModel(FollowChangesResponse from) {
    return new Following.Page(
        Loops.map(from.getChangesList(), FollowingCodec::toModel),
        from.getCursor(),
        from.getCaughtUp());
  }

  private static FileChange toModel(FileChangeProto from) {
    return new FileChange(
        KIND.toModel(from.getKind()),
        new FilePath(from.getPath()),
        optional(from.hasFrom(), from.getFrom(), FilePath::new),
        from.getDirectory(),
        from.getSubtree(),
        new FileId(from.getFile()),
        from.hasLengthBytes() ? OptionalLong.of(from.getLengthBytes()) : OptionalLong.empty(),
        Instant.ofEpochMilli(from.getMillis()),
        from.getCursor(),
        new FileChange.Details(
            from.getPosition(),
            from.getSymlink(),
            CAUSE.toModel(from.getCause()),
            new VersionId(from.getVersion())));
  }
}
