package io.leasefs.common.rpc.codec;

import static io.leasefs.common.rpc.codec.ProtoCodec.optional;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.RenameMode;
import io.leasefs.proto.v1.PathChangeProto;
import java.util.List;
import java.util.Optional;

/** Converts path changes, for RPCs and for the master's log. */
public final class PathChangeCodec {
  private PathChangeCodec() {}

  public static PathChangeProto toProto(PathChange value) {
    var to = PathChangeProto.newBuilder();
    if (value instanceof PathChange.SetXattr set) {
      to.getSetXattrBuilder()
          .setXattr(DetailsCodec.toProto(set.xattr()).get(0))
          .setMayCreate(set.mayCreate())
          .setMayReplace(set.mayReplace());
    } else if (value instanceof PathChange.RemoveXattr remove) {
      to.setRemoveXattr(remove.name());
    } else if (value instanceof PathChange.CreateSymlink link) {
      to.setCreateSymlink(link.target());
    } else if (value instanceof PathChange.Hold hold) {
      to.setHold(hold.held());
    } else if (value instanceof PathChange.HoldOpen) {
      to.setHoldOpen(PathChangeProto.HoldOpen.getDefaultInstance());
    } else if (value instanceof PathChange.CreateLink link) {
      to.setCreateLink(link.existing().text());
      link.insteadOf().ifPresent(copy -> to.setInsteadOf(toProto(copy).getCopyVersion()));
    } else if (value instanceof PathChange.Exchange exchange) {
      to.setExchange(exchange.other().text());
    } else if (value instanceof PathChange.Whiteout whiteout) {
      var proto = to.getWhiteoutBuilder().setMove(toProto(whiteout.move()));
      whiteout.owner().ifPresent(owner -> proto.setOwner(toProto(owner).getSetOwner()));
    } else if (value instanceof PathChange.SetTimes set) {
      to.setSetTimes(DetailsCodec.toProto(set.times()));
    } else if (value instanceof PathChange.Publish publish) {
      to.getPublishBuilder()
          .setTarget(publish.target().text())
          .setReplace(publish.replace())
          .setOptions(DetailsCodec.toProto(publish.options()));
    } else if (value instanceof PathChange.Require require) {
      var proto = to.getRequireBuilder().setFile(require.file().value());
      require.contentVersion().ifPresent(proto::setContentVersion);
      require
          .xattrs()
          .ifPresent(all -> proto.setCheckXattrs(true).addAllXattrs(DetailsCodec.toProto(all)));
    } else if (value instanceof PathChange.RequireUnused) {
      to.setRequireUnused(PathChangeProto.RequireUnused.getDefaultInstance());
    } else if (value instanceof PathChange.RequirePermissions require) {
      to.getRequirePermissionsBuilder()
          .setMode(require.mode())
          .setOfNewFile(require.ofNewFile())
          .setAccess(AclCodec.toProto(require.acl().access()))
          .setDefaults(AclCodec.toProto(require.acl().defaults()));
    } else if (value instanceof PathChange.Mkdir mkdir) {
      to.getMkdirBuilder().setParents(mkdir.parents()).setMode(mkdir.mode());
    } else if (value instanceof PathChange.Rename rename) {
      to.setRename(toProto(rename));
    } else if (value instanceof PathChange.Delete delete) {
      to.getDeleteBuilder()
          .setRecursive(delete.recursive())
          .setSkipTrash(delete.skipTrash())
          .setExpendable(delete.expendable())
          .setProcess(delete.process());
    } else if (value instanceof PathChange.Restore) {
      to.setRestore(PathChangeProto.Restore.getDefaultInstance());
    } else if (value instanceof PathChange.RestoreEntry restore) {
      to.getRestoreEntryBuilder()
          .setEntry(restore.entry())
          .setKeepParentTime(restore.keepParentTime());
    } else if (value instanceof PathChange.PurgeEntry purge) {
      to.setPurgeEntry(purge.entry());
    } else if (value instanceof PathChange.CopyVersion copy) {
      to.getCopyVersionBuilder()
          .setEntry(copy.entry())
          .setSource(copy.source().text())
          .setReplace(copy.replace())
          .setKeepParentTime(copy.keepParentTime());
    } else if (value instanceof PathChange.SetAttributes set) {
      var proto = to.getSetAttributesBuilder();
      set.replication().ifPresent(proto::setReplication);
      set.mode().ifPresent(proto::setMode);
      set.modifiedMillis().ifPresent(proto::setModifiedMillis);
    } else if (value instanceof PathChange.SetAcl set) {
      var proto = to.getSetAclBuilder();
      set.access().map(AclCodec::toProto).ifPresent(proto::setAccess);
      set.defaults().map(AclCodec::toProto).ifPresent(proto::setDefaults);
    } else if (value instanceof PathChange.SetFileDefaults set) {
      to.setSetFileDefaults(FileDefaultsCodec.toProto(set.defaults()));
    } else if (value instanceof PathChange.SetOwner set) {
      var proto = to.getSetOwnerBuilder();
      set.owner().ifPresent(proto::setOwner);
      set.group().ifPresent(proto::setGroup);
    } else if (value instanceof PathChange.SetVersioning change) {
      to.setSetVersioning(VersioningCodec.toProto(change));
    } else if (value instanceof PathChange.DeleteVersion change) {
      to.setDeleteVersion(VersioningCodec.toProto(change));
    } else if (value instanceof PathChange.SetRetention change) {
      to.setSetRetention(VersioningCodec.toProto(change));
    } else if (value instanceof PathChange.SetLegalHold change) {
      to.setSetLegalHold(VersioningCodec.toProto(change));
    } else {
      to.setSetQuota(ProtoCodec.toProto(((PathChange.SetQuota) value).quota()));
    }
    return to.build();
  }

  public static PathChange toModel(PathChangeProto from) {
    return switch (from.getChangeCase()) {
      case SET_XATTR ->
          new PathChange.SetXattr(
              DetailsCodec.toModel(List.of(from.getSetXattr().getXattr())),
              from.getSetXattr().getMayCreate(),
              from.getSetXattr().getMayReplace());
      case REMOVE_XATTR -> new PathChange.RemoveXattr(from.getRemoveXattr());
      case CREATE_SYMLINK -> new PathChange.CreateSymlink(from.getCreateSymlink());
      case HOLD -> new PathChange.Hold(from.getHold());
      case HOLD_OPEN -> new PathChange.HoldOpen();
      case CREATE_LINK ->
          new PathChange.CreateLink(
              new FilePath(from.getCreateLink()),
              from.hasInsteadOf() ? Optional.of(toModel(from.getInsteadOf())) : Optional.empty());
      case EXCHANGE -> new PathChange.Exchange(new FilePath(from.getExchange()));
      case WHITEOUT -> toModel(from.getWhiteout());
      case SET_TIMES -> new PathChange.SetTimes(DetailsCodec.toModel(from.getSetTimes()));
      case PUBLISH ->
          new PathChange.Publish(
              new FilePath(from.getPublish().getTarget()),
              from.getPublish().getReplace(),
              DetailsCodec.toModel(from.getPublish().getOptions()));
      case REQUIRE -> toModel(from.getRequire());
      case REQUIRE_UNUSED -> new PathChange.RequireUnused();
      case REQUIRE_PERMISSIONS -> toModel(from.getRequirePermissions());
      case MKDIR -> new PathChange.Mkdir(from.getMkdir().getParents(), from.getMkdir().getMode());
      case RENAME -> toModel(from.getRename());
      case DELETE ->
          new PathChange.Delete(
              from.getDelete().getRecursive(),
              from.getDelete().getSkipTrash(),
              from.getDelete().getExpendable(),
              from.getDelete().getProcess());
      case RESTORE -> new PathChange.Restore();
      case RESTORE_ENTRY ->
          new PathChange.RestoreEntry(
              from.getRestoreEntry().getEntry(), from.getRestoreEntry().getKeepParentTime());
      case PURGE_ENTRY -> new PathChange.PurgeEntry(from.getPurgeEntry());
      case COPY_VERSION -> toModel(from.getCopyVersion());
      case SET_ATTRIBUTES -> toModel(from.getSetAttributes());
      case SET_FILE_DEFAULTS ->
          new PathChange.SetFileDefaults(FileDefaultsCodec.toModel(from.getSetFileDefaults()));
      case SET_ACL -> toModel(from.getSetAcl());
      case SET_OWNER -> toModel(from.getSetOwner());
      case SET_QUOTA -> new PathChange.SetQuota(ProtoCodec.toModel(from.getSetQuota()));
      case SET_VERSIONING -> VersioningCodec.toModel(from.getSetVersioning());
      case DELETE_VERSION -> VersioningCodec.toModel(from.getDeleteVersion());
      case SET_RETENTION -> VersioningCodec.toModel(from.getSetRetention());
      case SET_LEGAL_HOLD -> VersioningCodec.toModel(from.getSetLegalHold());
      case CHANGE_NOT_SET -> throw new IllegalArgumentException("unknown kind of change");
    };
  }

  private static PathChangeProto.Rename.Builder toProto(PathChange.Rename value) {
    var to = PathChangeProto.Rename.newBuilder().setTarget(value.target().text());
    return switch (value.mode()) {
      case NO_REPLACE -> to;
      case REPLACE -> to.setReplace(true);
      case OVERWRITE -> to.setMode(ProtoCodec.toProto(RenameMode.OVERWRITE));
      case INTO_DIRECTORY -> to.setMode(ProtoCodec.toProto(RenameMode.INTO_DIRECTORY));
    };
  }

  private static PathChange toModel(PathChangeProto.Rename from) {
    FilePath target = new FilePath(from.getTarget());
    return from.hasMode()
        ? new PathChange.Rename(target, ProtoCodec.toModel(from.getMode()))
        : new PathChange.Rename(target, from.getReplace());
  }

  private static PathChange toModel(PathChangeProto.Require from) {
    return new PathChange.Require(
        new FileId(from.getFile()),
        from.hasContentVersion() ? Optional.of(from.getContentVersion()) : Optional.empty(),
        from.getCheckXattrs()
            ? Optional.of(DetailsCodec.toModel(from.getXattrsList()))
            : Optional.empty());
  }

  private static PathChange toModel(PathChangeProto.SetAttributes from) {
    return new PathChange.SetAttributes(
        from.hasReplication() ? Optional.of(from.getReplication()) : Optional.empty(),
        from.hasMode() ? Optional.of(from.getMode()) : Optional.empty(),
        from.hasModifiedMillis() ? Optional.of(from.getModifiedMillis()) : Optional.empty());
  }

  private static PathChange toModel(PathChangeProto.RequirePermissions from) {
    return new PathChange.RequirePermissions(
        from.getMode(),
        new Acl(AclCodec.toModel(from.getAccess()), AclCodec.toModel(from.getDefaults())),
        from.getOfNewFile());
  }

  private static PathChange toModel(PathChangeProto.SetAcl from) {
    return new PathChange.SetAcl(
        optional(from.hasAccess(), from.getAccess(), AclCodec::toModel),
        optional(from.hasDefaults(), from.getDefaults(), AclCodec::toModel));
  }

  private static PathChange toModel(PathChangeProto.Whiteout from) {
    return new PathChange.Whiteout(
        toModel(from.getMove()),
        optional(from.hasOwner(), from.getOwner(), PathChangeCodec::toModel));
  }

  private static PathChange.SetOwner toModel(PathChangeProto.SetOwner from) {
    return new PathChange.SetOwner(
        from.hasOwner() ? Optional.of(from.getOwner()) : Optional.empty(),
        from.hasGroup() ? Optional.of(from.getGroup()) : Optional.empty());
  }

  private static PathChange.CopyVersion toModel(PathChangeProto.CopyVersion from) {
    return new PathChange.CopyVersion(
        from.getEntry(),
        new FilePath(from.getSource()),
        from.getReplace(),
        from.getKeepParentTime());
  }
}
