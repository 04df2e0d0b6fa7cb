package io.leasefs.master.state.upgrade;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.PathChangeCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.proto.v1.OperationProto;
import java.util.Optional;

/** Converts the log tags that only releases up to 0.7 write into those that have replaced them. */
public final class OldTagCodec {
  private OldTagCodec() {}

  /** Returns an operation with a current tag as it is. */
  public static OperationProto toCurrent(OperationProto from) {
    return switch (from.getOperationCase()) {
      // These wrappers only made still older masters stop.
      case EXTENDED -> toCurrent(from.getExtended());
      case UPGRADING -> toCurrent(from.getUpgrading());
      case WITH_WRITE_TIME -> toCurrent(from.getWithWriteTime());
      case ADD_CHUNK -> from.getAddChunk().hasRefusal() ? refusal(from.getAddChunk()) : from;
      case MKDIR -> convert(from.getMkdir());
      case RENAME -> convert(from.getRename());
      case MOVE -> convert(from.getMove());
      case DELETE -> convert(from.getDelete());
      case RESTORE -> convert(from.getRestore());
      case SET_ATTRIBUTES -> convert(from.getSetAttributes());
      case SET_OWNER -> convert(from.getSetOwner());
      case SET_QUOTA -> convert(from.getSetQuota());
      default -> from;
    };
  }

  /** Below feature level 3, a refusal was logged as a new chunk for a file that does not exist. */
  private static OperationProto refusal(OperationProto.AddChunk from) {
    OperationProto.Builder to = OperationProto.newBuilder();
    to.getRefuseRequestBuilder().setCall(from.getCall()).setRefusal(from.getRefusal());
    return to.build();
  }

  private static OperationProto convert(OperationProto.Mkdir from) {
    var change = new PathChange.Mkdir(from.getParents(), from.getMode());
    return changePath(from.getCall(), from.getPath(), change, from.getWallMillis());
  }

  private static OperationProto convert(OperationProto.Rename from) {
    var change = new PathChange.Rename(new FilePath(from.getTo()), from.getReplace());
    return changePath(from.getCall(), from.getFrom(), change, from.getWallMillis());
  }

  private static OperationProto convert(OperationProto.Move from) {
    var change =
        new PathChange.Rename(new FilePath(from.getTo()), ProtoCodec.toModel(from.getMode()));
    return changePath(from.getCall(), from.getFrom(), change, from.getWallMillis());
  }

  private static OperationProto convert(OperationProto.Delete from) {
    var change =
        new PathChange.Delete(from.getRecursive(), from.getSkipTrash(), from.getExpendable());
    return changePath(from.getCall(), from.getPath(), change, from.getWallMillis());
  }

  private static OperationProto convert(OperationProto.Restore from) {
    return changePath(
        from.getCall(), from.getPath(), new PathChange.Restore(), from.getWallMillis());
  }

  private static OperationProto convert(OperationProto.SetAttributes from) {
    var change =
        new PathChange.SetAttributes(
            from.hasReplication() ? Optional.of(from.getReplication()) : Optional.empty(),
            from.hasMode() ? Optional.of(from.getMode()) : Optional.empty(),
            from.hasModifiedMillis() ? Optional.of(from.getModifiedMillis()) : Optional.empty());
    return changePath(from.getCall(), from.getPath(), change, from.getWallMillis());
  }

  private static OperationProto convert(OperationProto.SetOwner from) {
    var change =
        new PathChange.SetOwner(
            from.hasOwner() ? Optional.of(from.getOwner()) : Optional.empty(),
            from.hasGroup() ? Optional.of(from.getGroup()) : Optional.empty());
    return changePath(from.getCall(), from.getPath(), change, from.getWallMillis());
  }

  private static OperationProto convert(OperationProto.SetQuota from) {
    var change = new PathChange.SetQuota(ProtoCodec.toModel(from.getQuota()));
    return changePath(from.getCall(), from.getPath(), change, 0);
  }

  private static OperationProto changePath(
      OperationProto.ClientCall call, String path, PathChange change, long wallMillis) {
    OperationProto.Builder to = OperationProto.newBuilder();
    to.getChangePathBuilder()
        .setCall(call)
        .setPath(path)
        .setChange(PathChangeCodec.toProto(change))
        .setWallMillis(wallMillis);
    return to.build();
  }
}
