package io.leasefs.master.state;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Touch;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.FileOperation;
import io.leasefs.master.log.Operation.WriteFiles;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Applied;
import io.leasefs.master.log.OperationResult.FilesWritten;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.ChangeRules.Rule;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.access.OperationPermissions;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.mirror.MirrorGuard;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.snapshot.SnapshotGuard;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.LongSupplier;

/** Applies single changes, batches and atomic groups according to {@link ChangeRules}. */
final class ChangeApplier {
  final FileApplier files;
  final SmallFileApplier smallFiles;
  final SpareApplier spares;
  final PathChangeApplier paths;

  private final Namespace namespace;
  private final SnapshotGuard guard;
  private final MirrorGuard mirrors;
  private final SnapshotNameGuard names;
  private final DelegationApplier delegated;
  private final LongSupplier newOrdinal;

  ChangeApplier(
      Namespace namespace,
      FileApplier files,
      SmallFileApplier smallFiles,
      SpareApplier spares,
      CacheSessionTable cacheSessions,
      MirrorGuard mirrors,
      SnapshotNameGuard names,
      LongSupplier newOrdinal) {
    this.namespace = namespace;
    this.files = files;
    this.smallFiles = smallFiles;
    this.spares = spares;
    this.mirrors = mirrors;
    this.names = names;
    this.newOrdinal = newOrdinal;
    this.paths = files.pathChangeApplier;
    this.delegated = new DelegationApplier(namespace, cacheSessions);
    this.guard = new SnapshotGuard(namespace);
  }

  Value apply(FileOperation single, FileAccess access, SessionId session, long ordinal, long term) {
    Rule<Value> rule = ChangeRules.of(single);
    List<Touch> touches = ChangeRules.touches(single);
    check(rule, touches, access);
    namespace.lockGuard.check(single);
    if (single instanceof Operation.AttachSpare attach
        && mirrors.refusal(touches, single.call()).isPresent()) {
      // An error would leave the writes in the spare in doubt. The writer's AddChunk reports it.
      return spares.attach(attach.asUnusable(), session);
    }
    mirrors.checkWritable(touches, single.call());
    names.checkNew(touches);
    if (single instanceof Operation.ChangePath one) {
      checkMove(one.path(), one.change());
    }
    var in =
        new ChangeContext(
            single.call(), session, ordinal, term, single.wallMillis(), () -> ordinal, "");
    return rule.effect().apply(this, in);
  }

  Value apply(WriteFiles write, FileAccess access, SessionId session, long ordinal, long term) {
    List<Touch> touches = ChangeRules.touches(write);
    guard.checkNotFrozen(touches);
    mirrors.checkDrained(touches, write.call());
    Terms.checkSame(write.term(), term);
    var in =
        new ChangeContext(
            write.call(), session, ordinal, term, write.wallMillis(), newOrdinal, write.noSpace());
    namespace.changes.proposedAt(write.wallMillis());
    List<OperationResult> results = new ArrayList<>();
    for (SmallFiles.Change change : write.batch().changes()) {
      results.addAll(
          change instanceof Delegating.Changes held
              ? namespace.quotas.spendAllowance(() -> applyInOrder(held, access, in))
              : applyAtomically(change.members(), access, in));
    }
    for (SmallFiles.WriterMark mark : write.batch().marks()) {
      if (namespace.has(Feature.CHANGE_RECORDS)
          && (mark.ended() || access.mayOpenForWrite(mark.file()))) {
        namespace.changes.unfinished.mark(mark, session);
      }
    }
    smallFiles.finish(write.batch(), in);
    return new FilesWritten(session, ordinal, results);
  }

  /** Stops at the first failure, so that the state has a prefix of the holder's changes. */
  private List<OperationResult> applyInOrder(
      Delegating.Changes changes, FileAccess access, ChangeContext in) {
    List<OperationResult> results = new ArrayList<>();
    try {
      CacheSessionEntry session = delegated.requireSession(changes.session(), in);
      for (Delegating.Step step : changes.steps()) {
        Rule<Inode> rule = ChangeRules.of(step.change());
        checkMember(rule, step.change(), access, in);
        Inode inode = rule.effect().apply(this, delegated.admit(session, step, access, in));
        step.created().ifPresent(shown -> delegated.finish(shown, inode, in));
        results.add(new Applied(files.touched(inode)));
      }
    } catch (LeaseFsException e) {
      results.addAll(
          Collections.nCopies(
              changes.steps().size() - results.size(), new OperationResult.Rejected(e)));
    }
    return results;
  }

  /** A change that fails has modified nothing, so only the members before it are undone. */
  private List<OperationResult> applyAtomically(
      List<SmallFiles.Change> members, FileAccess access, ChangeContext in) {
    List<OperationResult> results = new ArrayList<>();
    List<Runnable> undo = new ArrayList<>();
    undo.add(namespace.changes.undoFromHere());
    try {
      for (SmallFiles.Change member : members) {
        Rule<Inode> rule = ChangeRules.of(member);
        checkMember(rule, member, access, in);
        List<Runnable> steps =
            results.size() + 1 < members.size() ? undoSteps(rule, member) : List.of();
        results.add(new Applied(files.touched(rule.effect().apply(this, in))));
        undo.addAll(steps);
      }
      return results;
    } catch (LeaseFsException e) {
      undo.reversed().forEach(Runnable::run);
      return Collections.nCopies(members.size(), new OperationResult.Rejected(e));
    }
  }

  private List<Runnable> undoSteps(Rule<Inode> rule, SmallFiles.Change member) {
    if (!rule.reversible()) {
      throw invalid("a change that cannot be undone must be the last of its group");
    }
    return Touch.of(member).stream()
        .map(touch -> namespace.undoAt(((Touch.OfPath) touch).path()))
        .toList();
  }

  private void checkMember(
      Rule<?> rule, SmallFiles.Change member, FileAccess access, ChangeContext in) {
    List<Touch> touches = Touch.of(member);
    check(rule, touches, access);
    namespace.lockGuard.check(member);
    mirrors.checkWritable(touches, in.call());
    names.checkNew(touches);
    if (member instanceof PathChange.At at) {
      checkMove(at.path(), at.change());
    }
  }

  private void checkMove(FilePath path, PathChange change) {
    PathChange move = change instanceof PathChange.Whiteout whiteout ? whiteout.move() : change;
    mirrors.checkStays(path, move);
    names.checkMove(path, move);
  }

  private void check(Rule<?> rule, List<Touch> touches, FileAccess access) {
    if (!access.isUnrestricted()) {
      rule.permission().accept(new OperationPermissions(access));
    }
    guard.checkWritable(touches);
    guard.checkNotFrozen(touches);
  }
}
