package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.proto.v1.DefaultRetentionProto;
import io.leasefs.proto.v1.ObjectLockProto;
import io.leasefs.proto.v1.PathChangeProto;
import io.leasefs.proto.v1.RetentionModeProto;
import io.leasefs.proto.v1.RetentionProto;
import io.leasefs.proto.v1.VersioningProto;
import java.time.Instant;
import java.util.Optional;

/** Converts the settings, locks and changes of versioned buckets, for RPCs and for the log. */
public final class VersioningCodec {
  private static final EnumTable<RetentionMode, RetentionModeProto> MODE =
      new EnumTable<>(RetentionMode.class, RetentionModeProto.class, "RETENTION_MODE_");
  private static final EnumTable<DefaultRetention.Unit, DefaultRetentionProto.Unit> UNIT =
      new EnumTable<>(DefaultRetention.Unit.class, DefaultRetentionProto.Unit.class, "UNIT_");
  private static final EnumTable<Versioning.State, VersioningProto.State> STATE =
      new EnumTable<>(Versioning.State.class, VersioningProto.State.class, "STATE_");

  private VersioningCodec() {}

  public static ObjectLockProto toProto(ObjectLock value) {
    var to = ObjectLockProto.newBuilder().setLegalHold(value.legalHold());
    to.setHoldReleased(value.holdReleased());
    value.retention().ifPresent(it -> to.setRetention(toProto(it)));
    return to.build();
  }

  public static VersioningProto toProto(Versioning value) {
    var to =
        VersioningProto.newBuilder()
            .setState(STATE.toProto(value.state()))
            .setObjectLock(value.objectLock());
    value.defaultRetention().ifPresent(it -> to.setDefaultRetention(toProto(it)));
    return to.build();
  }

  private static RetentionProto toProto(Retention value) {
    return RetentionProto.newBuilder()
        .setMode(MODE.toProto(value.mode()))
        .setUntilMillis(value.until().toEpochMilli())
        .build();
  }

  private static DefaultRetentionProto toProto(DefaultRetention value) {
    return DefaultRetentionProto.newBuilder()
        .setMode(MODE.toProto(value.mode()))
        .setCount(value.count())
        .setUnit(UNIT.toProto(value.unit()))
        .build();
  }

  static PathChangeProto.SetVersioning toProto(PathChange.SetVersioning value) {
    var to =
        PathChangeProto.SetVersioning.newBuilder()
            .setEnableLock(value.enableLock())
            .setSetDefault(value.defaultRetention().isPresent());
    value.state().map(STATE::toProto).ifPresent(to::setState);
    value.defaultRetention().flatMap(it -> it).ifPresent(it -> to.setDefaultRetention(toProto(it)));
    return to.build();
  }

  static PathChangeProto.DeleteVersion toProto(PathChange.DeleteVersion value) {
    var to =
        PathChangeProto.DeleteVersion.newBuilder()
            .setBypassGovernance(value.bypassGovernance())
            .setOnlyIfOld(value.onlyIfOld());
    value
        .age()
        .ifPresent(it -> to.setReplacedMillis(it.replacedMillis()).setMinNewer(it.minNewer()));
    value.version().map(VersionId::text).ifPresent(to::setVersion);
    return to.build();
  }

  static PathChangeProto.SetRetention toProto(PathChange.SetRetention value) {
    var to =
        PathChangeProto.SetRetention.newBuilder()
            .setClientMillis(value.clientMillis())
            .setBypassGovernance(value.bypassGovernance());
    value.version().map(VersionId::text).ifPresent(to::setVersion);
    value.retention().ifPresent(it -> to.setRetention(toProto(it)));
    return to.build();
  }

  static PathChangeProto.SetLegalHold toProto(PathChange.SetLegalHold value) {
    var to = PathChangeProto.SetLegalHold.newBuilder().setOn(value.on());
    value.version().map(VersionId::text).ifPresent(to::setVersion);
    return to.build();
  }

  public static ObjectLock toModel(ObjectLockProto from) {
    return new ObjectLock(
        optional(from.hasRetention(), from.getRetention(), VersioningCodec::toModel),
        from.getLegalHold(),
        from.getHoldReleased());
  }

  public static Versioning toModel(VersioningProto from) {
    return new Versioning(
        STATE.toModel(from.getState()),
        from.getObjectLock(),
        optional(from.hasDefaultRetention(), from.getDefaultRetention(), VersioningCodec::toModel));
  }

  private static Retention toModel(RetentionProto from) {
    return new Retention(MODE.toModel(from.getMode()), Instant.ofEpochMilli(from.getUntilMillis()));
  }

  private static DefaultRetention toModel(DefaultRetentionProto from) {
    return new DefaultRetention(
        MODE.toModel(from.getMode()), from.getCount(), UNIT.toModel(from.getUnit()));
  }

  static PathChange toModel(PathChangeProto.SetVersioning from) {
    Optional<DefaultRetention> defaults =
        optional(from.hasDefaultRetention(), from.getDefaultRetention(), VersioningCodec::toModel);
    return new PathChange.SetVersioning(
        optional(from.hasState(), from.getState(), STATE::toModel),
        from.getEnableLock(),
        from.getSetDefault() ? Optional.of(defaults) : Optional.empty());
  }

  static PathChange toModel(PathChangeProto.DeleteVersion from) {
    return new PathChange.DeleteVersion(
        optional(from.hasVersion(), from.getVersion(), VersionId::parse),
        from.getBypassGovernance(),
        from.getOnlyIfOld(),
        from.hasReplacedMillis()
            ? Optional.of(
                new PathChange.DeleteVersion.Age(from.getReplacedMillis(), from.getMinNewer()))
            : Optional.empty());
  }

  static PathChange toModel(PathChangeProto.SetRetention from) {
    return new PathChange.SetRetention(
        optional(from.hasVersion(), from.getVersion(), VersionId::parse),
        optional(from.hasRetention(), from.getRetention(), VersioningCodec::toModel),
        from.getClientMillis(),
        from.getBypassGovernance());
  }

  static PathChange toModel(PathChangeProto.SetLegalHold from) {
    return new PathChange.SetLegalHold(
        optional(from.hasVersion(), from.getVersion(), VersionId::parse), from.getOn());
  }
}
