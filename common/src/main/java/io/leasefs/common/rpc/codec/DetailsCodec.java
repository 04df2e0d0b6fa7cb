package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import com.google.protobuf.ByteString;
import io.leasefs.common.api.HoleChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.VersionDetails;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.model.Xattrs;
import io.leasefs.proto.v1.ExactTimesProto;
import io.leasefs.proto.v1.FileDetailsProto;
import io.leasefs.proto.v1.HoleChangeProto;
import io.leasefs.proto.v1.PublishOptionsProto;
import io.leasefs.proto.v1.XattrProto;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Converts file details and publish options, for RPCs and for the master's log. */
public final class DetailsCodec {
  private DetailsCodec() {}

  static FileDetailsProto toProto(FileDetails value) {
    var to =
        FileDetailsProto.newBuilder()
            .setChangedMillis(value.changedMillis())
            .setContentVersion(value.contentVersion())
            .setArrivedMillis(value.arrivedMillis())
            .setXattrsHidden(value.xattrsHidden())
            .setTimeSetSinceWrite(value.timeSetSinceWrite())
            .setBeingWritten(value.beingWritten())
            .addAllXattrs(toProto(value.xattrs()));
    value.linkTarget().ifPresent(to::setLinkTarget);
    value.holeBytes().ifPresent(to::setHoleBytes);
    value.originalId().ifPresent(id -> to.setOriginalId(id.value()));
    if (!value.acl().access().isEmpty()) {
      to.setAccessAcl(AclCodec.toProto(value.acl().access()));
    }
    if (!value.acl().defaults().isEmpty()) {
      to.setDefaultAcl(AclCodec.toProto(value.acl().defaults()));
    }
    if (value.links() != 1) {
      to.setLinks(value.links());
    }
    if (!value.times().isEmpty()) {
      to.setTimes(toProto(value.times()));
    }
    VersionDetails versions = value.versions();
    if (!versions.id().isNull()) {
      to.setVersionId(versions.id().text());
    }
    if (!versions.lock().equals(ObjectLock.NONE)) {
      to.setObjectLock(VersioningCodec.toProto(versions.lock()));
    }
    if (!versions.versioning().isOff()) {
      to.setVersioning(VersioningCodec.toProto(versions.versioning()));
    }
    return to.build();
  }

  static FileDetails toModel(FileDetailsProto from) {
    return new FileDetails(
        from.getChangedMillis(),
        from.getContentVersion(),
        from.hasLinkTarget() ? Optional.of(from.getLinkTarget()) : Optional.empty(),
        toModel(from.getXattrsList()),
        from.hasLinks() ? from.getLinks() : 1,
        from.hasTimes() ? toModel(from.getTimes()) : ExactTimes.NONE,
        from.hasHoleBytes() ? OptionalLong.of(from.getHoleBytes()) : OptionalLong.empty(),
        from.getXattrsHidden(),
        from.getTimeSetSinceWrite(),
        from.hasAccessAcl() || from.hasDefaultAcl()
            ? new Acl(AclCodec.toModel(from.getAccessAcl()), AclCodec.toModel(from.getDefaultAcl()))
            : Acl.NONE,
        versionsOf(from),
        from.getArrivedMillis(),
        from.hasOriginalId() ? Optional.of(new FileId(from.getOriginalId())) : Optional.empty(),
        from.getBeingWritten());
  }

  private static VersionDetails versionsOf(FileDetailsProto from) {
    if (!from.hasVersionId() && !from.hasObjectLock() && !from.hasVersioning()) {
      return VersionDetails.NONE;
    }
    return new VersionDetails(
        from.hasVersionId() ? VersionId.parse(from.getVersionId()) : VersionId.NULL,
        from.hasObjectLock() ? VersioningCodec.toModel(from.getObjectLock()) : ObjectLock.NONE,
        from.hasVersioning() ? VersioningCodec.toModel(from.getVersioning()) : Versioning.OFF);
  }

  static ExactTimesProto toProto(ExactTimes value) {
    var to = ExactTimesProto.newBuilder();
    value.accessed().ifPresent(time -> to.setAccessed(toProto(time)));
    value.modified().ifPresent(time -> to.setModified(toProto(time)));
    return to.build();
  }

  static ExactTimes toModel(ExactTimesProto from) {
    return new ExactTimes(
        optional(from.hasAccessed(), from.getAccessed(), DetailsCodec::toModel),
        optional(from.hasModified(), from.getModified(), DetailsCodec::toModel));
  }

  private static ExactTimesProto.Time toProto(Instant time) {
    return ExactTimesProto.Time.newBuilder()
        .setSeconds(time.getEpochSecond())
        .setNanos(time.getNano())
        .build();
  }

  private static Instant toModel(ExactTimesProto.Time from) {
    return ExactTimes.instant(from.getSeconds(), from.getNanos());
  }

  static PublishOptionsProto toProto(PublishOptions value) {
    var to =
        PublishOptionsProto.newBuilder()
            .setSkipTrash(value.skipTrash())
            .setExpendable(value.expendable())
            .addAllXattrs(toProto(value.xattrs()));
    if (!value.lock().equals(ObjectLock.NONE)) {
      to.setLock(VersioningCodec.toProto(value.lock())).setClientMillis(value.clientMillis());
    }
    value
        .expected()
        .ifPresent(
            it -> to.setExpectedFile(it.file().value()).setExpectedVersion(it.contentVersion()));
    return to.build();
  }

  static PublishOptions toModel(PublishOptionsProto from) {
    return new PublishOptions(
        from.hasExpectedFile()
            ? Optional.of(
                new PublishOptions.Expected(
                    new FileId(from.getExpectedFile()), from.getExpectedVersion()))
            : Optional.empty(),
        from.getSkipTrash(),
        toModel(from.getXattrsList()),
        from.getExpendable(),
        from.hasLock() ? VersioningCodec.toModel(from.getLock()) : ObjectLock.NONE,
        from.getClientMillis());
  }

  static List<XattrProto> toProto(Xattrs value) {
    return value.isEmpty()
        ? List.of()
        : value.names().stream()
            .map(name ->
                XattrProto.newBuilder()
                    .setName(name)
                    .setApproved(value.isApproved(name))
                    .setValue(ByteString.copyFrom(value.get(name).orElseThrow()))
                    .build())
            .toList();
  }

  static Xattrs toModel(List<XattrProto> from) {
    if (from.size() > Xattrs.MAX_BYTES) {
      throw new IllegalArgumentException(from.size() + " extended attributes are too many");
    }
    Xattrs all = Xattrs.NONE;
    for (XattrProto xattr : from) {
      byte[] value = xattr.getValue().toByteArray();
      all =
          xattr.getApproved()
              ? all.withApproved(xattr.getName(), value)
              : all.with(xattr.getName(), value);
    }
    return all;
  }

  public static HoleChangeProto toProto(HoleChange value) {
    var to = HoleChangeProto.newBuilder();
    return value instanceof HoleChange.Punch punch
        ? to.setStart(punch.start()).setEnd(punch.end()).build()
        : to.setEnd(((HoleChange.Extend) value).lengthBytes()).build();
  }

  public static HoleChange toModel(HoleChangeProto from) {
    return from.hasStart()
        ? new HoleChange.Punch(from.getStart(), from.getEnd())
        : new HoleChange.Extend(from.getEnd());
  }
}
