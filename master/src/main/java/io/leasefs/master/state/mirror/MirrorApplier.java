package io.leasefs.master.state.mirror;

import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Transition;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.List;
import java.util.Optional;

/** Applies the operations on mirrored directories. A rejection has changed nothing. */
public final class MirrorApplier {
  /** The most files whose openings one log entry ends. */
  private static final int DRAIN_FILES = 1_000;

  private final Namespace namespace;
  private final MirrorTable mirrors;

  public MirrorApplier(Namespace namespace, MirrorTable mirrors) {
    this.namespace = namespace;
    this.mirrors = mirrors;
  }

  /** Returns the directory's token. */
  public Value change(Operation.ChangeMirror operation, FileAccess access, long ordinal) {
    Transition transition = operation.transition();
    FilePath path = transition.directory();
    namespace.level.require(RuleChange.MIRRORS);
    if (!access.isUnrestricted()) {
      throw access.denied(path, "must be an administrator to change a mirror");
    }
    if (transition.step() instanceof MirrorStep.Pair pair) {
      return store(pair(operation, pair, ordinal));
    }
    namespace.level.require(MirrorRules.ruleOf(transition.step()));
    MirrorEntry mirror = require(path);
    MirrorRules.checkCurrent(mirror, transition);
    if (transition.step() instanceof MirrorStep.End) {
      if (mirror.isDraining()) {
        throw MirrorRules.draining(mirror);
      }
      mirrors.end(mirror);
      return new OperationResult.Counted(0);
    }
    MirrorEntry next = new MirrorRules(mirror, ordinal).after(transition.step(), operation.call());
    if (mirrors.lacksSnapshot(next)) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.NOT_FOUND,
          "has no snapshot " + next.lastRound().orElseThrow().snapshot());
    }
    return store(
        namespace.has(RuleChange.ACLS) ? MirrorRules.guardAcls(next, transition.step()) : next);
  }

  public Value expire(Operation.ExpireSiteLease operation, long ordinal) {
    return store(
        new MirrorRules(require(operation.directory()), ordinal).afterExpiry(operation.lease()));
  }

  public Value drain(Operation.DrainMirror operation) {
    return store(require(operation.directory()));
  }

  /** Stops all mirrors, because the log has lost entries. */
  public void restored(long ordinal) {
    mirrors.all().forEach(one -> mirrors.put(new MirrorRules(one, ordinal).afterRestore()));
  }

  private MirrorEntry pair(Operation.ChangeMirror operation, MirrorStep.Pair pair, long ordinal) {
    Inode.Directory directory =
        namespace.lookup.requireDirectory(operation.transition().directory());
    FilePath path = namespace.lookup.pathOf(directory);
    if (namespace.snapshots.isReadOnly(directory)) {
      throw ErrorReason.READ_ONLY_SNAPSHOT.at(path.text());
    }
    if (namespace.buckets.overlaps(path)) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.INVALID_ARGUMENT,
          "overlaps a versioned bucket, and a mirror cannot copy versions or locks; choose another directory"
              // Every master stores a rejection's text, so it changes with the feature level.
              + (namespace.has(Feature.SECOND_SITE_ADVICE)
                  ? ", or follow \"Copy locked backups to a second site\" in docs/using/versioning.md"
                  : ""));
    }
    checkRoom(path);
    return new MirrorEntry(
        new MirrorEntry.Pairing(
            path, new FileId(directory.id), pair.pair(), pair.peer(), operation.wallMillis()),
        pair.role(),
        1,
        Admission.first(operation.call(), pair.settings(), ordinal),
        Optional.empty(),
        Progress.NONE,
        SiteLease.NONE,
        pair.role().receives() ? ordinal : 0,
        /* restored= */ false,
        List.of());
  }

  private void checkRoom(FilePath path) {
    for (MirrorEntry other : mirrors.all()) {
      if (path.isWithin(other.directory()) || other.directory().isWithin(path)) {
        throw LeaseFsException.at(
            path.text(),
            ErrorCode.ALREADY_EXISTS,
            path.equals(other.directory())
                ? "is mirrored already"
                : "overlaps the mirrored directory " + other.directory());
      }
    }
    if (mirrors.all().size() >= MirrorApi.MAX_MIRRORS) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.QUOTA_EXCEEDED,
          "the cluster has " + MirrorApi.MAX_MIRRORS + " mirrored directories already");
    }
  }

  private MirrorEntry require(FilePath directory) {
    return mirrors.find(directory).orElseThrow(() -> MirrorRules.notMirrored(directory));
  }

  private Value store(MirrorEntry mirror) {
    mirrors.put(mirror.isDraining() && tryDrain(mirror) ? mirror.withStoppedAt(0) : mirror);
    return new OperationResult.Counted(mirror.admission().token());
  }

  /** Once no chunk is writable, ends the openings. Returns whether all have ended. */
  private boolean tryDrain(MirrorEntry mirror) {
    if (!mirrors.writableChunks(mirror).isEmpty()) {
      return false;
    }
    List<FileId> open =
        namespace
            .writers
            .allOpenFiles()
            .filter(file -> mirrors.contains(mirror, file))
            .limit(DRAIN_FILES)
            .toList();
    open.forEach(this::endOpenings);
    return open.size() < DRAIN_FILES;
  }

  /** A former appender would follow its chunk into a new version, so that is never reopened. */
  private void endOpenings(FileId id) {
    for (FileEntry.Opening opening : namespace.writers.openings(id)) {
      namespace.writers.close(id, opening.session(), opening.openNumber());
    }
    Inode.File file = namespace.lookup.requireFile(id);
    ChunkEntry last =
        file.chunks.isEmpty() || file.chunks.getLast().isHole()
            ? null
            : namespace.chunks.get(file.chunks.getLast());
    if (last != null && last.isShareable()) {
      namespace.chunks.put(last.asSealedForEver());
    }
  }
}
