package io.leasefs.master.state;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Touch;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.access.OperationPermissions;
import io.leasefs.master.state.inode.Inode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * States, for each change to the namespace, which permissions it requires and how it applies. Cache
 * leases, snapshots and atomic groups work from these rules and {@link Touch} alone.
 */
public final class ChangeRules {
  /**
   * The definition of one change.
   *
   * @param permission throws if the caller may not make the change
   * @param effect validates, including quotas, before it modifies anything
   * @param reversible whether {@code Namespace.undoAt} can undo it at the paths that it touches
   */
  record Rule<T>(
      Consumer<OperationPermissions> permission,
      BiFunction<ChangeApplier, ChangeContext, T> effect,
      boolean reversible) {
    Rule<T> reversibleIf(boolean condition) {
      return new Rule<>(permission, effect, condition);
    }

    Rule<Value> replying(BiFunction<ChangeApplier, T, Value> reply) {
      return rule(permission, (to, in) -> reply.apply(to, effect.apply(to, in)));
    }
  }

  private ChangeRules() {}

  /** What a client's change or batch touches. Empty for other operations, including copies. */
  public static List<Touch> touches(Operation operation) {
    return switch (operation) {
      case Operation.FileOperation single -> touchesOf(single);
      case Operation.WriteFiles write ->
          write.batch().members().stream().flatMap(one -> Touch.of(one).stream()).toList();
      default -> List.of();
    };
  }

  private static List<Touch> touchesOf(Operation.FileOperation operation) {
    return switch (operation) {
      case Operation.ChangePath o -> Touch.of(o.path(), o.change());
      case Operation.CreateFile o -> Touch.of(o.change());
      case Operation.CloseFile o ->
          Touch.ofClose(o.file(), /* addsContent= */ false, o.publication());
      case Operation.OpenForWrite o -> List.of(new Touch.Modifies(o.path()));
      case Operation.OpenExclusive o -> List.of(new Touch.Modifies(o.path()));
      case Operation.RecoverLease _, Operation.AllocateSpare _ -> List.of();
      case Operation.AddChunk o -> List.of(new Touch.Extends(o.file()));
      case Operation.AttachSpare o -> List.of(new Touch.Extends(o.file()));
      case Operation.MakeHole o -> List.of(new Touch.Writes(o.file()));
      case Operation.Truncate o -> List.of(new Touch.Writes(o.file()));
      case Operation.Concat o -> {
        List<Touch> touches = new ArrayList<>(List.of(new Touch.Modifies(o.target())));
        o.sources().forEach(source -> touches.add(new Touch.Removes(source)));
        yield touches;
      }
    };
  }

  static Rule<Inode> of(SmallFiles.Change change) {
    return switch (change) {
      case PathChange.At at -> of(at.path(), at.change());
      case SmallFiles.Create c ->
          creating(c, (to, in) -> to.smallFiles.create(c, in))
              .reversibleIf(!c.parents() && !c.overwrite());
      case SmallFiles.Put c ->
          rule(
              may -> {
                may.checkCreate(c.file().path(), c.replace());
                may.checkXattrNames(c.file().path(), c.options().xattrs().names());
              },
              (to, in) -> to.smallFiles.put(c, in));
      case SmallFiles.Close c ->
          rule(
              may -> may.checkClose(c.file(), c.content().isPresent(), c.publication()),
              (to, in) -> to.smallFiles.close(c, in));
      case Delegating.Rewrite c ->
          rule(
              may -> may.checkClose(c.file(), /* addsContent= */ true, Optional.empty()),
              (to, in) -> to.smallFiles.rewrite(c, in));
      case ChangeGroup _, Delegating.Changes _ ->
          throw new IllegalArgumentException("not one change: " + change);
    };
  }

  private static Rule<Inode> of(FilePath path, PathChange change) {
    return switch (change) {
      case PathChange.Require c ->
          reversible(
              may -> may.checkAccess(path, c.xattrs().isPresent() ? FileMode.READ : 0),
              (to, in) -> to.paths.require(path, c, in));
      case PathChange.RequireUnused _ ->
          reversible(may -> may.checkAccess(path, 0), (to, _) -> to.paths.requireUnused(path));
      case PathChange.RequirePermissions c ->
          reversible(may -> may.checkAccess(path, 0), (to, _) -> to.paths.require(path, c));
      case PathChange.Mkdir c ->
          rule(may -> may.checkCreate(path), (to, in) -> to.paths.mkdir(path, c, in))
              .reversibleIf(!c.parents());
      case PathChange.CreateSymlink c ->
          reversible(may -> may.checkCreate(path), (to, in) -> to.paths.symlink(path, c, in));
      case PathChange.CreateLink c ->
          rule(may -> may.checkLink(path, c.existing()), (to, in) -> to.paths.link(path, c, in));
      case PathChange.Exchange c ->
          rule(
              may -> may.checkExchange(path, c.other()),
              (to, in) -> to.paths.exchange(path, c, in));
      case PathChange.Whiteout c -> whiteout(path, c, of(path, c.move()));
      case PathChange.Rename c ->
          rule(may -> may.checkRename(path, c), (to, in) -> to.paths.rename(path, c, in));
      case PathChange.Publish c ->
          rule(
              may -> may.checkPublish(path, c.target(), c.replace(), c.options()),
              (to, in) ->
                  to.files.locks.publish(
                      path,
                      c,
                      in,
                      () ->
                          to.paths.publish(
                              path, c, in.user(), in.trashOrdinal(), in.wallMillis())));
      case PathChange.Delete c ->
          rule(
              may -> may.checkDelete(path, c.recursive()),
              (to, in) -> to.paths.delete(path, c, in));
      case PathChange.Restore _ ->
          rule(may -> may.checkCreate(path), (to, in) -> to.paths.restore(path, in));
      // These effects check the caller's access to the chosen version.
      case PathChange.RestoreEntry c ->
          rule(
              may -> may.checkCreate(path),
              (to, in) -> to.paths.recoveries(in).restore(path, c, in.wallMillis()));
      case PathChange.DeleteVersion c ->
          rule(_ -> {}, (to, in) -> to.paths.deleteVersion(path, c, in));
      case PathChange.SetVersioning c ->
          rule(may -> may.checkOwns(path), (to, in) -> to.paths.setVersioning(path, c, in));
      case PathChange.SetRetention c ->
          rule(_ -> {}, (to, in) -> to.files.locks.setRetention(path, c, in));
      case PathChange.SetLegalHold c ->
          rule(_ -> {}, (to, in) -> to.files.locks.setLegalHold(path, c, in));
      case PathChange.PurgeEntry c ->
          rule(_ -> {}, (to, in) -> to.paths.recoveries(in).purge(path, c));
      case PathChange.CopyVersion c ->
          rule(may -> may.checkCreate(path, c.replace()), (to, in) -> to.paths.copy(path, c, in));
      case PathChange.SetAttributes c ->
          reversible(
              may -> may.checkSetAttributes(path, c),
              (to, in) -> to.paths.setAttributes(path, c, in));
      case PathChange.SetTimes c ->
          reversible(
              may -> may.checkSetTimes(path), (to, in) -> to.paths.setTimes(path, c.times(), in));
      case PathChange.SetOwner c ->
          reversible(may -> may.checkSetOwner(path, c), (to, in) -> to.paths.setOwner(path, c, in));
      case PathChange.SetAcl c ->
          reversible(may -> may.checkOwns(path), (to, in) -> to.paths.setAcl(path, c, in));
      case PathChange.SetFileDefaults c ->
          reversible(
              may -> may.checkOwns(path),
              (to, in) -> to.paths.setFileDefaults(path, c.defaults(), in));
      case PathChange.SetXattr c ->
          reversible(
              may -> may.checkChangeXattrs(path, c.xattr().names()),
              (to, in) -> to.paths.setXattr(path, c, in));
      case PathChange.RemoveXattr c ->
          reversible(
              may -> may.checkChangeXattrs(path, Set.of(c.name())),
              (to, in) -> to.paths.removeXattr(path, c.name(), in.wallMillis()));
      case PathChange.SetQuota c ->
          rule(may -> may.checkSetQuota(path), (to, _) -> to.paths.setQuota(path, c.quota()));
      case PathChange.HoldOpen _ ->
          rule(may -> may.checkHoldOpen(path), (to, in) -> to.paths.holdOpen(path, in));
      case PathChange.Hold c ->
          rule(
              c.held() ? may -> may.checkHold(path) : _ -> {},
              (to, in) -> to.paths.hold(path, c.held(), in));
    };
  }

  private static Rule<Inode> whiteout(FilePath path, PathChange.Whiteout change, Rule<Inode> move) {
    return rule(
        move.permission().andThen(may -> may.checkWhiteout(path, change)),
        (to, in) -> to.paths.whiteout(path, change, in, () -> move.effect().apply(to, in)));
  }

  /** The operations that are not in a batch, with the results that their RPCs return. */
  static Rule<Value> of(Operation.FileOperation operation) {
    return switch (operation) {
      case Operation.ChangePath o
          when o.change() instanceof PathChange.Delete
              || o.change() instanceof PathChange.SetQuota ->
          of(o.path(), o.change()).replying((_, _) -> Done.DONE);
      case Operation.ChangePath o ->
          of(o.path(), o.change()).replying((to, inode) -> to.files.touched(inode));
      case Operation.CreateFile o -> creating(o.change(), (to, in) -> to.files.create(o, in));
      case Operation.CloseFile o ->
          rule(
              may -> may.checkClose(o.file(), /* addsContent= */ false, o.publication()),
              (to, in) -> to.files.close(o, /* withContent= */ false, in.session(), in.ordinal()));
      case Operation.OpenForWrite o ->
          rule(
              may -> may.checkOpen(o.path()),
              (to, in) -> to.files.open(o, in.session(), in.ordinal()));
      case Operation.OpenExclusive o ->
          rule(
              may -> may.checkOpen(o.path()),
              (to, in) -> to.files.openExclusive(o, in.session(), in.ordinal()));
      case Operation.RecoverLease o ->
          rule(
              may -> may.checkAccess(o.path(), FileMode.WRITE),
              (to, _) -> to.files.recoverLease(o));
      // These need no permission, because they fail unless the file is open in the session.
      case Operation.AddChunk o ->
          rule(_ -> {}, (to, in) -> to.files.addChunk(o, in.session(), in.ordinal()));
      case Operation.AllocateSpare o ->
          rule(_ -> {}, (to, in) -> to.spares.allocate(o, in.session(), in.ordinal()));
      case Operation.AttachSpare o -> rule(_ -> {}, (to, in) -> to.spares.attach(o, in.session()));
      case Operation.MakeHole o ->
          rule(_ -> {}, (to, in) -> to.files.makeHole(o, in.session(), in.ordinal()));
      case Operation.Truncate o ->
          rule(_ -> {}, (to, in) -> to.files.truncate(o, in.session(), in.ordinal()));
      case Operation.Concat o ->
          rule(may -> may.checkConcat(o), (to, in) -> to.files.concat(o, in.ordinal()));
    };
  }

  private static <T> Rule<T> creating(
      SmallFiles.Create create, BiFunction<ChangeApplier, ChangeContext, T> effect) {
    FilePath path = create.path();
    return rule(
        may -> {
          may.checkCreate(path, create.overwrite());
          if (create.overwrite()) {
            may.checkAccess(path, FileMode.WRITE);
          }
        },
        effect);
  }

  private static <T> Rule<T> rule(
      Consumer<OperationPermissions> permission,
      BiFunction<ChangeApplier, ChangeContext, T> effect) {
    return new Rule<>(permission, effect, /* reversible= */ false);
  }

  private static Rule<Inode> reversible(
      Consumer<OperationPermissions> permission,
      BiFunction<ChangeApplier, ChangeContext, Inode> effect) {
    return new Rule<>(permission, effect, /* reversible= */ true);
  }
}
