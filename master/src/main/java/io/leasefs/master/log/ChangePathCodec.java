package io.leasefs.master.log;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.codec.PathChangeCodec;
import io.leasefs.common.rpc.codec.ProtoCodec;
import io.leasefs.proto.v1.OperationProto;
import io.leasefs.proto.v1.PathChangeProto;
import java.util.Optional;

/**
 * Translates between single changes and the log tags that earlier releases have for them. Those
 * tags are still written, so that an older master of the group can follow. A new kind of change
 * needs nothing here, because it is logged in a batch.
 */
final class ChangePathCodec {
  private ChangePathCodec() {}

  static OperationProto toProto(Operation.ChangePath operation) {
    OperationProto.ClientCall call = SharedFieldsCodec.toProto(operation.call());
    String path = operation.path().text();
    long time = operation.wallMillis();
    PathChangeProto change = PathChangeCodec.toProto(operation.change());
    OperationProto.Builder to = OperationProto.newBuilder();
    switch (operation.change()) {
      case PathChange.Mkdir c ->
          to.getMkdirBuilder()
              .setCall(call)
              .setPath(path)
              .setParents(c.parents())
              .setMode(c.mode())
              .setWallMillis(time);
      case PathChange.Rename c when change.getRename().hasMode() ->
          to.getMoveBuilder()
              .setCall(call)
              .setFrom(path)
              .setTo(c.target().text())
              .setMode(change.getRename().getMode())
              .setWallMillis(time);
      case PathChange.Rename c ->
          to.getRenameBuilder()
              .setCall(call)
              .setFrom(path)
              .setTo(c.target().text())
              .setReplace(change.getRename().getReplace())
              .setWallMillis(time);
      case PathChange.Delete c ->
          to.getDeleteBuilder()
              .setCall(call)
              .setPath(path)
              .setRecursive(c.recursive())
              .setSkipTrash(c.skipTrash())
              .setExpendable(c.expendable())
              .setWallMillis(time);
      case PathChange.Restore _ ->
          to.getRestoreBuilder().setCall(call).setPath(path).setWallMillis(time);
      case PathChange.SetAttributes c -> {
        var set = to.getSetAttributesBuilder().setCall(call).setPath(path).setWallMillis(time);
        c.replication().ifPresent(set::setReplication);
        c.mode().ifPresent(set::setMode);
        c.modifiedMillis().ifPresent(set::setModifiedMillis);
      }
      case PathChange.SetOwner c -> {
        var set = to.getSetOwnerBuilder().setCall(call).setPath(path).setWallMillis(time);
        c.owner().ifPresent(set::setOwner);
        c.group().ifPresent(set::setGroup);
      }
      case PathChange.SetQuota _ ->
          to.getSetQuotaBuilder().setCall(call).setPath(path).setQuota(change.getSetQuota());
      default ->
          to.getChangePathBuilder()
              .setCall(call)
              .setPath(path)
              .setChange(change)
              .setWallMillis(time);
    }
    return to.build();
  }

  static Operation toModel(OperationProto.Mkdir from) {
    var change = new PathChange.Mkdir(from.getParents(), from.getMode());
    return operation(from.getCall(), from.getPath(), change, from.getWallMillis());
  }

  static Operation toModel(OperationProto.Rename from) {
    var change = new PathChange.Rename(new FilePath(from.getTo()), from.getReplace());
    return operation(from.getCall(), from.getFrom(), change, from.getWallMillis());
  }

  static Operation toModel(OperationProto.Move from) {
    var change =
        new PathChange.Rename(new FilePath(from.getTo()), ProtoCodec.toModel(from.getMode()));
    return operation(from.getCall(), from.getFrom(), change, from.getWallMillis());
  }

  static Operation toModel(OperationProto.Delete from) {
    var change =
        new PathChange.Delete(from.getRecursive(), from.getSkipTrash(), from.getExpendable());
    return operation(from.getCall(), from.getPath(), change, from.getWallMillis());
  }

  static Operation toModel(OperationProto.Restore from) {
    return operation(
        from.getCall(), from.getPath(), new PathChange.Restore(), from.getWallMillis());
  }

  static Operation toModel(OperationProto.SetAttributes from) {
    var change =
        new PathChange.SetAttributes(
            from.hasReplication() ? Optional.of(from.getReplication()) : Optional.empty(),
            from.hasMode() ? Optional.of(from.getMode()) : Optional.empty(),
            from.hasModifiedMillis() ? Optional.of(from.getModifiedMillis()) : Optional.empty());
    return operation(from.getCall(), from.getPath(), change, from.getWallMillis());
  }

  static Operation toModel(OperationProto.SetOwner from) {
    var change =
        new PathChange.SetOwner(
            from.hasOwner() ? Optional.of(from.getOwner()) : Optional.empty(),
            from.hasGroup() ? Optional.of(from.getGroup()) : Optional.empty());
    return operation(from.getCall(), from.getPath(), change, from.getWallMillis());
  }

  static Operation toModel(OperationProto.SetQuota from) {
    var change = new PathChange.SetQuota(ProtoCodec.toModel(from.getQuota()));
    return operation(from.getCall(), from.getPath(), change, 0);
  }

  static Operation toModel(OperationProto.ChangePath from) {
    PathChange change = PathChangeCodec.toModel(from.getChange());
    // A quota change is written under its own tag, which has no time. It must have none under this
    // tag either, or the operation would differ after it is encoded again.
    long time = change instanceof PathChange.SetQuota ? 0 : from.getWallMillis();
    return operation(from.getCall(), from.getPath(), change, time);
  }

  private static Operation operation(
      OperationProto.ClientCall call, String path, PathChange change, long wallMillis) {
    return new Operation.ChangePath(
        SharedFieldsCodec.toModel(call), new FilePath(path), change, wallMillis);
  }
}
