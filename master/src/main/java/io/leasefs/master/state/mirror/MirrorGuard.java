package io.leasefs.master.state.mirror;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Touch;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.state.namespace.Namespace;
import java.util.List;
import java.util.Optional;

/** Refuses the changes that the roles of mirrored directories do not allow. */
public final class MirrorGuard {
  private final Namespace namespace;
  private final MirrorTable mirrors;
  private final PathHeadroom headroom;

  public MirrorGuard(Namespace namespace, MirrorTable mirrors) {
    this.namespace = namespace;
    this.mirrors = mirrors;
    this.headroom = new PathHeadroom(namespace, mirrors);
  }

  /** What a clone or restore changes. A snapshot changes nothing that a mirror copies. */
  public static List<Touch> touches(Operation.CopyTree copy) {
    return switch (copy.kind()) {
      case SNAPSHOT, SCHEDULED_SNAPSHOT -> List.of();
      case CLONE_INTO_EMPTY -> List.of(new Touch.Modifies(copy.target()));
      case RESTORE, CLONE, CLONE_REPLACING, CLONE_PRESERVING ->
          List.of(new Touch.Replaces(copy.target()));
    };
  }

  public void checkWritable(List<Touch> touches, ClientCall call) {
    Optional<LeaseFsException> refusal = refusal(touches, call);
    if (refusal.isPresent()) {
      throw refusal.get();
    }
    for (Touch touch : touches) {
      if (touch instanceof Touch.Creates it) {
        headroom.checkNew(it.path());
      } else if (touch instanceof Touch.Replaces it) {
        headroom.checkNew(it.path());
      }
    }
  }

  /** Throws if ordinary clients may not change this file or directory. */
  public void checkWriteAccess(FilePath path) {
    Touch touch = new Touch.Modifies(path);
    for (MirrorEntry mirror : mirrors.all()) {
      if (!mirror.isWritable() && mirrors.isChanged(mirror, touch)) {
        throw readOnly(mirror, touch);
      }
    }
  }

  /** Why this client may not make the change, if it may not. */
  public Optional<LeaseFsException> refusal(List<Touch> touches, ClientCall call) {
    for (MirrorEntry mirror : mirrors.all()) {
      if (!mayWrite(mirror, call)) {
        for (Touch touch : touches) {
          if (mirrors.isChanged(mirror, touch)) {
            return Optional.of(refusalOf(mirror, touch, call));
          }
        }
      }
    }
    return refusalAfterEnd(touches, call);
  }

  /** A process that was fenced may not have noticed that its mirror has ended. */
  private Optional<LeaseFsException> refusalAfterEnd(List<Touch> touches, ClientCall call) {
    for (MirrorEntry ended : mirrors.ended()) {
      if (ended.admission().hasFenced(call.id().client())
          && mirrors.find(ended.directory()).filter(next -> isAdmitted(next, call)).isEmpty()
          && touches.stream().anyMatch(touch -> mirrors.isChanged(ended, touch))) {
        return Optional.of(MirrorRules.takenOver(ended.directory()));
      }
    }
    return Optional.empty();
  }

  /** Why no opening of the file may be used. Only the mirror has openings in a drained standby. */
  public Optional<LeaseFsException> refusalOfWriters(FileId file) {
    return mirrors.all().stream()
        .filter(mirror -> mirror.isStopped() && mirrors.contains(mirror, file))
        .findFirst()
        .map(mirror -> readOnly(mirror, new Touch.Writes(file)));
  }

  /** Has the mirror repeat a whole batch, because a failure of one member would be final. */
  public void checkDrained(List<Touch> touches, ClientCall call) {
    for (MirrorEntry mirror : mirrors.all()) {
      if (mirror.isDraining()
          && isAdmitted(mirror, call)
          && touches.stream().anyMatch(touch -> mirrors.isChanged(mirror, touch))) {
        throw MirrorRules.draining(mirror);
      }
    }
  }

  /**
   * Throws if the change would move, replace, delete or version a mirrored directory, or make a
   * path too long for a mirror or a snapshot schedule.
   */
  public void checkStays(FilePath path, PathChange change) {
    headroom.checkMove(path, change);
    if (change instanceof PathChange.Delete) {
      checkNoneWithin(path);
    } else if (change instanceof PathChange.Exchange exchange) {
      checkNoneWithin(path);
      checkNoneWithin(exchange.other());
    } else if (change instanceof PathChange.Rename rename) {
      checkNoneWithin(path);
      if (rename.mode() == PathChange.Rename.Mode.OVERWRITE) {
        checkNoneWithin(rename.target());
      }
    } else if (change instanceof PathChange.SetVersioning) {
      checkNoOverlap(path);
    }
  }

  private void checkNoOverlap(FilePath bucket) {
    FilePath path = namespace.lookup.canonical(bucket);
    for (MirrorEntry mirror : mirrors.all()) {
      if (mirror.directory().isWithin(path) || path.isWithin(mirror.directory())) {
        throw LeaseFsException.at(
            bucket.text(),
            ErrorCode.INVALID_ARGUMENT,
            ErrorReason.VERSIONING_STATE,
            "overlaps a mirrored directory, and a mirror cannot copy versions or locks; end the mirror first");
      }
    }
  }

  public void checkCopy(Operation.CopyTree copy) {
    checkWritable(touches(copy), copy.call());
    if (copy.kind() == Operation.CopyTree.Kind.SCHEDULED_SNAPSHOT
        && mirrors.isMidRound(copy.source())) {
      throw LeaseFsException.at(
          copy.source().text(), ErrorCode.FILE_IN_USE, "its mirror is in the middle of a round");
    }
    if (!copy.kind().isSnapshot()) {
      headroom.checkArrival(copy.source(), copy.target());
    }
    if (copy.kind().isSnapshot()) {
      checkNewSnapshot(copy.target(), copy.call());
    } else if (copy.kind() == Operation.CopyTree.Kind.RESTORE
        && mirrors.find(namespace.lookup.canonical(copy.target())).isEmpty()) {
      checkNoneWithin(copy.target());
    }
  }

  public void checkRename(Operation.RenameSnapshot rename) {
    checkNotPinned(rename.snapshot());
    checkNewSnapshot(rename.snapshot().parent().child(rename.name()), rename.call());
  }

  public void checkNotPinned(FilePath snapshot) {
    if (pinning(snapshot).isPresent()) {
      throw LeaseFsException.at(
          snapshot.text(), ErrorCode.FILE_IN_USE, "is needed by the directory's mirror");
    }
  }

  /** The mirror would take another client's snapshot of that name for its own. */
  private void checkNewSnapshot(FilePath snapshot, ClientCall call) {
    if (pinning(snapshot).filter(mirror -> !isAdmitted(mirror, call)).isPresent()) {
      throw LeaseFsException.at(
          snapshot.text(), ErrorCode.FENCED, "the directory's mirror has reserved this name");
    }
  }

  private Optional<MirrorEntry> pinning(FilePath snapshot) {
    FilePath path = namespace.lookup.canonical(snapshot);
    return mirrors.find(path.parent().parent()).filter(mirror -> mirror.pins(path.name()));
  }

  private void checkNoneWithin(FilePath path) {
    for (MirrorEntry mirror : mirrors.all()) {
      if (mirror.directory().isWithin(namespace.lookup.canonical(path))) {
        throw LeaseFsException.at(
            path.text(),
            ErrorCode.FILE_IN_USE,
            "is or contains a mirrored directory; end its mirror first");
      }
    }
  }

  private static boolean mayWrite(MirrorEntry mirror, ClientCall call) {
    return !mirror.isStopped()
        && switch (mirror.role()) {
          case SOURCE -> !mirror.admission().hasFenced(call.id().client());
          case FROZEN -> false;
          case STANDBY -> isAdmitted(mirror, call) && !mirror.restored();
          case PROMOTING -> isAdmitted(mirror, call);
        };
  }

  private static boolean isAdmitted(MirrorEntry mirror, ClientCall call) {
    return mirror.admission().admits(call.id().client(), call.user());
  }

  private LeaseFsException refusalOf(MirrorEntry mirror, Touch touch, ClientCall call) {
    if (mirror.admission().hasFenced(call.id().client())) {
      return MirrorRules.takenOver(mirror.directory());
    }
    if (mirror.role().receives() && isAdmitted(mirror, call)) {
      return mirror.isDraining()
          ? MirrorRules.draining(mirror)
          : ErrorReason.MIRROR_RESTORED.at(mirror.directory().text());
    }
    return readOnly(mirror, touch);
  }

  private LeaseFsException readOnly(MirrorEntry mirror, Touch touch) {
    ErrorReason reason = ErrorReason.READ_ONLY_MIRROR;
    String why =
        switch (mirror.role()) {
          case SOURCE ->
              mirror.restored()
                  ? "a restore from a backup has ended the site lease of its mirror"
                  : "the site lease of its mirror has run out";
          case FROZEN -> "its mirror is switching to the other site";
          case STANDBY, PROMOTING -> "it is in the standby of a mirror";
        };
    return switch (touch) {
      case Touch.OfPath named ->
          LeaseFsException.at(
              namespace.lookup.canonical(named.path()).text(),
              ErrorCode.PERMISSION,
              reason,
              "is read-only, because " + why);
      case Touch.OfFile named ->
          new LeaseFsException(
              ErrorCode.PERMISSION, reason, "file " + named.file() + reason.text() + why);
    };
  }
}
